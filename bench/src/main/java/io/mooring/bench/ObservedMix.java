package io.mooring.bench;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The operations that a running Mooring or etcd has served since its start, by the counters of gRPC
 * that both have.
 *
 * @param mix as on the command line, in thousandths
 * @param operations how many it has counted
 */
record ObservedMix(String mix, long operations) {

  static final String LIMITS =
      "Metrics cannot tell how many keys a read returns, what a transaction does, or which keys are"
          + " hot. So each read counts as a get, and each transaction as a put; range-N and"
          + " --distribution correct that. Watches, calls to other members and requests in other"
          + " protocols than gRPC are left out.";

  private static final String CALLS = "grpc_server_started_total";
  private static final String MESSAGES = "grpc_server_msg_received_total";
  private static final String NUMBER = "[0-9]+(?:\\.[0-9]+)?(?:[eE]\\+?[0-9]+)?";
  private static final int SHARES = 1_000;

  /**
   * Derives the mix.
   *
   * @param metrics a page in the text format of Prometheus
   * @throws IOException if the page has no counters of etcd's API, or they are all 0
   */
  static ObservedMix of(String metrics) throws IOException {
    if (!metrics.contains("etcd_server_")) {
      throw new IOException("its page /metrics is not that of Mooring or etcd");
    }
    double deletes = sum(metrics, CALLS, "DeleteRange");
    double renewals = sum(metrics, MESSAGES, "LeaseKeepAlive");
    double renewalStreams = Math.min(renewals, sum(metrics, CALLS, "LeaseKeepAlive"));
    Map<String, Double> counts = new LinkedHashMap<>();
    counts.put("get", sum(metrics, CALLS, "Range|RangeStream"));
    // The operation delete includes the put of its key, and lease includes the revocation.
    counts.put("put", Math.max(0, sum(metrics, CALLS, "Put|Txn") - deletes));
    counts.put("delete", deletes);
    counts.put("lease", sum(metrics, CALLS, "LeaseGrant"));
    counts.put("renew", renewals - renewalStreams);
    counts.put("renew-each", renewalStreams);

    double total = counts.values().stream().mapToDouble(count -> count).sum();
    if (total == 0) {
      throw new IOException(
          "it has served no read, write or renewal over gRPC since its start; name a member that"
              + " clients use");
    }
    StringJoiner mix = new StringJoiner(",");
    counts.forEach(
        (operation, count) -> {
          long share = Math.round(SHARES * count / total);
          if (share > 0) {
            mix.add(operation + "=" + share);
          }
        });
    return new ObservedMix(mix.toString(), Math.round(total));
  }

  /** Adds up the series of a counter whose method matches a pattern. */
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
