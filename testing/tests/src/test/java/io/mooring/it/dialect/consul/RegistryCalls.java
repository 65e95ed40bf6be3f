package io.mooring.it.dialect.consul;

import static io.mooring.it.dialect.consul.Dice.target;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.util.List;

/**
 * Chooses calls of the agent, the catalog and health. It leaves out those after which the servers
 * would have different states; each of them is an example in {@link ConsulDifference}.
 */
final class RegistryCalls {

  static final List<String> SERVICES = List.of("pay", "db");

  /**
   * The only id whose name and tags change; see {@link ConsulDifference#CURRENT_TAGS_IN_CHECKS}.
   */
  static final String CHANGING_ID = "db/1";

  /**
   * It replaces its checks, so it has no maintenance: {@link ConsulDifference#MAINTENANCE_STAYS}.
   */
  private static final String REPLACING_ID = "pay-1";

  private static final List<String> IDS = List.of("pay", REPLACING_ID, CHANGING_ID);
  private static final List<List<String>> TAGS =
      List.of(List.of("v1"), List.of("v2", "V1", "a=b,c d"), List.of());
  private static final List<String> OTHER_NODES = List.of("n1", "n2");
  private static final List<String> STATUSES = List.of("passing", "warning", "critical");

  private static final List<String> NODE_FILTERS =
      List.of("@Node == n1", "@Address != \"10.0.0.1\"", "@Meta.rack == r1", "rack in @Meta");
  private static final List<String> SERVICE_FILTERS =
      List.of(
          "@Port == 80",
          "@Port != 80",
          "v1 in @Tags",
          "@Tags not contains v2",
          "@Tags is empty",
          "@Meta.zone == eu",
          "@Meta[\"zone\"] != `eu`",
          "zone not in @Meta",
          "@ID matches \"^pay-[0-9]$\"",
          "@ID not matches \"/\"",
          "@Address != \"\"",
          "@Weights.Passing == 10",
          "@EnableTagOverride == true",
          "@Kind == \"\"");
  private static final List<String> CHECK_FILTERS =
      List.of(
          "@Status == passing",
          "@Status != critical",
          "@ServiceName == pay",
          "v1 in @ServiceTags",
          "@CheckID matches \":1$\"",
          "@Notes == \"\"",
          "pay in @ServiceID");

  private final Dice dice;
  private final KvCalls kv;

  /** An address on loopback at which no server listens, so that each probe fails. */
  private final String closed;

  RegistryCalls(Dice dice, KvCalls kv, int closedPort) {
    this.dice = dice;
    this.kv = kv;
    this.closed = "127.0.0.1:" + closedPort;
  }

  /** Returns a call of a program that talks to its agent. */
  Call nextOfAgent() {
    return switch (dice.below(20)) {
      case 0, 1, 2 -> registerService();
      case 3 -> Call.put("agent/service/deregister/" + id());
      case 4, 5 -> registerCheck();
      case 6 -> Call.put("agent/check/deregister/" + checkId());
      case 7, 8, 9 -> heartbeat();
      case 10 -> maintenance();
      case 11 -> sessionOnChecks("<node>", checkId());
      case 12 -> kv.lockOrRelease();
      case 13, 14, 15 -> readOfAgent();
      default -> readOfCatalog();
    };
  }

  /** Returns a call of a program that writes other nodes to the catalog. */
  Call nextOfCatalog() {
    return switch (dice.below(16)) {
      case 0, 1, 2, 3, 4 -> registerInCatalog();
      case 5 -> deregisterFromCatalog();
      case 6 -> sessionOnChecks(dice.pick(OTHER_NODES), dice.pick("disk", "load", "pay:fixed"));
      case 7 -> kv.lockOrRelease();
      case 8 -> registerService();
      default -> readOfCatalog();
    };
  }

  // Writes below agent.

  private Call registerService() {
    String id = id();
    JsonObject service = service("Name", id);
    switch (dice.below(4)) {
      case 0 -> service.put("Check", ttlCheck());
      case 1 -> service.put("Checks", JsonArray.of(ttlCheck(), ttlCheck()));
      case 2 -> service.put("Check", namedCheck("CheckID", id));
      default -> {}
    }
    if (dice.oneIn(15)) {
      service.mergeIn(
          dice.pick(
              List.of(
                  JsonObject.of("Name", ""),
                  JsonObject.of("Address", "0.0.0.0"),
                  JsonObject.of("Port", "eighty"),
                  JsonObject.of("Weights", JsonObject.of("Passing", 0, "Warning", 1)),
                  JsonObject.of("Check", JsonObject.of("TCP", closed)),
                  JsonObject.of("Check", JsonObject.of("TTL", "1h", "Status", "fine")))));
    }
    String replace = dice.maybe(2, "replace-existing-checks" + dice.pick("", "=true"));
    return Call.put(
        target("agent/service/register", id.equals(REPLACING_ID) ? replace : ""), service);
  }

