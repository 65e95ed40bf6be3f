package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Http.Reply;
import io.mooring.it.registry.model.Instance.Kind;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.util.List;

/** The requests by which an instance registers, renews and leaves over HTTP. */
record Registrations(Targets targets) {

  private static final long INTERVAL_SECONDS = Model.TICK.toSeconds();
  private static final long TTL_SECONDS = Model.TTL_TICKS * INTERVAL_SECONDS;
  private static final String PROBE_TIMEOUT = "10s";

  Reply register(Instance instance, ClusterMember member) {
    return switch (instance.kind()) {
      case API_TTL, API_PROBED -> Http.api(member).decide("POST register", forApi(instance));
      case EUREKA ->
          Http.eureka(member).decide("POST apps/" + instance.service(), forEureka(instance));
      case CONSUL_TTL, CONSUL_PROBED ->
          Http.consul(member).decide("PUT agent/service/register", forConsul(instance));
      case JAVA -> throw new IllegalArgumentException("not over HTTP: " + instance);
    };
  }

  private JsonObject forApi(Instance instance) {
    JsonObject check =
        instance.kind() == Kind.API_TTL
            ? JsonObject.of("ttl", TTL_SECONDS + "s")
            : JsonObject.of("url", targets.urlOf(instance))
                .put("interval", INTERVAL_SECONDS + "s")
                .put("timeout", PROBE_TIMEOUT);
    return nameOf(instance)
        .put("endpoints", List.of(instance.endpoint()))
        .put("weight", instance.weight())
        .put("checks", List.of(check));
  }

  private static JsonObject forEureka(Instance instance) {
    JsonObject lease =
        JsonObject.of("renewalIntervalInSecs", INTERVAL_SECONDS, "durationInSecs", TTL_SECONDS);
    JsonObject document =
        JsonObject.of("app", instance.service(), "instanceId", instance.id())
            .put("hostName", Instance.HOST)
            .put("ipAddr", Instance.HOST)
            .put("port", JsonObject.of("$", instance.port(), "@enabled", "true"))
            .put("dataCenterInfo", JsonObject.of("name", "MyOwn"))
            .put("leaseInfo", lease);
    if (instance.weight() != Instance.DEFAULT_WEIGHT) {
      document.put("metadata", JsonObject.of("weight", Integer.toString(instance.weight())));
    }
    return JsonObject.of("instance", document);
  }

  private JsonObject forConsul(Instance instance) {
    JsonObject check =
        instance.kind() == Kind.CONSUL_TTL
            ? JsonObject.of("TTL", TTL_SECONDS + "s", "Status", "passing")
            : JsonObject.of("HTTP", targets.urlOf(instance))
                .put("Interval", INTERVAL_SECONDS + "s")
                .put("Timeout", PROBE_TIMEOUT);
    JsonObject service =
        JsonObject.of("Name", instance.service(), "ID", instance.id())
            .put("Address", Instance.HOST)
            .put("Port", instance.port())
            .put("Check", check);
    if (instance.statesConsulWeights()) {
      service.put("Weights", JsonObject.of("Passing", instance.weight(), "Warning", 1));
    }
    return service;
  }

  /** Sends one heartbeat. */
  static Reply renew(Instance instance, ClusterMember member) {
    return switch (instance.kind()) {
      case API_TTL -> Http.api(member).send("POST renew", nameOf(instance));
      case EUREKA -> Http.eureka(member).send("PUT " + eurekaPathOf(instance));
      case CONSUL_TTL -> Http.consul(member).send("PUT agent/check/pass/service:" + instance.id());
      case JAVA, API_PROBED, CONSUL_PROBED ->
          throw new IllegalArgumentException("sends no heartbeats: " + instance);
    };
  }

  /** Asks a door to remove an instance, which may be of another door. */
  static Reply deregister(Instance instance, Door door, ClusterMember member) {
    return switch (door) {
      case JSON_API -> Http.api(member).decide("POST deregister", nameOf(instance));
      case EUREKA -> Http.eureka(member).decide("DELETE " + eurekaPathOf(instance));
      case CONSUL ->
          Http.consul(member)
              .decide(
                  "PUT catalog/deregister",
                  JsonObject.of("Node", Instance.HOST, "ServiceID", instance.idAt(door)));
      case JAVA, DNS, PROMETHEUS -> throw new IllegalArgumentException("removes none: " + door);
    };
  }

  /** Returns the fields by which the JSON API names an instance. */
  static JsonObject nameOf(Instance instance) {
    return JsonObject.of("service", instance.service(), "id", instance.idAt(Door.JSON_API));
  }

  static String eurekaPathOf(Instance instance) {
    return "apps/" + instance.service() + "/" + instance.idAt(Door.EUREKA);
  }
}
