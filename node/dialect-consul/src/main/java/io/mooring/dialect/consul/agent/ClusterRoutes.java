package io.mooring.dialect.consul.agent;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.dialect.consul.http.Call;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/** What clients ask about the cluster, and about the agent that they take a member for. */
public final class ClusterRoutes {

  /**
   * The oldest release with which Nomad places a job that has a service. A later one would make it
   * expect more of the service mesh, and none of the other programs in the guide reads this.
   */
  private static final String VERSION = "1.8.0";

  private static final String LOOPBACK = "127.0.0.1";
  private static final int STATUS_ALIVE = 1;

  private final RegistryAccess registry;

  public ClusterRoutes(RegistryAccess registry) {
    this.registry = registry;
  }

  public void addTo(ConsulApi api) {
    api.add("GET", "status/leader", call -> forAnyone(leader()));
    api.add("GET", "status/peers", call -> forAnyone(peers()));
    api.add(
        "GET",
        "catalog/datacenters",
        call -> forAnyone(JsonArray.of(call.settings().datacenter())));
    api.add(
        "GET",
        "agent/self",
        call ->
            registry
                .read(call.requester(), Consistency.LOCAL)
                .compose(reading -> forAnyone(self(call, reading))));
    api.add("GET", "agent/members", call -> forUser(call, members(call.settings())));
  }

  private static Future<HttpReply> forAnyone(Object json) {
    return Future.succeededFuture(HttpReply.json(200, json));
  }

  private Future<HttpReply> forUser(Call call, Object json) {
    return registry.store().user(call.requester()).compose(user -> forAnyone(json));
  }

  /** Returns the leader's address; empty while there is none. */
  private String leader() {
    return registry.members().stream()
        .filter(member -> member.getID() == registry.leaderId())
        .map(member -> peerOf(member).address())
        .findAny()
        .orElse("");
  }

  private JsonArray peers() {
    return new JsonArray(registry.members().stream().map(it -> peerOf(it).address()).toList());
  }

  private static Endpoint peerOf(Member member) {
    Endpoint url = member.getPeerURLsCount() == 0 ? null : Endpoint.parse(member.getPeerURLs(0));
    if (url == null) {
      return new Endpoint("", LOOPBACK, 0);
    }
    // The command "consul" shows only IP addresses.
    return url.host().equals("localhost") ? new Endpoint("", LOOPBACK, url.port()) : url;
  }

  private JsonArray members(ConsulSettings settings) {
    return new JsonArray(
        registry.members().stream()
            .map(member -> memberJson(member.getName(), peerOf(member), settings))
            .toList());
  }

  private static JsonObject memberJson(String name, Endpoint address, ConsulSettings settings) {
    JsonObject tags =
        new JsonObject()
            .put("role", "consul")
            .put("dc", settings.datacenter())
            .put("build", VERSION)
            .put("vsn", "2")
            .put("segment", "");
    return new JsonObject()
        .put("Name", name)
        .put("Addr", address.host())
        .put("Port", address.port())
        .put("Status", STATUS_ALIVE)
        .put("Tags", tags)
        // The versions of Serf's protocols in that release, without which Orbitz's client fails.
        .put("ProtocolMin", 1)
        .put("ProtocolMax", 5)
        .put("ProtocolCur", 2)
        .put("DelegateMin", 2)
        .put("DelegateMax", 5)
        .put("DelegateCur", 4);
  }

  /** The agent is the caller's node. Go's client needs an object in each field of the result. */
  private JsonObject self(Call call, Reading reading) {
    ConsulSettings settings = call.settings();
    NodeEntry node = NodeEntry.ofCaller(call, reading);
    JsonObject config =
        new JsonObject()
            .put("Datacenter", node.datacenter())
            .put("NodeName", node.name())
            .put("NodeID", node.id())
            .put("Revision", "")
            .put("Server", true)
            .put("Version", VERSION);
    return new JsonObject()
        .put("Config", config)
        .put("DebugConfig", JsonObject.of("Datacenter", node.datacenter(), "NodeName", node.name()))
        .put("Stats", stats())
        .put("Member", memberJson(node.name(), new Endpoint("", node.address(), 0), settings))
        .put("Meta", node.toJson().getValue("Meta"));
  }

  /** Returns what {@code consul info} prints. Each value must be a text. */
  private JsonObject stats() {
    return JsonObject.of(
        "build", JsonObject.of("prerelease", "", "revision", "", "version", VERSION),
        "consul",
            JsonObject.of("known_datacenters", "1", "leader_addr", leader(), "server", "true"),
        "raft", JsonObject.of("num_peers", Integer.toString(registry.members().size() - 1)));
  }
}
