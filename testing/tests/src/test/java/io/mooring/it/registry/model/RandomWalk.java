package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Faults.Trouble;
import io.mooring.it.registry.model.Instance.Kind;
import io.mooring.testkit.ClusterMember;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Chooses steps from a seed. A member has trouble only while the others are well and no disk is
 * full, except in the steps that take the majority away and bring it back.
 */
final class RandomWalk {

  private static final int MAX_INSTANCES = 12;
  private static final List<Integer> WEIGHTS =
      List.of(Instance.DEFAULT_WEIGHT, Instance.DEFAULT_WEIGHT, 10, 250);

  private record Choice(int frequency, Runnable step) {}

  private final World world;
  private final Faults faults;
  private final Model model;
  private final SplittableRandom seeds;

  /**
   * Of the current step, so that a step which finds another state does not shift the later ones.
   */
  private SplittableRandom random;

  private final List<Choice> choices =
      List.of(
          new Choice(14, this::start),
          new Choice(3, this::stop),
          new Choice(3, this::replace),
          new Choice(7, this::crash),
          new Choice(3, this::recover),
          new Choice(7, this::drain),
          new Choice(7, this::undrain),
          new Choice(5, this::weigh),
          new Choice(3, this::removeThroughAnotherDoor),
          new Choice(1, this::usurp),
          new Choice(8, this::lock),
          new Choice(3, this::disturbFollowers),
          new Choice(18, this::passTime),
          new Choice(12, this::changeFaults));

  RandomWalk(World world, long seed) {
    this.world = world;
    this.faults = world.faults;
    this.model = world.model;
    this.seeds = new SplittableRandom(seed);
  }

  void walk(int steps) {
    int total = choices.stream().mapToInt(Choice::frequency).sum();
    for (int step = 0; step < steps; step++) {
      random = seeds.split();
      int drawn = random.nextInt(total);
      for (Choice choice : choices) {
        drawn -= choice.frequency;
        if (drawn < 0) {
          choice.step.run();
          break;
        }
      }
    }
  }

  private <T> T any(List<T> options) {
    return options.get(random.nextInt(options.size()));
  }

  private ClusterMember anyMember() {
    return any(faults.usable());
  }

  /** Acts on one of the instances that fit, or starts one if there is none. */
  private void withInstance(Predicate<Instance> fits, Consumer<Instance> action) {
    List<Instance> fitting = model.instances().stream().filter(fits).toList();
    if (fitting.isEmpty()) {
      start();
    } else {
      action.accept(any(fitting));
    }
  }

  private void start() {
    if (model.instances().size() >= MAX_INSTANCES) {
      stop(any(model.instances()));
    }
    world.start(any(List.of(Kind.values())), any(Instance.SERVICES), any(WEIGHTS), anyMember());
  }

  private void stop() {
    withInstance(instance -> true, this::stop);
  }

  private void stop(Instance instance) {
    ClusterMember member = anyMember();
    world.step("stop " + instance + " at " + member, () -> world.fleet.stop(instance, member));
  }

  /** Leaves the numbers of instances as they are, which is all that a delta's hash code has. */
  private void replace() {
    withInstance(
        model::isHealthy,
        old -> {
          stop(old);
          world.start(old.kind(), old.service(), old.weight(), anyMember());
        });
  }

  private void crash() {
    withInstance(
        instance -> model.isHealthy(instance) && instance.kind() != Kind.JAVA,
        instance -> world.step(instance + " crashes", () -> world.fleet.crash(instance)));
  }

  private void recover() {
    ClusterMember member = anyMember();
    withInstance(
        instance -> !model.isHealthy(instance) && !model.mayBeGone(instance) && !faults.isFull(),
        instance ->
            world.step(instance + " recovers", () -> world.fleet.recover(instance, member)));
  }

  private void drain() {
    withInstance(instance -> true, instance -> operate("drain", instance, world.operator::drain));
  }

  private void undrain() {
    withInstance(
        instance -> !model.drainedThrough(instance).isEmpty(),
        instance -> operate("undrain", instance, world.operator::undrain));
  }

  private void removeThroughAnotherDoor() {
    withInstance(
        instance -> !model.mayBeGone(instance),
        instance -> {
          Door door = any(Operator.DOORS.stream().filter(d -> d != instance.kind().door).toList());
          operate("remove", instance, door, world.operator::remove);
        });
  }

  private interface Operation {
    void apply(Instance instance, Door door, ClusterMember member);
  }

  private void operate(String verb, Instance instance, Operation operation) {
    Door own = instance.kind() == Kind.JAVA ? Door.JSON_API : instance.kind().door;
    operate(verb, instance, any(List.of(Door.JSON_API, own, any(Operator.DOORS))), operation);
  }

  private void operate(String verb, Instance instance, Door door, Operation operation) {
    ClusterMember member = anyMember();
    world.step(
        "%s %s through %s of %s".formatted(verb, instance, door, member),
        () -> operation.apply(instance, door, member));
  }

  private void weigh() {
    int weight = any(WEIGHTS);
    ClusterMember member = anyMember();
    withInstance(
        instance -> true,
        instance ->
            world.step(
                "give %s the weight %s at %s".formatted(instance, weight, member),
                () -> world.operator.weigh(instance, weight, member)));
  }

  private void usurp() {
    ClusterMember member = anyMember();
    withInstance(
        instance -> Operator.canBeUsurped(instance) && model.isHealthy(instance),
        instance ->
            world.step("register over " + instance, () -> world.operator.usurp(instance, member)));
  }

  private void lock() {
    ClusterMember member = anyMember();
    int choice = random.nextInt(4);
    if (choice == 0 && world.locks.isHeld()) {
      world.step("the holder crashes", world.locks::crashHolder);
    } else if (choice == 1 && world.locks.isHeld()) {
      world.step("the holder's session ends at " + member, () -> world.locks.release(member));
    } else {
      world.step("contend for the lock at " + member, () -> world.locks.contend(member));
    }
  }

  private void disturbFollowers() {
    if (random.nextBoolean()) {
      world.moveFollowers();
    } else {
      world.takeDeltaFollowersOffline(1 + random.nextInt(12));
    }
  }

  private void passTime() {
    world.pass(any(List.of(1, 1, 1, 2, 4, 8)));
  }

  private void changeFaults() {
    if (!faults.allAreConnected()) {
      world.pass(any(List.of(0, 4, 9)));
      world.heal();
    } else if (faults.isFull()) {
      world.pass(Model.EXPIRY_TICKS);
      world.step("the disk has space", faults::freeDisk);
    } else {
      beginFault(any(faults.members()));
    }
  }

  private void beginFault(ClusterMember member) {
    switch (random.nextInt(10)) {
      case 0, 1 -> world.inflict(member, Trouble.HUNG);
      case 2 -> world.inflict(member, Trouble.DEAD);
      case 3 -> world.inflict(member, Trouble.CUT_OFF);
      case 4 -> world.loseMajority(member, random.nextBoolean());
      case 5 -> world.restartAll();
      case 6 -> world.step(member + " leads", () -> faults.elect(member));
      case 7 -> world.step("a disk is full", faults::fillDisk);
      case 8 -> {
        if (faults.isCrowded()) {
          world.step("the other namespace is deleted", faults::disperseCrowd);
        } else {
          world.step("another namespace fills the catalogue", faults::crowd);
        }
      }
      default -> world.settle();
    }
  }
}
