package io.mooring.it.dialect.consul;

import static io.mooring.it.dialect.consul.Call.get;
import static io.mooring.it.dialect.consul.Call.put;

import io.mooring.it.dialect.KnownDifferences;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * All known differences between Mooring and Consul 1.7.3. Each has its reason, the words that
 * {@code docs/reference/consul.md} must contain, and a rule that recognizes it.
 *
 * <p>An entry without calls excuses its mismatches wherever they occur. An entry with calls excuses
 * nothing: the random sequences avoid its case, and the last of its calls must show it.
 */
@SuppressWarnings("ImmutableEnumChecker") // the rules have no state
enum ConsulDifference implements KnownDifferences.Difference {

  // The form of answers.

  EMPTY_FIELDS(
      "Go's types decide the form in Consul. Mooring avoids null, on which some clients fail",
      "An empty field may be absent, `null` or empty",
      it -> !it.at("body|\\[.*]") && isEmpty(it.consul().value()) && isEmpty(it.mooring().value())),

  ERROR_WORDING(
      "Consul's errors name its own code. The phrases that clients look for are the same",
      "Errors and default check texts are worded differently",
      ConsulDifference::isOtherWording),

  ERROR_STATUS(
      "Clients repeat a request after 500, which cannot help if the request is wrong",
      "An invalid request gets 400 or 404",
      it -> it.hasStatuses(500, 400) || it.hasStatuses(500, 404)),

  MALFORMED_OPERATION(
      "409 tells a client that a condition has failed, and that it may try again",
      "An invalid request gets 400 or 404",
      it -> it.hasStatuses(409, 400),
      put("txn", "[{'KV':{'Verb':'set'}}]")),

  UNKNOWN_ID(
      "Newer servers answer 404, too. It shows that the caller has reached another node",
      "Deregistering an unknown ID gets 404",
      it -> it.on("agent/(service|check)/deregister/.*") && it.hasStatuses(200, 404)),

  NO_REDIRECT(
      "Not every client follows a redirect",
      "Paths are not redirected",
      it -> it.hasStatuses(301, 200),
      get("kv?keys")),

  AGENT_DETAILS(
      "A member is no agent: it has other addresses, no gossip, and not Consul's settings",
      "`agent/self`, `agent/members` and `status` describe Mooring's members",
      it ->
          (it.on("agent/self")
                  && it.at("Config/Version|DebugConfig.*|Stats.*|Member/(Port|Tags/.*)"))
              || (it.on("agent/members") && it.at("Name|Port|Tags/.*"))
              || (it.on("status/.*") && it.at("body") && it.mooring().body().contains("127.0.0.1:"))
              || (it.on("agent/service/.*") && it.at("ContentHash"))),

  MORE_FIELDS_OF_AGENT(
      "The agent's routes read the catalog, and so have its indexes and the types of checks",
      "Reads under `agent` return the catalog's fields",
      it ->
          (it.on("agent/.*") && it.at("CreateIndex|ModifyIndex") && isEmpty(it.consul().value()))
              || (it.on("agent/health/.*") && it.at("Type") && isEmpty(it.consul().value()))),

  TXN_READ_DETAILS(
      "Consul adds the headers' values to the body of a transaction that only reads",
      "no `KnownLeader`",
      it -> it.on("txn") && it.at("body/(KnownLeader|ConsistencyLevel)")),

  // KV and sessions.

  LOCK_INDEX_STAYS(
      "A plain put resets Consul's LockIndex to 0, so a later holder gets an earlier one's number",
      "A plain write does not reset `LockIndex`",
      ConsulDifference::followsFromLockIndexReset),

  SESSION_BEFORE_DELAY(
      "A client whose session has ended should learn that, and not wait for the lock delay",
      "`acquire` with an invalidated session fails, even during a lock delay",
      it ->
          it.hasStatuses(200, 500)
              && it.consul().body().equals("false")
              && it.mooring().body().startsWith("invalid session")),

