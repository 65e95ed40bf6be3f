package io.mooring.metrics;

import io.mooring.apply.ApplyDriver;
import io.mooring.apply.LeaseDelta;
import io.mooring.apply.LeaseSink;
import io.mooring.base.Histogram;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseMeter;
import io.mooring.machine.View;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Lease metrics, from the state machine and from the leader's expiry timer. */
public final class LeaseMetrics {

  private LeaseMetrics() {}

  /** Registers the state machine's lease metrics, which every member has. Counting starts now. */
  public static void registerApplied(MetricsRegistrar metrics, ApplyDriver apply) {
    LeaseCounter applied = new LeaseCounter();
    apply.addLeaseSink(applied);
    metrics.counter(
        "etcd_debugging_lease_granted_total",
        "Total number of leases granted.",
        applied.granted::sum);
    metrics.counter(
        "etcd_debugging_lease_revoked_total",
        "Total number of leases revoked or expired.",
        applied.revoked::sum);
    metrics.histogram(
        "etcd_debugging_lease_ttl_total",
        "Distribution of the TTLs of granted leases, in seconds.",
        MetricsRegistrar.AS_IS,
        applied.ttlSeconds);
    metrics.gauge("mooring_leases", "Number of active leases.", () -> apply.view().leases().size());
  }

  /** Registers the renewal and expiry metrics, which only a leader updates. */
  public static void registerExpiry(MetricsRegistrar metrics, LeaseExpiry leases) {
    LeaseMeter meter = leases.meter();
    metrics.counter(
        "etcd_debugging_lease_renewed_total",
        "Total number of lease renewals processed by this member as leader.",
        meter.renewed::sum);
    metrics.counter(
        "etcd_debugging_server_lease_expired_total",
        "Total number of leases expired by this member as leader.",
        meter.expired::sum);
    metrics.gauge(
        "mooring_leases_held",
        "Number of overdue leases whose expiry is being deferred by the expiry guard.",
        meter::held);
    metrics.counter(
        "mooring_leases_saved_total",
        "Total number of leases renewed while their expiry was deferred.",
        meter.renewedWhileDeferred::sum);
    metrics.gauge(
        "mooring_leases_silent_members",
        "Number of members that the expiry guard considers unresponsive.",
        leases::disconnectedMembers);
  }

  /** Counts grants and revocations. Updated by the apply thread; read by any thread. */
  private static final class LeaseCounter implements LeaseSink {

    private final LongAdder granted = new LongAdder();
    private final LongAdder revoked = new LongAdder();
    private final Histogram ttlSeconds = Histogram.doubling(1, 24);

    @Override
    public void offer(LeaseDelta delta, View view) {
      List<LeaseDelta.Change> changes = delta.changes();
      for (int i = 0; i < changes.size(); i++) {
        LeaseDelta.Change change = changes.get(i);
        switch (change.kind()) {
          case GRANTED -> {
            granted.increment();
            ttlSeconds.record(change.ttlSeconds());
          }
          case REVOKED -> revoked.increment();
          case CHECKPOINTED, KEY_ATTACHED -> {}
        }
      }
    }
  }
}
