package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import java.util.ArrayList;
import java.util.List;

/**
 * A healthy client that continuously renews a short lease through all members. Only a fault may
 * cause that lease to expire, never a quota, alarm, compaction, membership change or leadership
 * transfer. {@link LeaseHistory} checks the renewals that succeeded, while this class also detects
 * renewals that should have succeeded but did not.
 */
final class SteadyLeaseHolder {

  private static final int TTL_SECONDS = 2;
  private static final long RENEWAL_INTERVAL_NS = 400 * Settings.MS;

  private final World world;
  private final List<GrantedLease> leases = new ArrayList<>();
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
    leases.forEach(lease -> world.servers().forEach(lease::renew));
    world.transport.loop.timer(RENEWAL_INTERVAL_NS, this::start);
  }

  /** Lets the leases expire. */
  void stop() {
    stopped = true;
  }

  /**
   * Returns whether the lease has expired. A fault can explain that only if no renewal sent after
   * the last fault has succeeded.
   */
  private boolean hasEnded(GrantedLease lease) {
    boolean renewedAfterFaults = lease.lastRenewedNs() > world.injector.faultFreeSinceNs();
    if (renewedAfterFaults) {
      world.count("lease renewed without faults");
      that(lease.endedNs() == null, "P18 lease " + lease.id + " has ended although it is renewed");
    }
    return lease.endedNs() != null;
  }
}