  TXN_ALWAYS_RAISES_INDEX(
      "To compare the values, a transaction would have to read them, within its limit",
      "`set` raises the index even if the value is unchanged",
      it -> it.at("ModifyIndex") && it.consul().text().equals("unchanged"),
      put("kv/same"),
      Server.ALL_KEYS,
      put("txn", "[{'KV':{'Verb':'set','Key':'same'}}]"),
      Server.ALL_KEYS),

  TXN_KEEPS_CREATE_INDEX(
      "A transaction of the store writes a key only once, so a delete and a set become one put",
      "A key that is deleted and set again keeps its `CreateIndex`",
      it ->
          it.at("CreateIndex")
              && it.consul().text().equals("raised")
              && it.mooring().text().equals("unchanged")
              && it.mooring().parent().getString("ModifyIndex").equals("raised")),

  TXN_OF_MANY_OPERATIONS(
      "1.7.3 takes 64 operations, and newer servers take 128",
      "takes 128 operations",
      it -> it.hasStatuses(413, 200),
      put("txn", FixedCalls.operations("get-tree", 128))),

  TXN_OF_KV_ONLY(
      "No known program needs the operations on nodes, services and checks",
      "Only KV verbs are supported",
      it -> it.hasStatuses(200, 400),
      put("txn", "[{'Node':{'Verb':'set','Node':{'Node':'n1','Address':'10.0.0.1'}}}]")),

  NEWER_VERB(
      "Newer servers have get-or-empty, and newer clients use it",
      "Mooring accepts the requests that newer Consul versions accept",
      it -> it.hasStatuses(409, 200),
      put("txn", "[{'KV':{'Verb':'get-or-empty','Key':'a'}}]")),

  NEWER_FIELD(
      "Newer clients send fields that 1.7.3 does not know",
      "Mooring accepts the requests that newer Consul versions accept",
      it -> it.hasStatuses(400, 200),
      put("agent/service/register", "{'Name':'pay','Locality':{'Zone':'a'}}")),

  NEWER_FILTER(
      "1.7.3 ignores the filter of catalog/services, and newer servers apply it",
      "Mooring accepts the requests that newer Consul versions accept",
      it -> it.at("body/pay") && it.mooring().isAbsent(),
      put("agent/service/register", "{'Name':'pay'}"),
      get("catalog/services?filter=ServicePort%3D%3D1")),

  NAMESPACES(
      "Only Consul's enterprise edition has them",
      "`?ns=`",
      it -> it.hasStatuses(400, 200),
      get("catalog/services?ns=test&peer=&partition=default")),

  LONG_LOCK_DELAY(
      "Both servers wait at most 60 seconds, but Consul shows what was sent",
      "A `LockDelay` above 60 seconds shows as 60",
      it -> it.at("LockDelay"),
      put("session/create", "{'LockDelay':'2m'}"),
      get("session/list")),

  CHECKS_BESIDE_NO_NODE_CHECKS(
      "Consul drops Checks beside an empty NodeChecks, so that the session would outlast them",
      "Its `Checks` always apply",
      it -> it.hasStatuses(200, 500),
      put("session/create", "{'Checks':['unknown'],'NodeChecks':[]}")),

  CHECKS_AS_NODE_CHECKS(
      "Checks is the older name of NodeChecks, and a session stores one list for both",
      "and are listed in `NodeChecks`",
      ConsulDifference::isMergedListOfChecks),

  // Nodes.

  NO_SERVICE_CONSUL(
      "It would send Traefik and Prometheus to the port of Raft",
      "There is no service `consul`",
      it -> it.at("consul|\\[(.* )?consul]") && it.mooring().isAbsent()),

  OWN_NODE_UNLISTED(
      "Without an agent, nothing tells the members of a host before it registers something",
      "once it has a service or a check",
      it -> it.on("catalog/nodes") && it.at("\\[127.0.0.1]") && it.mooring().isAbsent()),

