package io.mooring.bench;

import io.mooring.bench.options.EngineChoice;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The request mix that a running Mooring or etcd member has served since startup, derived from the
 * gRPC counters that both export.
 *
 * @param mix the mix in command-line syntax, with weights in thousandths
 * @param operations the number of operations counted
 * @param perSecond their mean rate; 0 if the member's start time is unknown
 * @param engine the member's storage engine; for etcd, Mooring's default engine
 */
record ObservedMix(String mix, long operations, double perSecond, String engine) {

  static final String LIMITATIONS =
      "Metrics don't show how many keys a read returns, what a transaction does, or which keys are"
          + " hot, so every read is modeled as a get and every transaction as a put. Use range-N"
          + " and --distribution to refine this. Watches, non-gRPC requests and requests to other"
          + " members are not included. The rate is this member's average since startup; set --rate"
          + " to your cluster's peak.";

  private static final String CALLS = "grpc_server_started_total";
  private static final String MESSAGES = "grpc_server_msg_received_total";
  private static final String NUMBER = "[0-9]+(?:\\.[0-9]+)?(?:[eE]\\+?[0-9]+)?";
  private static final Pattern START =
      Pattern.compile("(?m)^process_start_time_seconds (" + NUMBER + ")");
  private static final Pattern ENGINE =
      Pattern.compile("(?m)^mooring_server_version\\{[^}]*engine=\"([^\"]+)\"");
  private static final int TOTAL_WEIGHT = 1_000;

  /**
   * Derives the mix from a member's metrics.
   *
   * @param metrics the metrics, in Prometheus text format
   * @throws IOException if the counters for the etcd API are missing or all 0
   */
  static ObservedMix of(String metrics, Instant now) throws IOException {
    if (!metrics.contains("etcd_server_")) {
      throw new IOException("the /metrics output is not from Mooring or etcd");
    }
    double deletes = sum(metrics, CALLS, "DeleteRange");
    double renewals = sum(metrics, MESSAGES, "LeaseKeepAlive");
    double renewalStreams = Math.min(renewals, sum(metrics, CALLS, "LeaseKeepAlive"));
    Map<String, Double> counts = new LinkedHashMap<>();
    counts.put("get", sum(metrics, CALLS, "Range|RangeStream"));
    // The "delete" operation includes a put of its key, and "lease" includes the revoke.
    counts.put("put", Math.max(0, sum(metrics, CALLS, "Put|Txn") - deletes));
    counts.put("delete", deletes);
    counts.put("lease", sum(metrics, CALLS, "LeaseGrant"));
    counts.put("renew", renewals - renewalStreams);
    counts.put("renew-each", renewalStreams);

    double total = counts.values().stream().mapToDouble(count -> count).sum();
    if (total == 0) {
      throw new IOException(
          "the member has served no gRPC reads, writes or lease renewals since startup; choose a"
              + " member that clients use");
    }
    StringJoiner mix = new StringJoiner(",");
    counts.forEach((operation, count) -> {
      long weight = Math.round(TOTAL_WEIGHT * count / total);
      if (weight > 0) {
        mix.add(operation + "=" + weight);
      }
    });
    Matcher start = START.matcher(metrics);
    double seconds =
        start.find() ? now.toEpochMilli() / 1e3 - Double.parseDouble(start.group(1)) : 0;
    Matcher engine = ENGINE.matcher(metrics);
    return new ObservedMix(
        mix.toString(),
        Math.round(total),
        seconds > 0 ? total / seconds : 0,
        engine.find() ? engine.group(1) : EngineChoice.DEFAULT_ENGINE);
  }

  /** Sums the series of a counter whose {@code grpc_method} label matches a regular expression. */
  private static double sum(String metrics, String counter, String methods) {
    Matcher series =
        Pattern.compile(
                "(?m)^%s\\{[^}]*grpc_method=\"(?:%s)\"[^}]*} (%s)"
                    .formatted(counter, methods, NUMBER))
            .matcher(metrics);
    double sum = 0;
    while (series.find()) {
      sum += Double.parseDouble(series.group(1));
    }
    return sum;
  }
}
