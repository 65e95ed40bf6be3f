package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.sim.cluster.LeaseHistory.Granted;
import java.util.ArrayList;
import java.util.List;

/**
 * A healthy client, which renews a short lease at all members without a pause. Only a fault may end
 * that lease: no quota, alarm, compaction, change of members or hand-over. {@link LeaseHistory}
 * judges the renewals that were answered; this also finds those that should have been.
 */
final class SteadyLeaseHolder {

  private static final int TTL_SECONDS = 2;
  private static final long RENEWAL_NS = 400 * Settings.MS;

  private final World world;
  private final List<Granted> leases = new ArrayList<>();
  private boolean stopped;

  SteadyLeaseHolder(World world) {
    this.world = world;
  }

  void start() {
    if (stopped) {
      return;
    }
    leases.removeIf(this::hasEnded);
    if (leases.isEmpty()) {
      world.leases.grant(TTL_SECONDS, leases::add);
    }
    leases.forEach(lease -> world.members().forEach(lease::renew));
    world.transport.loop.timer(RENEWAL_NS, this::start);
  }

  /** Lets the leases expire. */
  void stop() {
    stopped = true;
  }

  /** A fault explains the end unless a renewal that was sent after all faults has been answered. */
  private boolean hasEnded(Granted lease) {
    boolean unexplained = lease.lastRenewedNs() > world.injector.calmSinceNs();
    if (unexplained) {
      world.count("lease renewed without faults");
      that(lease.goneNs() == null, "P18 lease " + lease.id + " has ended although it is renewed");
    }
    return lease.goneNs() != null;
  }
}
