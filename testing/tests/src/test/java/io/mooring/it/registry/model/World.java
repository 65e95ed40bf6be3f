package io.mooring.it.registry.model;

import io.mooring.client.MooringClient;
import io.mooring.it.registry.model.Faults.Shape;
import io.mooring.it.registry.model.Faults.Trouble;
import io.mooring.it.registry.model.Instance.Kind;
import io.mooring.testkit.ClusterMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A cluster with its clients and their model. It checks the guarantees after each step. */
final class World implements AutoCloseable {

  /** Real time passes for leases, too. On a slow machine clients renew between the ticks. */
  private static final Duration REAL_HEARTBEAT = Duration.ofSeconds(10);

  /** Follows a member's name in its text, and differs in each run. */
  private static final String MEMBER_URL = " \\(http://[0-9.:]+\\)";

  final Model model = new Model();
  final Faults faults;
  final Fleet fleet;
  final Operator operator;
  final Locks locks;

  private final MooringClient java;
  private final List<Follower> followers = new ArrayList<>();
  private final List<DeltaFollower> deltaFollowers = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();

  /** The true lists since each member was last seen to have the newest one. */
  private final Map<ClusterMember, Set<Listing>> mayKnow = new HashMap<>();

  private Listing truth = new Listing(List.of());
  private int nextPort = 20_001;
  private int ticks;
  private long term;
  private long renewedNs = System.nanoTime();

  private World(Faults faults) {
    this.faults = faults;
    // The Java client renews on the real clock, so its lease must outlast all ticks.
    java =
        MooringClient.builder()
            .urls(faults.members().stream().map(ClusterMember::clientUrl).toList())
            .sessionTtl(Duration.ofDays(30))
            .timeout(Duration.ofSeconds(60))
            .build();
    fleet = new Fleet(faults, model, java);
    operator = new Operator(faults, model, fleet);
    locks = new Locks(faults);
  }

