package io.mooring.metrics;

import io.mooring.base.Check;
import io.mooring.net.grpc.EtcdApi;
import io.mooring.net.grpc.GrpcMethod;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.net.grpc.MethodStats;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.function.ToLongFunction;

/** gRPC metrics, with the names that etcd dashboards use. */
public final class GrpcMetrics {

  private static final String[] METHOD_LABELS = {"grpc_type", "grpc_service", "grpc_method"};
  private static final String[] CODE_LABELS = {
    "grpc_type", "grpc_service", "grpc_method", "grpc_code"
  };

  private GrpcMetrics() {}

  /**
   * Registers the metrics. Every method and status code has a series from startup, initially zero.
   */
  public static void register(MetricsRegistrar metrics, GrpcStats stats) {
    registerMethodCounter(
        metrics, stats, "started", "Total number of RPCs started.", calls -> calls.started.sum());
    registerMethodCounter(
        metrics,
        stats,
        "msg_received",
        "Total number of gRPC messages received.",
        calls -> calls.received.sum());
    registerMethodCounter(
        metrics,
        stats,
        "msg_sent",
        "Total number of gRPC messages sent.",
        calls -> calls.sent.sum());
    metrics.counters(
        "grpc_server_handled_total",
        "Total number of RPCs completed, whether or not they succeeded.",
        CODE_LABELS,
        series -> addHandledSeries(series, stats));
    if (stats.recordsDurations()) {
      metrics.histograms(
          "grpc_server_handling_seconds",
          "Latency of RPCs, from receipt of the headers to completion.",
          MetricsRegistrar.SECONDS,
          METHOD_LABELS,
          all -> {
            for (GrpcMethod method : EtcdApi.METHODS) {
              all.add(List.of(stats.method(method).handlingNs), labels(method));
            }
          });
    }
    metrics.counter(
        "etcd_network_client_grpc_received_bytes_total",
        "Total bytes received from gRPC clients.",
        stats.receivedBytes::sum);
    metrics.counter(
        "etcd_network_client_grpc_sent_bytes_total",
        "Total bytes sent to gRPC clients.",
        stats.sentBytes::sum);
    metrics.counters(
        "etcd_server_client_requests_total",
        "Total number of client requests, by client API version.",
        new String[] {"type", "client_api_version"},
        series ->
            stats.forEachClient((version, requests) -> {
              series.add(requests.unary.sum(), "unary", version);
              series.add(requests.stream.sum(), "stream", version);
            }));
    registerStreamFailures(metrics, stats);
  }

  /** Send failures are always 0, because a client disconnect doesn't count as a stream failure. */
  private static void registerStreamFailures(MetricsRegistrar metrics, GrpcStats stats) {
    metrics.counters(
        "etcd_network_server_stream_failures_total",
        "Total number of streams closed by a send or receive failure.",
        new String[] {"Type", "API"},
        series -> {
          series.add(receiveFailures(stats, "Watch/Watch"), "receive", "watch");
          series.add(receiveFailures(stats, "Lease/LeaseKeepAlive"), "receive", "lease-keepalive");
          series.add(0, "send", "watch");
          series.add(0, "send", "lease-keepalive");
        });
  }

  private static double receiveFailures(GrpcStats stats, String method) {
    String path = "/etcdserverpb." + method;
    return stats
        .method(Check.present(EtcdApi.byPath(path), "unknown RPC method"))
        .receiveFailures
        .sum();
  }

  private static void registerMethodCounter(
      MetricsRegistrar metrics,
      GrpcStats stats,
      String event,
      String help,
      ToLongFunction<MethodStats> value) {
    metrics.counters(
        "grpc_server_" + event + "_total",
        help,
        METHOD_LABELS,
        series -> {
          for (GrpcMethod method : EtcdApi.METHODS) {
            series.add(value.applyAsLong(stats.method(method)), labels(method));
          }
        });
  }

  private static String[] labels(GrpcMethod method) {
    return new String[] {method.kind().label(), method.service(), method.name()};
  }

  private static void addHandledSeries(MetricsRegistrar.Series series, GrpcStats stats) {
    for (GrpcStatus status : GrpcStatus.values()) {
      String code = goName(status);
      for (GrpcMethod method : EtcdApi.METHODS) {
        series.add(
            stats.method(method).handled(status),
            method.kind().label(),
            method.service(),
            method.name(),
            code);
      }
    }
  }

  /** Returns Go's spelling: {@code OK}, {@code Canceled}, {@code InvalidArgument}. */
  private static String goName(GrpcStatus status) {
    return switch (status) {
      case OK -> "OK";
      case CANCELLED -> "Canceled";
      default -> RequestMetrics.typeName(status);
    };
  }
}
