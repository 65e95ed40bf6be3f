package io.mooring.metrics;

import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.internalpb.ReplicaStatus.State;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * What a member knows about the read replicas. Series are labeled by name, because a replica's ID
 * changes at each startup. Replicas that share a name share a series, which has the highest value.
 */
public final class ReadReplicaMetrics {

  private static final String[] REPLICA = {"replica"};

  private final MetricsRegistrar metrics;
  private final Supplier<List<ReplicaStatus>> replicas;

  private ReadReplicaMetrics(MetricsRegistrar metrics, Supplier<List<ReplicaStatus>> replicas) {
    this.metrics = metrics;
    this.replicas = replicas;
  }

  public static void registerOnMember(
      MetricsRegistrar metrics, Supplier<List<ReplicaStatus>> replicas) {
    registerRole(metrics, 0);
    new ReadReplicaMetrics(metrics, replicas).registerReplicas();
  }

  public static void registerOnReplica(MetricsRegistrar metrics) {
    registerRole(metrics, 1);
  }

  private static void registerRole(MetricsRegistrar metrics, int value) {
    metrics.gauge(
        "mooring_is_read_replica",
        "1 if this process is a read replica, and 0 if it is a member.",
        () -> value);
  }

  private void registerReplicas() {
    registerGauge(
        "mooring_read_replica_up",
        "1 for each read replica that is serving clients, and 0 for five minutes after one has"
            + " crashed or disconnected.",
        Set.of(State.SERVING, State.LOST),
        replica -> replica.getState() == State.SERVING ? 1 : 0);
    registerGauge(
        "mooring_read_replica_lag_entries",
        "Number of Raft entries that this member has applied and the read replica has not.",
        Set.of(State.SERVING),
        ReplicaStatus::getLagEntries);
    registerGauge(
        "mooring_read_replica_stale_seconds",
        "How long the read replica has been lagging or without a leader, or 0 if it is current.",
        Set.of(State.SERVING),
        replica -> replica.getStaleNs() / 1e9);
  }

  private void registerGauge(
      String name, String help, Set<State> states, ToDoubleFunction<ReplicaStatus> value) {
    metrics.gauges(
        name,
        help,
        REPLICA,
        series -> {
          Map<String, Double> byName = new TreeMap<>();
          replicas.get().stream()
              .filter(replica -> states.contains(replica.getState()))
              .forEach(it -> byName.merge(it.getName(), value.applyAsDouble(it), Math::max));
          byName.forEach((replica, highest) -> series.add(highest, replica));
        });
  }
}