  DERIVED_NODE_ID(
      "Traefik tells instances apart by the id of their node",
      "A node without an `ID` gets one",
      it ->
          it.at("ID") && it.consul().text().isEmpty() && it.consul().parent().containsKey("Node")),

  NO_AGENT_CHECK_IN_STATE(
      "It never fails, and would add an element for each node",
      "`health/state` has no `serfHealth`",
      it -> it.on("health/state/.*") && it.at("\\[.* serfHealth]") && it.mooring().isAbsent()),

  NODE_NAME_CASE(
      "The name is a part of the keys of the node's instances",
      "Node names are matched case-sensitively",
      it -> it.at("body") && it.mooring().value() == null,
      put("catalog/register", "{'Node':'n1','Address':'10.0.0.1'}"),
      get("catalog/node/N1")),

  SESSION_OF_UNKNOWN_NODE(
      "A host is no node before it has registered something, and may need a session earlier",
      "A session may name any `Node`",
      it -> it.hasStatuses(500, 200),
      put("session/create", "{'Node':'unknown'}")),

  // Services and checks.

  STAND_IN_CHECK(
      "Fabio, and Traefik's watch, notice an instance only by a check",
      "a passing check for each instance without one",
      it ->
          it.on("health/state/.*")
              && it.consul().isAbsent()
              && it.mooring().value() instanceof JsonObject check
              && check.getString("CheckID").equals("service:" + check.getString("ServiceID"))
              && check.getString("Type").isEmpty()),

  CHECK_OUTPUT(
      "A write for each heartbeat or probe would wake all watchers",
      "A heartbeat's new `Output` reaches the catalog when the status changes",
      it -> it.at("Output") && !it.mooring().parent().getString("Type").isEmpty()),

  DEFAULT_TEXTS(
      "No agent reports that it is alive, and only people read the default reason of maintenance",
      "Errors and default check texts are worded differently",
      it ->
          it.at("\\[.* serfHealth]/Output")
              || (it.at("Notes")
                  && it.consul()
                      .text()
                      .equals(it.mooring().text() + " This is a default message."))),

  CURRENT_TAGS_IN_CHECKS(
      "Consul's checks keep the name and the tags that their service had earlier",
      "A check shows the current name and tags of its service",
      ConsulDifference::followsFromOutdatedCheck),

  MAINTENANCE_STAYS(
      "It is a drain, which a restart of the instance must not end",
      "`replace-existing-checks` does not end maintenance",
      it -> it.at("_service_maintenance:pay") && it.consul().isAbsent(),
      put("agent/service/register", "{'Name':'pay'}"),
      put("agent/service/maintenance/pay?enable=true"),
      put("agent/service/register?replace-existing-checks", "{'Name':'pay'}"),
      get("agent/checks")),

  SHARED_CHECK_ID(
      "In Consul the last instance takes the check, and the others pass for ever",
      "may use the same `CheckID`",
      it -> it.at("\\[.* ttl]") && it.consul().isAbsent(),
      put("agent/service/register", "{'Name':'pay','Check':{'CheckID':'ttl','TTL':'1h'}}"),
      put("agent/service/register", "{'Name':'db','Check':{'CheckID':'ttl','TTL':'1h'}}"),
      get("health/checks/pay")),

  ANY_META_KEY(
      "Other protocols have keys with dots",
      "`Meta` keys may contain any characters",
      it -> it.hasStatuses(400, 200),
      put("agent/service/register", "{'Name':'pay','Meta':{'a.b':'c'}}")),

  NO_HASH(
      "Only Consul's own proxies wait for the hash of a service",
      "`?hash`",
      it -> it.hasStatuses(200, 400),
      put("agent/service/register", "{'Name':'pay'}"),
      get("agent/service/pay?hash=1")),

