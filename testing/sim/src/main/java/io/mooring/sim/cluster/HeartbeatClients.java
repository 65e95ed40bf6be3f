package io.mooring.sim.cluster;

import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import java.util.SplittableRandom;

/**
 * Instances whose heartbeats are served by the process that receives them. Each registers, sends
 * heartbeats for a few seconds, and then dies or deregisters. Half of them stay with one process,
 * and the others move. Some acquire a lock with the same lease.
 */
final class HeartbeatClients {

  /** The prefix of their keys, which no guarded prefix covers. */
  static final String PREFIX = "registry/instance-";

  private final World world;
  private final SplittableRandom random;
  private boolean stopped;

  HeartbeatClients(World world) {
    this.world = world;
    this.random = world.random.split();
  }

  void start() {
    world.transport.loop.timer(
        random.nextLong(600 * Settings.MS),
        () -> {
          if (!stopped) {
            int ttlSeconds = 2 + random.nextInt(2);
            world.leases.grant(ttlSeconds, lease -> new Instance(lease, ttlSeconds).register());
            start();
          }
        });
  }

  /** Lets the leases expire. */
  void stop() {
    stopped = true;
  }

  private final class Instance {
    final GrantedLease lease;
    final long ttlNs;
    final boolean moves = random.nextBoolean();
    final long diesNs = world.nowNs() + random.nextLong(10 * Settings.SECOND);
    SimulatedMember through = world.anyServer();

    Instance(GrantedLease lease, int ttlSeconds) {
      this.lease = lease;
      this.ttlNs = ttlSeconds * Settings.SECOND;
    }

    void register() {
      lease.attach(through, PREFIX + lease.id, this::heartbeat);
    }

    void heartbeat() {
      if (stopped || world.nowNs() > diesNs) {
        return;
      }
      if (through.deleted || (moves && random.nextInt(10) == 0)) {
        through = world.anyServer();
      }
      lease.renew(through);
      SimulatedMember writer = random.nextBoolean() ? through : world.anyServer();
      switch (random.nextInt(120)) {
        case 0 -> lease.attach(writer, lease.lockKey(), () -> lease.renew(through));
        case 1 -> lease.revoke(writer, () -> lease.renew(through));
        case 2, 3 -> lease.attach(writer, PREFIX + lease.id, () -> {}); // registers again
        default -> {}
      }
      // Some heartbeats arrive around the time when the delegate releases the lease.
      boolean isLate = random.nextInt(40) == 0;
      world.transport.loop.timer(
          isLate ? random.nextLong(ttlNs * 2 / 3, ttlNs) : random.nextLong(ttlNs / 10),
          this::heartbeat);
    }
  }
}
