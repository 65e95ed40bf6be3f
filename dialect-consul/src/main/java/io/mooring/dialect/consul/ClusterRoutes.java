package io.mooring.dialect.consul;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.catalogue.Endpoint;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/** What clients ask about the cluster, and about the agent that they take a member for. */
final class ClusterRoutes {

  /** The release of Consul that the API was compared with. */
  private static final String VERSION = "1.7.3";

  private final RegistryAccess registry;

  ClusterRoutes(RegistryAccess registry) {
    this.registry = registry;
  }

  void addTo(ConsulApi router) {
    router.add("GET", "status/leader", call -> json(leader()));
    router.add(
        "GET",
        "status/peers",
        call ->
            json(
                new JsonArray(registry.members().stream().map(it -> peer(it).address()).toList())));
    router.add("GET", "catalog/datacenters", call -> json(JsonArray.of(call.site().datacenter())));
    router.add("GET", "agent/self", call -> forUser(call, self(call)));
    router.add("GET", "agent/members", call -> forUser(call, members(call.site())));
  }

  private static Future<HttpReply> json(Object value) {
    return Future.succeededFuture(HttpReply.json(200, value));
  }

  private Future<HttpReply> forUser(Call call, Object value) {
    return registry.store().user(call.context()).compose(user -> json(value));
  }

  private static Endpoint peer(Member member) {
    Endpoint url = member.getPeerURLsCount() == 0 ? null : Endpoint.parse(member.getPeerURLs(0));
    // The command "consul" shows only IP addresses.
    return url == null || url.host().equals("localhost")
        ? new Endpoint("", "127.0.0.1", url == null ? 0 : url.port())
        : url;
  }

  private String leader() {
    return registry.members().stream()
        .filter(member -> member.getID() == registry.leaderId())
        .map(member -> peer(member).address())
        .findAny()
        .orElse("");
  }

  private static JsonObject member(String name, String address, int port, ConsulSettings site) {
    return JsonObject.of(
        "Name",
        name,
        "Addr",
        address,
        "Port",
        port,
        "Status",
        1,
        "Tags",
        JsonObject.of(
            "role",
            "consul",
            "dc",
            site.datacenter(),
            "build",
            VERSION,
            "vsn",
            "2",
            "segment",
            ""));
  }

  private JsonArray members(ConsulSettings site) {
    return new JsonArray(
        registry.members().stream()
            .map(it -> member(it.getName(), peer(it).host(), peer(it).port(), site))
            .toList());
  }

  private static JsonObject self(Call call) {
    ConsulSettings site = call.site();
    String address = call.exchange().caller();
    JsonObject config =
        new JsonObject()
            .put("Datacenter", site.datacenter())
            .put("NodeName", call.node())
            .put(
                "NodeID",
                ServiceEntry.node(call.node(), address, site.datacenter(), 0).getString("ID"))
            .put("Server", true)
            .put("Version", VERSION);
    return JsonObject.of(
        "Config",
        config,
        "Member",
        member(call.node(), address, 0, site),
        "Meta",
        new JsonObject());
  }
}
