package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;
import static io.mooring.sim.cluster.SimulatedInstances.INSTANCES;
import static io.mooring.sim.cluster.SimulatedInstances.RENEWAL_INTERVAL_NS;
import static io.mooring.sim.cluster.SimulatedInstances.SERVICE_PREFIX;
import static io.mooring.sim.cluster.SimulatedInstances.TTL_NS;
import static io.mooring.sim.cluster.SimulatedInstances.TTL_SECONDS;

import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import java.util.ArrayList;
import java.util.List;

/**
 * Stops all instances of a service, and checks that each lease expires on time (L10) or within the
 * expiry guard's limits (L11). No member can meet those limits during faults, so this check runs
 * after the faults have ended.
 *
 * <p>One instance holds a lock, and one renews only once. Those two, and every second instance,
 * have their heartbeats relayed by a member. While expiry is deferred, some runs transfer
 * leadership, and in others a few instances come back for a single renewal.
 */
final class OutageCheck {

  /** The expiry guard's longest deferral, as documented in docs/reference/outages.md. */
  private static final long MAX_DEFERRAL_NS = 5 * TTL_NS;

  /** The longest grace period, plus 10% for a slow clock. */
  private static final long MAX_GRACE_PERIOD_NS = 330 * Settings.SECOND;

  /** Allows for an election, slow disks and clocks, and the last renewal's time in transit. */
  private static final long SLACK_NS = 5 * Settings.SECOND;

  private final World world;
  private final List<Instance> instances = new ArrayList<>();
  private long term;

  private static final class Instance {
    final GrantedLease lease;

    /** Whether all of its keys are relayed. */
    boolean relayed;

    /** When the lease was last renewed, or when a new leader restarted its TTL. */
    long startedNs;

    /** Why the guard must not defer this lease's expiry; empty if it may. */
    String exemptionReason = "";

    /**
     * Whether a new leader has inherited the lease. That leader must also count the outages before
     * the lease's last renewal.
     */
    boolean inherited;

    Instance(GrantedLease lease, boolean relayed, long startedNs) {
      this.lease = lease;
      this.relayed = relayed;
      this.startedNs = startedNs;
    }
  }

  OutageCheck(World world) {
    this.world = world;
  }

  void run() {
    for (int i = 0; i < INSTANCES; i++) {
      world.leases.grant(TTL_SECONDS, this::register);
    }
    world.run(RENEWAL_INTERVAL_NS);
    if (instances.size() < INSTANCES) {
      return; // the cluster can't respond within a renewal interval, so the leases just expire
    }
    renewRegularly();
    term = world.reference.last().term();
    runAndCheck(TTL_NS + 2 * Settings.SECOND);
    if (instances.stream().anyMatch(each -> each.lease.endedNs() == null)) {
      world.count("leases held");
      disturbDeferral();
    }
    while (instances.stream().anyMatch(each -> each.lease.endedNs() == null)) {
      runAndCheck(Settings.SECOND);
    }
  }

  private void register(GrantedLease lease) {
    boolean relayed = instances.size() % 2 == 0 || instances.size() == INSTANCES - 1;
    instances.add(new Instance(lease, relayed, world.nowNs()));
    lease.attach((relayed ? SimulatedInstances.RELAYED_PREFIX : SERVICE_PREFIX) + lease.id);
  }

  private void renewRegularly() {
    Instance lockHolder = instances.get(0);
    String lock = lockHolder.lease.lockKey();
    lockHolder.lease.attach(lock);
    for (int i = 0; i < 3; i++) {
      instances.subList(0, INSTANCES - 1).forEach(this::renew);
      if (i == 0) {
        renewOnce(instances.get(INSTANCES - 1));
      }
      world.run(RENEWAL_INTERVAL_NS);
    }
    instances.subList(0, INSTANCES - 1).forEach(this::renew);
    if (world.reference.changes().stream().anyMatch(change -> change.key().equals(lock))) {
      lockHolder.exemptionReason = "it has a lock";
      lockHolder.relayed = false;
    }
  }

  private void disturbDeferral() {
    SimulatedMember leader = world.leader();
    int choice = world.random.nextInt(3);
    if (choice == 0 && leader != null) {
      world.operator.transferLeadership(leader);
    } else if (choice == 1) {
      instances.subList(1, 3).forEach(this::renewOnce);
    }
  }

  private void renew(Instance instance) {
    instance.startedNs = world.nowNs();
    instance.lease.renew(world.anyServer());
  }

  private void renewOnce(Instance instance) {
    renew(instance);
    instance.exemptionReason = "it is not renewed regularly";
  }

  /** Advances time while checking the leases that still exist. */
  private void runAndCheck(long durationNs) {
    for (long untilNs = world.nowNs() + durationNs; world.nowNs() < untilNs; ) {
      world.run(50 * Settings.MS);
      if (world.reference.last().term() != term) {
        term = world.reference.last().term();
        for (Instance instance : instances) {
          instance.startedNs = world.nowNs();
          instance.exemptionReason = "this leader has never seen it renewed";
          instance.inherited = true;
        }
      }
      instances.forEach(this::check);
    }
  }

  private void check(Instance instance) {
    long lateNs = world.nowNs() - instance.startedNs - TTL_NS;
    boolean hasGracePeriod = instance.relayed && instance.inherited;
    boolean mayBeDeferred = hasGracePeriod || instance.exemptionReason.isEmpty();
    long maxDelayNs = hasGracePeriod ? MAX_GRACE_PERIOD_NS : MAX_DEFERRAL_NS;
    that(
        instance.lease.endedNs() != null || lateNs <= (mayBeDeferred ? maxDelayNs : 0) + SLACK_NS,
        () ->
            "L11 lease %s exists %s ms after its TTL, although %s"
                .formatted(
                    instance.lease.id,
                    lateNs / Settings.MS,
                    mayBeDeferred ? "its hold is over" : instance.exemptionReason));
  }
}
