package io.mooring.dialect.consul.agent;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/**
 * Routes that describe the cluster and the local agent. Clients treat the member as their agent.
 */
public final class ClusterRoutes {

  /**
   * The Consul version to report. It is the oldest version that Nomad accepts for a job that has a
   * service; with a later one, Nomad would expect more service mesh features. No other application
   * in the migration guide reads it.
   */
  private static final String VERSION = "1.8.0";

  private static final String LOOPBACK = "127.0.0.1";
  private static final int STATUS_ALIVE = 1;

  private final RegistryAccess registry;

  public ClusterRoutes(RegistryAccess registry) {
    this.registry = registry;
  }

  public void addTo(ConsulApi api) {
    api.add("GET", "status/leader", call -> respond(leader()));
    api.add("GET", "status/peers", call -> respond(peers()));
    api.add(
        "GET", "catalog/datacenters", call -> respond(JsonArray.of(call.settings().datacenter())));
    api.add(
        "GET",
        "agent/self",
        call ->
            registry
                .read(call.requester(), Consistency.LOCAL)
                .compose(reading -> respond(self(call, reading))));
    api.add("GET", "agent/members", call -> respondIfAuthenticated(call, members(call.settings())));
  }

  private static Future<HttpReply> respond(Object json) {
    return Future.succeededFuture(HttpReply.json(200, json));
  }

  private Future<HttpReply> respondIfAuthenticated(ConsulRequest call, Object json) {
    return registry.store().user(call.requester()).compose(user -> respond(json));
  }

  /** Returns the leader's peer address, or an empty string if there is no leader. */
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
    // The consul CLI can display only IP addresses.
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
        // Serf protocol versions of the reported Consul release. Orbitz's client fails without
        // them.
        .put("ProtocolMin", 1)
        .put("ProtocolMax", 5)
        .put("ProtocolCur", 2)
        .put("DelegateMin", 2)
        .put("DelegateMax", 5)
        .put("DelegateCur", 4);
  }

  /**
   * Describes the caller's node as the agent. The Go client requires every top-level field to be an
   * object.
   */
  private JsonObject self(ConsulRequest call, CatalogReading reading) {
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

  /** Returns the statistics that {@code consul info} prints. Every value must be a string. */
  private JsonObject stats() {
    return JsonObject.of(
        "build", JsonObject.of("prerelease", "", "revision", "", "version", VERSION),
        "consul",
            JsonObject.of("known_datacenters", "1", "leader_addr", leader(), "server", "true"),
        "raft", JsonObject.of("num_peers", Integer.toString(registry.members().size() - 1)));
  }
}
