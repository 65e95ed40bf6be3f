package io.mooring.it.registry.model;

import io.mooring.client.BlockingClient;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.it.registry.model.Http.Reply;
import io.mooring.it.registry.model.Instance.Kind;
import io.mooring.testkit.ClusterMember;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** The processes of the instances: they start, send heartbeats, fail, recover and stop. */
final class Fleet implements AutoCloseable {

  /**
   * A refusal that takes so long counts as a heartbeat that has timed out. With the short intervals
   * that many teams set, Eureka's client meets its timeout after a few of those.
   */
  private static final Duration SLOW_REFUSAL = Duration.ofMillis(3_500);

  private final Faults faults;
  private final Model model;
  private final MooringClient java;
  private final Targets targets = new Targets();
  private final Registrations registrations = new Registrations(targets);
  private final Map<Instance, Registration> ofJava = new HashMap<>();

  /** The instances that send heartbeats now. */
  private final Map<Instance, Route> beating = new LinkedHashMap<>();

  /** Eureka's client doubles its pause after each heartbeat that times out. */
  private int eurekaPauseTicks = 1;

  Fleet(Faults faults, Model model, MooringClient java) {
    this.faults = faults;
    this.model = model;
    this.java = java;
  }

  /** Registers an instance. Only a full store may refuse it. */
  void start(Instance instance, ClusterMember member) {
    Reply reply =
        instance.kind() == Kind.JAVA
            ? startJava(instance)
            : registrations.register(instance, member);
    if (reply.isSuccess()) {
      model.registered(instance);
      beginHeartbeats(instance, member);
    } else if (!faults.isFull()) {
      throw Breach.of(faults.isCrowded() ? "G9" : "G1", "%s is refused: %s", instance, reply);
    }
  }

  private Reply startJava(Instance instance) {
    ServiceInstance described =
        ServiceInstance.builder(instance.service(), instance.endpoint())
            .id(instance.id())
            .weight(instance.weight())
            .build();
    try {
      ofJava.put(instance, java.blocking().register(described));
      return new Reply(200, "", 0);
    } catch (MooringException e) {
      return Reply.none(e);
    }
  }

  private void beginHeartbeats(Instance instance, ClusterMember member) {
    if (instance.kind().sendsHeartbeats()) {
      beating.put(instance, new Route(faults, instance.kind().door, member));
    }
  }

  /** Deregisters an instance through its own door, which works in a full store, too. */
  void stop(Instance instance, ClusterMember member) {
    if (instance.kind() == Kind.JAVA) {
      BlockingClient.await(ofJava.remove(instance).deregister());
    } else {
      Reply reply = Registrations.deregister(instance, instance.kind().door, member);
      if (!reply.isSuccess() && reply.status() != 404) {
        throw Breach.of("G3", "%s cannot deregister: %s", instance, reply);
      }
    }
    removed(instance);
  }

  /** Ends the process of an instance that the registry has agreed to remove. */
  void removed(Instance instance) {
    beating.remove(instance);
    model.deregistered(instance);
  }

  /** Lets an instance die without a word. The Java client cannot: it shares the test's process. */
  void crash(Instance instance) {
    beating.remove(instance);
    targets.fail(instance);
    model.failed(instance);
  }

  /** Revives an instance that stays listed while it is down. */
  void recover(Instance instance, ClusterMember member) {
    targets.recover(instance);
    beginHeartbeats(instance, member);
    model.recovered(instance);
    if (instance.kind().sendsHeartbeats()) {
      beat(instance, beating.get(instance));
    }
  }

  /** Sends the heartbeats of one tick. */
  void tick() {
    boolean eurekaPauses = eurekaPauseTicks > 1;
    eurekaPauseTicks = Math.max(1, eurekaPauseTicks - 1);
    beating.forEach((instance, route) -> {
      if (instance.kind() != Kind.EUREKA || !eurekaPauses) {
        beat(instance, route);
      }
    });
  }

  /** Renews where that needs no tick to pass: at connected members, also one that has hung. */
  void renewAtConnectedMembers() {
    beating.forEach((instance, route) -> {
      boolean pauses = instance.kind() == Kind.EUREKA && eurekaPauseTicks > 1;
      if (faults.isConnected(route.member()) && !pauses) {
        beat(instance, route);
      }
    });
  }

  private void beat(Instance instance, Route route) {
    route
        .send(member -> Registrations.renew(instance, member))
        .ifPresent(reply -> {
          if (!reply.isSuccess()) {
            throw Breach.of("G2", "%s runs, and its heartbeat gets %s", instance, reply);
          }
          if (!faults.isConnected(route.member())) {
            throw Breach.of("G1", "%s renews %s without a majority", route.member(), instance);
          }
        });
  }

  /**
   * Sends heartbeats to a member that knows that it has no leader, and backs off if that is slow.
   */
  void beatInVain(ClusterMember member) {
    for (Instance instance : beating.keySet()) {
      if (instance.kind() == Kind.EUREKA) {
        for (int attempt = 0; attempt < 2; attempt++) {
          long beginNs = System.nanoTime();
          if (Registrations.renew(instance, member).isSuccess()) {
            throw Breach.of("G1", "%s renews %s without a majority", member, instance);
          }
          if (System.nanoTime() - beginNs >= SLOW_REFUSAL.toNanos()) {
            eurekaPauseTicks *= 2;
          }
        }
        return; // the others would meet the same
      }
    }
  }

  @Override
  public void close() {
    targets.close();
  }
}
