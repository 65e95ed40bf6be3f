package io.mooring.sim.cluster;

import io.mooring.machine.lease.Lease;
import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A client with long leases, which it renews only after a leader has checkpointed their remaining
 * TTL. Such a renewal needs a Raft log entry. The client renews in bursts and triggers a leadership
 * transfer in the middle of each burst, so that these entries are proposed again in the next term.
 */
final class LongLeaseHolder {

  private static final int LEASES = 12;
  private static final int TTL_SECONDS = 30;

  private static final long MAX_PAUSE_NS = 2 * Settings.SECOND;

  private final World world;
  private final SplittableRandom random;
  private final List<GrantedLease> leases = new ArrayList<>();
  private boolean stopped;

  LongLeaseHolder(World world) {
    this.world = world;
    this.random = world.random.split();
  }

  void start() {
    world.transport.loop.timer(
        random.nextLong(MAX_PAUSE_NS),
        () -> {
          if (!stopped) {
            for (int i = leases.size(); i < LEASES; i++) {
              world.leases.grant(TTL_SECONDS, this::onGranted);
            }
            renewSome();
            start();
          }
        });
  }

  /** Revokes the leases, because waiting for them to expire would take too long. */
  void stop() {
    stopped = true;
    leases.forEach(GrantedLease::revokeWithRetries);
  }

  private void onGranted(GrantedLease lease) {
    leases.add(lease);
    if (stopped) {
      lease.revokeWithRetries();
    }
  }

  private void renewSome() {
    SimulatedMember leader = world.leader();
    List<GrantedLease> due = leases.stream().filter(this::hasCheckpoint).toList();
    if (leader == null || due.isEmpty()) {
      return;
    }
    long burstNs = 4 * world.settings.delayNs() + world.settings.diskNs();
    for (GrantedLease lease : due) {
      if (random.nextInt(4) > 0) {
        SimulatedMember recipient = random.nextInt(4) == 0 ? world.anyServer() : leader;
        world.transport.loop.timer(random.nextLong(burstNs), () -> lease.renew(recipient));
      }
    }
    if (world.settings.hasFaults()) {
      world.transport.loop.timer(burstNs * 3 / 4, () -> world.operator.transferLeadership(leader));
    }
  }

  private boolean hasCheckpoint(GrantedLease lease) {
    Lease stored = world.reference.lease(lease.id);
    return stored != null && stored.remainingSeconds() > 0;
  }
}