  private JsonObject service(String nameField, String id) {
    boolean changes = id.equals(CHANGING_ID);
    String name = changes ? dice.pick("db", "db", "pay") : "pay";
    JsonObject service = JsonObject.of(nameField, name);
    if (!id.equals(name) || dice.oneIn(2)) {
      service.put("ID", id);
    }
    dice.maybe(2, service, "Address", dice.pick("10.0.0.7", "pay.example", "fd00::7"));
    dice.maybe(2, service, "Port", dice.pick(List.of(80, 8080)));
    List<String> tags = changes ? dice.pick(TAGS) : TAGS.get(IDS.indexOf(id));
    if (!tags.isEmpty()) {
      service.put("Tags", tags);
    }
    dice.maybe(3, service, "Meta", JsonObject.of(dice.pick("zone", "tags"), dice.pick("eu", "us")));
    dice.maybe(4, service, "Weights", JsonObject.of("Passing", 10, "Warning", dice.below(3)));
    dice.maybe(8, service, "EnableTagOverride", false);
    JsonObject tagged = JsonObject.of("Address", "10.9.9.9", "Port", 443);
    dice.maybe(5, service, "TaggedAddresses", JsonObject.of(dice.pick("wan", "grpc"), tagged));
    return service;
  }

  private JsonObject ttlCheck() {
    JsonObject check = JsonObject.of("TTL", dice.pick("1h", "2h"));
    dice.maybe(2, check, "Status", dice.pick(STATUSES));
    dice.maybe(3, check, "Name", dice.pick("alive", "ready"));
    dice.maybe(4, check, "Notes", "see the wiki");
    dice.maybe(5, check, "DeregisterCriticalServiceAfter", "1h");
    return check;
  }

  /** A probe is critical before and after it runs, so its time does not matter. */
  private JsonObject namedCheck(String idField, String owner) {
    if (!dice.oneIn(3)) {
      return ttlCheck().put(idField, owner + ":ttl");
    }
    String kind = dice.pick("HTTP", "TCP", "GRPC");
    return JsonObject.of(idField, owner + ":probe", "Interval", "1h")
        .put(kind, kind.equals("HTTP") ? "http://" + closed + "/health" : closed);
  }

  private Call registerCheck() {
    String owner = dice.oneIn(3) ? "node" : id();
    JsonObject check = namedCheck("ID", owner).put("Name", dice.pick("alive", "ready"));
    if (!owner.equals("node")) {
      check.put("ServiceID", owner);
    }
    if (dice.oneIn(15)) {
      check.remove("Name");
    }
    return Call.put("agent/check/register", check);
  }

  private Call heartbeat() {
    if (dice.oneIn(4)) {
      JsonObject update = JsonObject.of("Status", dice.oneIn(10) ? "fine" : dice.pick(STATUSES));
      dice.maybe(2, update, "Output", dice.unique("note-"));
      return Call.put("agent/check/update/" + checkId(), update);
    }
    String path = "agent/check/" + dice.pick("pass", "pass", "warn", "fail") + "/" + checkId();
    return Call.put(target(path, dice.maybe(3, dice.unique("note=note-"))));
  }

  private Call maintenance() {
    String id = id();
    String path = id.equals(REPLACING_ID) ? "agent/maintenance" : "agent/service/maintenance/" + id;
    String enable = dice.oneIn(10) ? dice.pick("", "enable=perhaps") : "enable=" + dice.oneIn(2);
    return Call.put(target(path, enable, dice.maybe(2, "reason=" + dice.pick("disk", "move"))));
  }

  private Call sessionOnChecks(String node, String checkId) {
    JsonObject session = kv.newSession().put("Node", node);
    switch (dice.below(3)) {
      case 0 -> session.put(node.equals("<node>") ? "Checks" : "NodeChecks", List.of(checkId));
      case 1 -> session.put("NodeChecks", List.of(checkId));
      default ->
          session
              .put("NodeChecks", List.of())
              .put("ServiceChecks", JsonArray.of(JsonObject.of("ID", checkId)));
    }
    return Call.put("session/create", session);
  }

  private String id() {
    return dice.pick(IDS);
  }

  private String checkId() {
    String id = id();
    return dice.pick(
        "service:" + id, "service:" + id + ":" + (1 + dice.below(2)), id + ":ttl", "node:ttl");
  }

  // Writes below catalog.

