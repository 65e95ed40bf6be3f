package io.mooring.metrics;

import io.mooring.base.HealthWarnings;
import io.mooring.base.MemberInfo;
import io.mooring.net.http.ConnectionAcceptor;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Metrics for the member's identity, versions and features, health warnings and certificates. */
public final class ServerMetrics {

  /** etcd's feature gates, and whether Mooring behaves as if each were enabled. */
  private static final List<Gate> GATES =
      List.of(
          new Gate("CompactHashCheck", "ALPHA", false),
          new Gate("FastLeaseKeepAlive", "BETA", true),
          new Gate("InitialCorruptCheck", "ALPHA", false),
          new Gate("LeaseCheckpoint", "ALPHA", true),
          new Gate("LeaseCheckpointPersist", "DEPRECATED", true),
          new Gate("PriorityRequest", "ALPHA", true),
          new Gate("SetMemberLocalAddr", "ALPHA", false),
          new Gate("StopGRPCServiceOnDefrag", "ALPHA", false),
          new Gate("TxnModeWriteWithSharedBuffer", "BETA", false));

  private record Gate(String name, String stage, boolean enabled) {}

  private ServerMetrics() {}

  /** Registers the metric for all health warnings, including those that are declared later. */
  public static void registerHealthWarnings(MetricsRegistrar metrics, HealthWarnings warnings) {
    metrics.gauges(
        "mooring_danger",
        "1 while this health warning is active. The server log and the console explain what to do.",
        new String[] {"danger"},
        series -> warnings.all().forEach(it -> series.add(it.advice() == null ? 0 : 1, it.id())));
  }

  public static void register(
      MetricsRegistrar metrics, MemberInfo member, ConnectionAcceptor acceptor) {
    metrics.info(
        "etcd_server_version",
        "The etcd API version that this member implements.",
        "server_version",
        member.etcdVersion());
    metrics.gauges(
        "mooring_server_version",
        "Mooring version and storage engine.",
        new String[] {"server_version", "engine"},
        series -> series.add(1, member.ownVersion(), member.engine()));
    metrics.info(
        "etcd_server_go_version",
        "Java version.",
        "server_go_version",
        "java" + Runtime.version().feature());
    metrics.info(
        "etcd_server_id",
        "Member ID in hexadecimal.",
        "server_id",
        Long.toHexString(member.memberId()));
    String cluster = member.clusterVersion();
    int patch = cluster.lastIndexOf('.');
    metrics.info(
        "etcd_cluster_version",
        "Cluster version.",
        "cluster_version",
        patch > 0 ? cluster.substring(0, patch) : cluster);
    metrics.gauges(
        "etcd_server_feature_enabled",
        "1 if the behavior of this etcd feature gate is enabled, otherwise 0.",
        new String[] {"name", "stage"},
        series -> {
          for (Gate gate : GATES) {
            series.add(gate.enabled ? 1 : 0, gate.name, gate.stage);
          }
        });
    metrics.counter(
        "mooring_tls_on_plain_port_total",
        "Total number of TLS handshakes attempted on a plaintext port.",
        acceptor::tlsOnPlaintext);
  }

  /**
   * Registers the expiry times of the listeners' certificates.
   *
   * @param clients supplies the client listeners' expiry, or null if they have no certificate
   * @param peers supplies the peer listeners' expiry, or null if they have no certificate
   */
  public static void registerCertificates(
      MetricsRegistrar metrics,
      Supplier<@Nullable Instant> clients,
      Supplier<@Nullable Instant> peers) {
    metrics.gauges(
        "mooring_certificate_expiry_seconds",
        "Unix time when the certificate expires.",
        new String[] {"listener"},
        series -> {
          addExpirySeries(series, clients.get(), "client");
          addExpirySeries(series, peers.get(), "peer");
        });
  }

  private static void addExpirySeries(
      MetricsRegistrar.Series series, @Nullable Instant expiry, String listener) {
    if (expiry != null) {
      series.add((double) expiry.getEpochSecond(), listener);
    }
  }
}
