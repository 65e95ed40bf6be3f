package io.mooring.it.registry.model;

import static io.mooring.it.registry.model.Instance.DEFAULT_WEIGHT;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.it.registry.model.Faults.Shape;
import io.mooring.it.registry.model.Faults.Trouble;
import io.mooring.it.registry.model.Instance.Kind;
import io.mooring.testkit.ClusterMember;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * The registry against its model: a random walk, and a short story for each case that a walk of
 * this length may miss. No test here has an assertion of its own, since {@link World} checks all
 * guarantees after each step.
 *
 * <p>{@code -Dseeds=new} takes a longer walk from a new seed. A failure prints the properties that
 * repeat it.
 *
 * <p>Members hang, crash, run out of space or use different flags. Clients stay on one URL and use
 * the real clients' timeouts. The model runs without authentication or TLS. It uses one namespace
 * plus one that fills the catalog, and its faults affect either one member at a time or the quorum.
 * Its Java clients don't crash, and its probes don't hang.
 */
@Tag("gate")
@Tag("full")
@EnabledOnOs(value = OS.LINUX, disabledReason = "clients need several loopback addresses")
class RegistryModelIT {

  @Test
  @Covers({"G1", "G2", "G3", "G4", "G5", "G6"})
  void aRandomWalkKeepsAllGuarantees() {
    long seed = Seed.of("registry.seed");
    boolean newSeed = "new".equals(System.getProperty("seeds"));
    int steps = Integer.getInteger("registry.steps", newSeed ? 600 : Volume.of(35, 100));
    World.run(
        seed % 2 == 0 ? Shape.THREE_THAT_DIFFER : Shape.THREE,
        "the walk of -Dregistry.seed=%s -Dregistry.steps=%s".formatted(seed, steps),
        world -> new RandomWalk(world, seed).walk(steps));
  }

  @Test
  @Covers("G1")
  void everyDoorDoesWhatItSaysToEveryKindOfInstance() {
    tell(
        Shape.ONE,
        world -> {
          ClusterMember member = world.faults.leader();
          Operator operator = world.operator;
          Instance lighter = start(world, Kind.CONSUL_TTL, "shop", member);
          start(world, Kind.CONSUL_TTL, "shop", member);
          world.step("weigh " + lighter, () -> operator.weigh(lighter, 10, member));
          List<Instance> instances = startOneOfEachKind(world, member);
          world.settle();
          for (Instance instance : instances) {
            for (Door door : Operator.DOORS) {
              for (Door other : Operator.DOORS) {
                world.step(
                    "drain " + instance + " through " + door,
                    () -> operator.drain(instance, door, member));
                world.step(
                    "undrain it through " + other, () -> operator.undrain(instance, other, member));
              }
              world.step(
                  "undrain it through " + door, () -> operator.undrain(instance, door, member));
            }
            if (Operator.canBeUsurped(instance)) {
              world.step("register over " + instance, () -> operator.usurp(instance, member));
            }
            for (Door door : Operator.DOORS) {
              if (door != instance.kind().door && world.model.instances().contains(instance)) {
                world.step(
                    "remove it through " + door, () -> operator.remove(instance, door, member));
              }
            }
          }
        });
  }

  @Test
  @Covers({"G2", "G3"})
  void theClientsOfAHungMemberStayAndTheDeadLeaveAfterTheGrace() {
    tell(
        Shape.THREE,
        world -> {
          for (boolean leader : List.of(false, true)) {
            ClusterMember member = leader ? world.faults.leader() : follower(world);
            start(world, Kind.EUREKA, "pay", member);
            start(world, Kind.CONSUL_TTL, "pay", member);
            Instance dead = start(world, Kind.EUREKA, "shop", member);
            world.pass(2);
            world.step(dead + " crashes", () -> world.fleet.crash(dead));
            world.inflict(member, Trouble.HUNG);
            world.settle();
            world.heal();
          }
        });
  }