  private Call registerInCatalog() {
    String node = dice.pick(OTHER_NODES);
    JsonObject body = JsonObject.of("Node", node, "Address", dice.pick("10.0.0.1", "10.0.0.2"));
    dice.maybe(3, body, "NodeMeta", JsonObject.of("rack", dice.pick("r1", "r2")));
    dice.maybe(4, body, "TaggedAddresses", JsonObject.of("wan", "10.9.9.9"));
    dice.maybe(4, body, "ID", "00000000-0000-0000-0000-00000000000" + node.substring(1));
    dice.maybe(5, body, "SkipNodeUpdate", true);
    dice.maybe(8, body, "Datacenter", "dc1");
    String id = id();
    if (!dice.oneIn(3)) {
      body.put("Service", service("Service", id));
    }
    JsonObject ofService = fixedCheck(id + ":fixed").put("ServiceID", id);
    JsonObject ofNode = fixedCheck(dice.pick("disk", "load"));
    switch (dice.below(4)) {
      case 0 -> body.put("Check", ofService);
      case 1 -> body.put("Check", ofNode);
      case 2 -> body.put("Checks", JsonArray.of(ofService, ofNode));
      default -> {}
    }
    if (dice.oneIn(20)) {
      body.remove(dice.pick("Node", "Address"));
    }
    return Call.put("catalog/register", body);
  }

  private JsonObject fixedCheck(String id) {
    JsonObject check = JsonObject.of("Name", id);
    dice.maybe(2, check, "CheckID", id);
    if (!dice.oneIn(5)) {
      check.put("Status", dice.pick("passing", "passing", "warning", "critical"));
    }
    dice.maybe(3, check, "Output", dice.pick("low", "high"));
    dice.maybe(4, check, "Notes", "see the wiki");
    return check;
  }

  private Call deregisterFromCatalog() {
    JsonObject body = JsonObject.of("Node", dice.oneIn(15) ? "" : dice.pick(OTHER_NODES));
    switch (dice.below(5)) {
      case 0, 1 -> body.put("ServiceID", id());
      case 2, 3 -> body.put("CheckID", dice.pick("disk", "load", id() + ":fixed"));
      default -> {}
    }
    return Call.put("catalog/deregister", body);
  }

  // Reads.

  private Call readOfAgent() {
    String format = dice.maybe(3, "format=text");
    return Call.get(
        switch (dice.below(6)) {
          case 0 -> target("agent/services", filter(SERVICE_FILTERS, ""));
          case 1 -> target("agent/checks", filter(CHECK_FILTERS, ""));
          case 2 -> "agent/service/" + id();
          case 3 -> target("agent/health/service/id/" + id(), format);
          case 4 -> target("agent/health/service/name/" + dice.pick(SERVICES), format);
          default ->
              dice.pick(
                  "agent/self",
                  "agent/members",
                  "status/leader",
                  "status/peers",
                  "catalog/datacenters");
        });
  }

  private Call readOfCatalog() {
    String name = dice.pick("pay", "pay", "db", "PAY", "none");
    String node = dice.pick("<node>", "n1", "n2");
    String tags = dice.maybe(3, dice.pick("tag=v1", "tag=V2", "tag=v1&tag=v2"));
    String nodeMeta = dice.maybe(5, dice.pick("node-meta=rack:r1", "node-meta=rack"));
    return switch (dice.below(11)) {
      case 0, 1, 2 -> {
        String passing = dice.maybe(2, "passing" + dice.pick("", "", "=true", "=false", "=x"));
        String filter =
            switch (dice.below(3)) {
              case 0 -> filter(NODE_FILTERS, "Node.");
              case 1 -> filter(CHECK_FILTERS, "Checks.");
              default -> filter(SERVICE_FILTERS, "Service.");
            };
        yield dice.read("health/service/" + name, tags, nodeMeta, passing, filter);
      }
      case 3 ->
          dice.read("catalog/service/" + name, tags, nodeMeta, filter(SERVICE_FILTERS, "Service"));
      case 4 -> dice.read("health/checks/" + name, nodeMeta, filter(CHECK_FILTERS, ""));
      case 5 -> {
        String state = dice.pick("any", "passing", "warning", "critical");
        yield dice.read("health/state/" + state, nodeMeta, filter(CHECK_FILTERS, ""));
      }
      case 6 -> dice.read("health/node/" + node, filter(CHECK_FILTERS, ""));
      case 7 -> dice.read("catalog/services", nodeMeta);
      case 8 -> dice.read("catalog/nodes", nodeMeta, filter(NODE_FILTERS, ""));
      case 9 -> dice.read("catalog/node/" + node, filter(SERVICE_FILTERS, ""));
      default -> dice.read("catalog/node-services/" + node, filter(SERVICE_FILTERS, ""));
    };
  }

  /** Returns the parameter, or nothing. The prefix of the route's selectors replaces each @. */
  private String filter(List<String> matches, String prefix) {
    String first = dice.pick(matches);
    String second = dice.pick(matches);
    String expression =
        dice.oneIn(15)
            ? dice.pick("@Nothing == 1", first + " and", "(" + first)
            : dice.pick(
                first,
                first,
                "not " + first,
                first + " or " + second,
                first + " and not (" + second + ")");
    return dice.maybe(2, "filter=" + URLEncoder.encode(expression.replace("@", prefix), UTF_8));
  }
}