  /**
   * Runs a story in a new cluster, and then lets all come to rest. A failure lists the steps.
   *
   * @param name says in a failure how to repeat the run
   */
  static void run(Shape shape, String name, Consumer<World> story) {
    try (Faults faults = new Faults(shape);
        World world = new World(faults)) {
      try {
        world.step("begin with " + shape, world::follow);
        story.accept(world);
        world.rest();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "%s%nin %s, after these steps:%n%s"
                .formatted(e.getMessage(), name, String.join("\n", world.steps))
                .replaceAll(MEMBER_URL, ""),
            e);
      }
    }
  }

  private void follow() {
    term = faults.term();
    followers.add(new WatchFollower(java));
    for (ClusterMember member : faults.members()) {
      Breach.eventually(() -> followers.add(new StreamFollower(faults, model, member)));
      deltaFollowers.add(new DeltaFollower(faults, deltaFollowers.size(), member));
      if (faults.serves(member, Door.CONSUL)) {
        Instance.SERVICES.forEach(name -> followers.add(new QueryFollower(faults, name, member)));
      }
    }
  }

  // Steps.

  /** Does something, and checks all guarantees. */
  void step(String description, Runnable action) {
    steps.add("%5s s  %s".formatted(ticks * Model.TICK.toSeconds(), description));
    if (System.nanoTime() - renewedNs > REAL_HEARTBEAT.toNanos()) {
      renew();
    }
    action.run();
    check();
  }

  private void renew() {
    renewedNs = System.nanoTime();
    fleet.renewAtConnectedMembers();
    locks.renew();
  }

  Instance start(Kind kind, String service, int weight, ClusterMember member) {
    Instance instance = new Instance(kind, service, nextPort++, weight);
    step(
        "start %s with the weight %s at %s".formatted(instance, weight, member),
        () -> fleet.start(instance, member));
    return instance;
  }

  /** Troubles a member while the others keep their majority. */
  void inflict(ClusterMember member, Trouble trouble) {
    String role = member.equals(faults.leader()) ? "leader" : "follower";
    step(
        "the %s %s is %s".formatted(role, member, trouble),
        () -> {
          renew();
          faults.inflict(member, trouble);
          model.troubled();
          if (trouble == Trouble.CUT_OFF) {
            faults.awaitLeaderless(member);
          }
          locks.checkHolderIsTold();
          faults.awaitSilenceIsNoticed();
        });
  }

  void heal() {
    step("all members are back", this::endTroubles);
  }

  private void endTroubles() {
    faults.heal();
    renew();
  }

  /**
   * Kills all members but one, which must serve its lists, and then restarts them.
   *
   * @param restartSurvivor whether that one is killed and started meanwhile
   */
  void loseMajority(ClusterMember survivor, boolean restartSurvivor) {
    step(
        "all but " + survivor + " die" + (restartSurvivor ? ", it restarts," : ",") + " all return",
        () -> {
          faults.recordCommitIndex(survivor);
          faults.inflict(survivor, Trouble.CUT_OFF);
          faults.members().stream()
              .filter(member -> !member.equals(survivor))
              .forEach(member -> faults.inflict(member, Trouble.DEAD));
          faults.awaitLeaderless(survivor);
          locks.checkHolderIsTold();
          fleet.beatInVain(survivor);
          if (restartSurvivor) {
            faults.inflict(survivor, Trouble.DEAD);
            faults.restartAlone(survivor);
          }
          Breach.eventually(() -> checkLastKnown(survivor));
          model.troubled();
          faults.heal();
        });
  }

  void restartAll() {
    step(
        "all members die, and return",
        () -> {
          faults.members().forEach(member -> faults.inflict(member, Trouble.DEAD));
          locks.checkHolderIsTold();
          model.troubled();
          faults.heal();
        });
  }

  void moveFollowers() {
    step(
        "the followers change their members",
        () -> {
          followers.forEach(Follower::move);
          deltaFollowers.forEach(DeltaFollower::move);
        });
  }

  void takeDeltaFollowersOffline(int offlineTicks) {
    step(
        "the followers of deltas are offline for " + offlineTicks + " ticks",
        () -> deltaFollowers.forEach(follower -> follower.goOffline(offlineTicks)));
  }

  /** Lets ticks pass, in each of which all clients do what is due. */
  void pass(int count) {
    steps.add("%5s s  %s ticks pass".formatted(ticks * Model.TICK.toSeconds(), count));
    for (int i = 0; i < count; i++) {
      tick();
    }
  }

  private void tick() {
    observeSilence();
    faults.advance(Model.TICK);
    observeSilence();
    ticks++;
    long oldTerm = term;
    term = faults.term();
    if (term != oldTerm) {
      model.troubled();
    }
    Model.Conditions conditions =
        new Model.Conditions(term != oldTerm, faults.canConfirmProbes(), faults.isFull());
    model.tick(conditions);
    renewedNs = System.nanoTime();
    fleet.tick();
    locks.tick(conditions);
    check();
    deltaFollowers.forEach(this::fetchDelta);
  }

  /** On a busy machine a member may fall silent without a fault, which begins a grace, too. */
  private void observeSilence() {
    if (!model.isAtRest() && faults.allAreConnected() && faults.leaderMissesAMember()) {
      model.troubled();
    }
  }

  /** Ends all faults, and lets time pass until each instance has only one right status. */
  private void rest() {
    if (!faults.allAreConnected()) {
      heal();
    }
    if (faults.isFull()) {
      step("the disk has space", faults::freeDisk);
    }
    settle();
  }

  /** Lets time pass until the dead must have left, and lost their locks. */
  void settle() {
    steps.add("%5s s  all comes to rest".formatted(ticks * Model.TICK.toSeconds()));
    do {
      tick();
    } while (!model.isAtRest() || !locks.isAtRest());
  }

  // Checks.

  private void check() {
    Breach.eventually(() -> {
      truth = readTruth();
      model.check(truth);
      faults.members().forEach(this::checkDoors);
      followers.forEach(follower -> follower.check(truth));
      locks.check();
    });
  }

  /** Returns the list that the model judges, and with which all other answers must agree. */
  private Listing readTruth() {
    ClusterMember leader = faults.leader();
    faults.catchUp(leader);
    Listing listing = Door.JSON_API.read(leader);
    mayKnow.values().forEach(lists -> lists.add(listing));
    return listing;
  }

  private void checkDoors(ClusterMember member) {
    if (faults.is(member, Trouble.CUT_OFF)) {
      checkLastKnown(member);
    } else if (faults.isConnected(member)) {
      for (Door door : doorsOf(member)) {
        Listing shown = door.read(member);
        if (!shown.equals(door.view(truth))) {
          throw Breach.ifLasting(
              "G1", "%s of %s shows%n  %s, and not%n  %s", door, member, shown, door.view(truth));
        }
      }
      mayKnow.put(member, new HashSet<>(Set.of(truth)));
    }
  }

  private void checkLastKnown(ClusterMember member) {
    for (Door door : doorsOf(member)) {
      Listing shown = door.read(member);
      if (mayKnow.get(member).stream().map(door::view).noneMatch(shown::equals)) {
        throw Breach.ifLasting(
            "G5",
            "%s of %s shows%n  %s, and it knew%n  %s",
            door,
            member,
            shown,
            mayKnow.get(member));
      }
    }
  }

  private List<Door> doorsOf(ClusterMember member) {
    return Stream.of(Door.values()).filter(door -> faults.serves(member, door)).toList();
  }

  /** One answer must bring the truth, unless that has changed meanwhile. */
  private void fetchDelta(DeltaFollower follower) {
    Listing expected = Door.EUREKA.view(truth);
    Optional<Listing> copy = follower.tick();
    if (copy.isPresent() && !copy.get().equals(expected)) {
      Listing before = truth;
      check();
      if (truth.equals(before)) {
        throw Breach.of("G4", "%s has%n  %s, and not%n  %s", follower, copy.get(), expected);
      }
    }
  }

  @Override
  public void close() {
    followers.forEach(Follower::close);
    fleet.close();
    java.close();
  }
}
