package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Http.Reply;
import io.mooring.it.registry.model.Instance.Kind;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Set;

/**
 * Changes instances through any door. The model follows the answer: after a success the change must
 * show, and after a refusal it must not. The JSON API and an instance's own door may refuse only
 * for a full store, or a drain that another door has made.
 */
record Operator(Faults faults, Model model, Fleet fleet) {

  static final List<Door> DOORS = List.of(Door.JSON_API, Door.EUREKA, Door.CONSUL);

  void drain(Instance instance, Door door, ClusterMember member) {
    if (succeeded(setDrained(instance, true, door, member), instance, door)) {
      model.drained(instance, door);
    }
  }

  void undrain(Instance instance, Door door, ClusterMember member) {
    Reply reply = setDrained(instance, false, door, member);
    boolean ownDrain = Set.of(door).containsAll(model.drainedThrough(instance));
    if (ownDrain ? succeeded(reply, instance, door) : reply.isSuccess()) {
      model.undrained(instance);
    }
  }

  private static Reply setDrained(
      Instance instance, boolean drained, Door door, ClusterMember member) {
    return switch (door) {
      case JSON_API ->
          Http.api(member)
              .decide(drained ? "POST drain" : "POST undrain", Registrations.nameOf(instance));
      case EUREKA ->
          Http.eureka(member)
              .decide(
                  "PUT %s/status?value=%s"
                      .formatted(
                          Registrations.eurekaPathOf(instance), drained ? "OUT_OF_SERVICE" : "UP"));
      case CONSUL ->
          Http.consul(member)
              .decide(
                  "PUT agent/service/maintenance/" + instance.idAt(door) + "?enable=" + drained);
      case JAVA, DNS, PROMETHEUS -> throw new IllegalArgumentException("drains none: " + door);
    };
  }

  void weigh(Instance instance, int weight, ClusterMember member) {
    JsonObject request = Registrations.nameOf(instance).put("weight", weight);
    if (succeeded(Http.api(member).decide("POST weight", request), instance, Door.JSON_API)) {
      model.weighed(instance, weight);
    }
  }

  /** Asks a door that is not the instance's own to remove it. */
  void remove(Instance instance, Door door, ClusterMember member) {
    long term = faults.term();
    Reply reply = Registrations.deregister(instance, door, member);
    boolean deleted =
        reply.isSuccess() && (door != Door.JSON_API || reply.object().getBoolean("deleted"));
    if (deleted) {
      fleet.removed(instance);
    } else if (faults.term() != term) {
      fleet.stop(instance, member); // an earlier attempt may have removed it
    }
  }

  /** Registers another address under the id of a running program, which must be refused. */
  void usurp(Instance instance, ClusterMember member) {
    JsonObject request =
        Registrations.nameOf(instance).put("endpoints", List.of("http://" + Instance.HOST + ":1"));
    if (Http.api(member).decide("POST register", request).isSuccess()) {
      throw Breach.of("G1", "the JSON API has replaced %s, which runs", instance);
    }
  }

  static boolean canBeUsurped(Instance instance) {
    return instance.kind() == Kind.JAVA || instance.kind() == Kind.EUREKA;
  }

  private boolean succeeded(Reply reply, Instance instance, Door door) {
    boolean responsible = door == Door.JSON_API || door == instance.kind().door;
    if (!reply.isSuccess() && responsible && !faults.isFull() && !model.mayBeGone(instance)) {
      throw Breach.of("G1", "%s refuses to change %s: %s", door, instance, reply);
    }
    if (!reply.isSuccess() && reply.status() != 404 && reply.text().isBlank()) {
      throw Breach.of("G1", "%s refuses to change %s without a reason: %s", door, instance, reply);
    }
    return reply.isSuccess();
  }
}
