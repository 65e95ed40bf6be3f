package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;
import static io.mooring.sim.cluster.Settings.SECOND;
import static java.util.Objects.requireNonNull;

import io.mooring.raft.RegionView;
import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Cuts one of two regions off, and checks that its running instances stay (G2) and that everything
 * else leaves on time (G3). The far region has a read replica, and in half of the seeds also a
 * member, which may be the leader. Consecutive seeds cycle through the {@link Disturbance}s and
 * {@link Ending}s.
 */
public final class RegionRun {

  private static final String NEAR = "near";
  private static final String FAR = "far";

  /** As documented in docs/reference/outages.md. */
  private static final long LIMIT_NS = 3_600 * SECOND;

  /** Shorter than the time needed to notice a cut. */
  private static final int SHORT_TTL = 2;

  private static final int LONG_TTL = 15;

  /** Allows for ticks, pings and a commit. */
  private static final long SLACK_NS = 2 * SECOND;

  /** What happens to the near region during the cut. */
  private enum Disturbance {
    NONE,
    LEADER_RESTARTS,
    ALL_MEMBERS_RESTART,
    /** Only the leader can then tell the next one about the far region. */
    NEXT_LEADER_HAS_NO_RECORD
  }

  private enum Ending {
    HEALS_SOON,
    HEALS_AFTER_HALF_AN_HOUR,
    NEVER_HEALS
  }

  /** Each applies to two seeds in turn. The long ones come last, because they are expensive. */
  private static final List<Ending> ENDINGS =
      List.of(
          Ending.HEALS_SOON,
          Ending.HEALS_SOON,
          Ending.HEALS_SOON,
          Ending.HEALS_SOON,
          Ending.HEALS_AFTER_HALF_AN_HOUR,
          Ending.NEVER_HEALS);

  private final World world;
  private final boolean hasFarMember;
  private final List<Client> running = new ArrayList<>();

  /** A client that renews a lease through one process, late but in time. */
  private final class Client {
    final String description;
    final GrantedLease lease;
    final SimulatedMember through;
    final long ttlNs;

    Client(String description, GrantedLease lease, SimulatedMember through, int ttlSeconds) {
      this.description = "%s with a TTL of %s s".formatted(description, ttlSeconds);
      this.lease = lease;
      this.through = through;
      this.ttlNs = ttlSeconds * SECOND;
    }

    void renew() {
      if (running.contains(this)) {
        lease.renew(through);
        world.transport.loop.timer(ttlNs * 2 / 5, this::renew);
      }
    }
  }

  private RegionRun(World world) {
    this.world = world;
    this.hasFarMember = (world.seed + (world.seed - 1) / 4) % 2 == 1;
    world.minCheckpointTtlSeconds = LONG_TTL + 1; // so that all instances are delegated
    world.regions = server -> server.isReplica() || (hasFarMember && server.id == 3) ? FAR : NEAR;
  }

  /** Runs one seed, and throws an {@link AssertionError} that names the rule that it broke. */
  public static void of(long seed) throws IOException {
    Settings settings = Settings.withoutFaults(Settings.Guard.PREFIXES).withReplicas(1);
    Path root = SimulationRun.createTempDirectory();
    try (World world = new World(seed, root, new SplittableRandom(seed), settings)) {
      new RegionRun(world).execute();
    } catch (RuntimeException | AssertionError failed) {
      throw new AssertionError(
          "%s%n%nRegion seed %s".formatted(SimulationRun.describeFailure(failed), seed), failed);
    } finally {
      EngineStorage.delete(root);
    }
  }

  private void execute() {
    world.network.endFaults();
    world.members().forEach(world::start);
    world.supervisor.start();
    world.await("all serve", 20 * SECOND, world::hasConverged);
    SimulatedMember replica = world.replicas().getFirst();
    SimulatedMember near = world.members().getFirst();
    for (int ttl : List.of(SHORT_TTL, LONG_TTL)) {
      register("a far instance", FAR, replica, ttl);
      register("a far instance without a region", "", replica, ttl);
      register("a near instance", NEAR, near, LONG_TTL);
    }
    // With these, the short leases alone are too few to make the whole service look lost.
    for (int i = 0; i < 4; i++) {
      register("a far instance", FAR, replica, LONG_TTL);
      register("a near instance", NEAR, near, LONG_TTL);
    }
    Client dead = register("a dead far instance", FAR, replica, LONG_TTL);
    Client lock = register("a far instance with a lock", FAR, replica, LONG_TTL);
    lock.lease.attach(key(FAR, Long.toHexString(lock.lease.id)));
    Client other = register("a far instance with another key", FAR, replica, SHORT_TTL);
    other.lease.attach("leader");
    Client nearDead = register("a dead near instance", NEAR, near, LONG_TTL);
    Client plainDead = register("a dead near instance without a region", "", near, LONG_TTL);
    Client diesAtCut = register("a near instance that died at the cut", "", near, LONG_TTL);
    run(LONG_TTL * SECOND + world.random.nextLong(SECOND));
    checkExpiresOnTime(register("an instance of a connected region", FAR, replica, SHORT_TTL));

    that(world.counts.containsKey("local renewal on a replica"), "no far instance is delegated");

    long cutNs = world.nowNs();
    running.removeAll(List.of(dead, lock, other, diesAtCut));
    boolean leaderStays = !isFar(leader());
    cut();
    // If the leader was in the far region, the next one restarts the TTLs.
    checkExpire(List.of(lock, other), (4 + LONG_TTL) * SECOND);
    run(LONG_TTL * SECOND);
    checkExpiresOnTime(nearDead, plainDead);
    if (leaderStays) { // the next leader would not know where it was renewed
      checkExpire(List.of(diesAtCut), 0);
    }
    Ending ending = ENDINGS.get((int) ((world.seed - 1) / 2 % ENDINGS.size()));
    run(ending == Ending.NEVER_HEALS ? 300 * SECOND : 0);
    disturb(Disturbance.values()[(int) (world.seed % Disturbance.values().length)]);
    run((LONG_TTL + 10) * SECOND);
    checkExpiresOnTime(register("a new near instance", NEAR, near, SHORT_TTL));
    switch (ending) {
      case HEALS_SOON -> heal(dead);
      case HEALS_AFTER_HALF_AN_HOUR -> {
        run(LIMIT_NS / 2);
        heal(dead);
      }
      case NEVER_HEALS -> {
        run(cutNs + LIMIT_NS - world.nowNs());
        running.removeIf(client -> isFar(client.through));
        checkExpire(List.of(dead), 70 * SECOND); // a restart can add a minute
        checkFarRegionIsForgotten();
      }
    }
  }