  NO_MESH(
      "Mooring has no service mesh",
      "the mesh",
      it -> it.hasStatuses(200, 400),
      put("agent/service/register", "{'Name':'pay','Connect':{'Native':true}}")),

  OTHER_ROUTES(
      "Mooring has the routes of discovery, KV and locks",
      "prepared queries",
      it -> it.hasStatuses(200, 404),
      get("query"));

  /** What clients look for in the text of an error. */
  private static final List<String> PHRASES =
      List.of(
          "invalid session",
          "Invalid Session TTL",
          "does not have associated TTL",
          "No path to datacenter",
          "too many operations",
          "ACL support disabled");

  private final String reason;
  private final String inGuide;
  private final Predicate<Mismatch> rule;
  private final List<Call> example;

  ConsulDifference(String reason, String inGuide, Predicate<Mismatch> rule, Call... example) {
    this.reason = reason;
    this.inGuide = inGuide;
    this.rule = rule;
    this.example = List.of(example);
  }

  @Override
  public String reason() {
    return reason;
  }

  @Override
  public String inGuide() {
    return inGuide;
  }

  /** Returns the calls that show it on empty servers; none if random calls do. */
  List<Call> example() {
    return example;
  }

  boolean isShownBy(Mismatch mismatch) {
    return rule.test(mismatch);
  }

  boolean explains(Mismatch mismatch) {
    return example.isEmpty() && isShownBy(mismatch);
  }

  private static boolean isEmpty(@Nullable Object value) {
    if (value instanceof JsonObject object) {
      return object.stream().allMatch(field -> isEmpty(field.getValue()));
    }
    return value == null || List.of("", 0, "0s", false, new JsonArray()).contains(value);
  }

  private static boolean isOtherWording(Mismatch it) {
    String theirs = it.consul().text();
    String ours = it.mooring().text();
    if (it.at("What")) {
      return theirs.startsWith(ours + ", current ");
    }
    return it.at("body")
        && List.of(400, 401, 404, 405, 413, 500).contains(it.consul().status())
        && theirs.isEmpty() == ours.isEmpty()
        && PHRASES.stream().filter(theirs::contains).allMatch(ours::contains);
  }

  private static boolean isMergedListOfChecks(Mismatch it) {
    JsonObject theirs = it.consul().parent();
    return it.on("session/.*")
        && it.at("Checks|NodeChecks")
        && theirs.getValue("Checks") instanceof JsonArray checks
        && theirs.getValue("NodeChecks") instanceof JsonArray nodeChecks
        && nodeChecks.copy().addAll(checks).equals(it.mooring().parent().getValue("NodeChecks"));
  }

  /** The old values show in a check, and decide which lists have it. */
  private static boolean followsFromOutdatedCheck(Mismatch it) {
    boolean selectsByThem =
        it.on("health/checks/.*") || it.call().target().matches(".*filter=.*Service(Name|Tags).*");
    boolean ofChecks = it.on("health/.*|agent/(checks|health/.*)");
    boolean isListedOnce = it.consul().isAbsent() != it.mooring().isAbsent();
    return ofChecks
        && it.place().contains(RegistryCalls.CHANGING_ID)
        && (it.at("ServiceTags|ServiceName")
            || (it.at("Name") && it.consul().text().matches("Service '.*' check"))
            || (selectsByThem && isListedOnce));
  }

  /** The reset is a change, so it raises Consul's index even if the value stays. */
  private static boolean followsFromLockIndexReset(Mismatch it) {
    JsonObject theirs = it.consul().parent();
    if (!it.at("LockIndex|ModifyIndex")
        || !theirs.containsKey("Key")
        || theirs.getString("Key").contains(KvCalls.ONLY_LOCKED)) {
      return false;
    }
    long lockIndex = theirs.getLong("LockIndex");
    boolean wasReset = lockIndex < it.mooring().parent().getLong("LockIndex");
    return wasReset && (it.at("LockIndex") || it.consul().text().equals("raised"));
  }
}