  @Test
  @Covers({"G2", "G5"})
  void aLostMajorityTakesNoListAndNoInstance() {
    tell(
        Shape.THREE,
        world -> {
          startOneOfEachKind(world, world.faults.leader());
          world.settle();
          world.loseMajority(follower(world), true);
          world.pass(Model.EXPIRY_TICKS + 1);
        });
  }

  @Test
  @Covers("G3")
  void theDeadLeaveAFullStore() {
    tell(
        Shape.ONE,
        world -> {
          List<Instance> instances = startOneOfEachKind(world, world.faults.leader());
          world.step("lock", () -> world.locks.contend(world.faults.leader()));
          world.settle();
          world.step("the disk is full", world.faults::fillDisk);
          crashAll(world, instances);
        });
  }

  @Test
  @Covers("G3")
  void theDeadLeaveUnderALeaderWithoutTheFlags() {
    tell(
        Shape.THREE_THAT_DIFFER,
        world -> {
          List<ClusterMember> members = world.faults.members();
          List<Instance> instances = startOneOfEachKind(world, members.get(0));
          world.step("m2 leads", () -> world.faults.elect(members.get(2)));
          world.step("lock", () -> world.locks.contend(members.get(0)));
          world.settle();
          crashAll(world, instances);
        });
  }

  @Test
  @Covers("G4")
  void aFollowerOfDeltasLearnsWhatWasReplacedDuringALongOutage() {
    tell(
        Shape.ONE,
        world -> {
          ClusterMember member = world.faults.leader();
          Instance running = start(world, Kind.EUREKA, "pay", member);
          world.pass(8);
          // Twice, since one fetch in twenty is a whole one anyway.
          for (int outage = 0; outage < 2; outage++) {
            Instance old = running;
            world.takeDeltaFollowersOffline(8);
            world.step("stop " + old, () -> world.fleet.stop(old, member));
            running = start(world, Kind.EUREKA, "pay", member);
            world.pass(9);
          }
        });
  }

  @Test
  @Covers({"G5", "G9"})
  void aNamespaceThatFillsTheCatalogueTakesNoListFromAnother() {
    tell(
        Shape.ONE,
        world -> {
          Instance early = start(world, Kind.EUREKA, "shop", world.faults.leader());
          world.step("another namespace fills the catalogue", world.faults::crowd);
          startOneOfEachKind(world, world.faults.leader());
          world.step(
              "drain " + early,
              () -> world.operator.drain(early, Door.JSON_API, world.faults.leader()));
          world.restartAll();
        });
  }

  @Test
  @Covers("G6")
  void aHolderWhoseMemberIsCutOffIsToldBeforeAnotherHasTheLock() {
    tell(
        Shape.THREE,
        world -> {
          ClusterMember member = follower(world);
          world.step("lock at " + member, () -> world.locks.contend(member));
          world.step("contend", () -> world.locks.contend(world.faults.leader()));
          world.inflict(member, Trouble.CUT_OFF);
          world.settle();
          world.step("contend", () -> world.locks.contend(world.faults.leader()));
        });
  }

  private static void tell(Shape shape, Consumer<World> story) {
    World.run(shape, "a story", story);
  }

  private static ClusterMember follower(World world) {
    return world.faults.after(world.faults.leader(), Door.JSON_API);
  }

  private static Instance start(World world, Kind kind, String service, ClusterMember member) {
    return world.start(kind, service, DEFAULT_WEIGHT, member);
  }

  private static List<Instance> startOneOfEachKind(World world, ClusterMember member) {
    return Stream.of(Kind.values()).map(kind -> start(world, kind, "pay", member)).toList();
  }

  /** Lets the holder and the instances die, and waits for the time in which they must leave. */
  private static void crashAll(World world, List<Instance> instances) {
    if (world.locks.isHeld()) {
      world.step("the holder crashes", world.locks::crashHolder);
    }
    for (Instance instance : instances) {
      if (instance.kind() != Kind.JAVA) {
        world.step(instance + " crashes", () -> world.fleet.crash(instance));
      }
    }
    world.settle();
  }
}