  private static String key(String region, String id) {
    return SimulatedRegion.INSTANCE_PREFIX + region + "/" + id;
  }

  private Client register(String description, String region, SimulatedMember through, int ttl) {
    List<GrantedLease> granted = new ArrayList<>();
    while (granted.isEmpty()) { // a grant goes to any process, which may be cut off
      world.leases.grant(ttl, granted::add);
      world.run(100 * Settings.MS);
    }
    Client client = new Client(description, granted.getFirst(), through, ttl);
    running.add(client);
    client.renew();
    String key = key(region, "i" + client.lease.id);
    while (world.reference.changes().stream().noneMatch(change -> change.key().equals(key))) {
      client.lease.attach(key);
      run(100 * Settings.MS);
    }
    return client;
  }

  private boolean isFar(SimulatedMember server) {
    return requireNonNull(world.regions).apply(server).equals(FAR);
  }

  private List<SimulatedMember> nearMembers() {
    return world.members().stream().filter(member -> !isFar(member)).toList();
  }

  private void cut() {
    for (SimulatedMember far : world.servers().stream().filter(this::isFar).toList()) {
      nearMembers().forEach(near -> world.network.cut(near, far, false));
    }
  }

  private SimulatedMember leader() {
    world.await("a leader", 20 * SECOND, () -> world.leader() != null);
    return requireNonNull(world.leader());
  }

  private void disturb(Disturbance disturbance) {
    SimulatedMember leader = leader();
    switch (disturbance) {
      case NONE -> {}
      case LEADER_RESTARTS -> restart(List.of(leader));
      case ALL_MEMBERS_RESTART -> restart(nearMembers());
      case NEXT_LEADER_HAS_NO_RECORD -> {
        for (SimulatedMember follower : nearMembers()) {
          if (follower != leader) {
            follower.savedRegions = List.of();
            restart(List.of(follower));
            run(3 * SECOND);
          }
        }
        while (world.leader() == leader) {
          world.operator.transferLeadership(leader);
          run(3 * SECOND);
        }
      }
    }
  }

  private void restart(List<SimulatedMember> members) {
    members.forEach(member -> world.crash(member, false));
    members.forEach(world::start);
  }

  private void heal(Client dead) {
    world.network.heal();
    run((LONG_TTL - 1) * SECOND);
    that(dead.lease.endedNs() == null, "G2 an instance got no TTL after its region returned");
    checkExpire(List.of(dead), 10 * SECOND); // the far region must first catch up
    run(LONG_TTL * SECOND);

    running.removeIf(client -> isFar(client.through));
    for (SimulatedMember far : world.servers().stream().filter(this::isFar).toList()) {
      Future<?> stopped = far.running().stop(world.transport.loop);
      world.await("a clean shutdown", 20 * SECOND, stopped::isComplete);
    }
    run(5 * SECOND);
    checkFarRegionIsForgotten();
  }

  private void checkFarRegionIsForgotten() {
    RegionView view = leader().running().raft.links().regions();
    that(view.named(List.of(FAR)).isEmpty(), () -> "G3 a region that is gone is listed: " + view);
  }

  /** Stops renewing leases, which must then expire as if there were no regions. */
  private void checkExpiresOnTime(Client... clients) {
    for (Client client : clients) {
      running.remove(client);
      checkExpire(List.of(client), client.ttlNs);
    }
  }

  private void checkExpire(List<Client> clients, long withinNs) {
    run(withinNs + SLACK_NS);
    for (Client client : clients) {
      that(client.lease.endedNs() != null, () -> "G3 " + client.description + " has not expired");
    }
  }

  private void run(long durationNs) {
    world.run(durationNs);
    for (Client client : running) {
      that(client.lease.endedNs() == null, () -> "G2 " + client.description + " has expired");
    }
  }
}
