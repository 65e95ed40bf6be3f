package io.mooring.it.day;

import io.mooring.testing.MetricsPage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Finds the traces that timeouts leave in the members' metrics and server logs during a step. */
final class Timeouts {

  /** No step causes an election, an overload or a failed request. */
  private static final List<String> COUNTERS =
      List.of(
          "etcd_server_leader_changes_seen_total",
          "etcd_server_proposals_failed_total",
          "etcd_server_read_indexes_failed_total",
          "etcd_network_snapshot_send_failures",
          "etcd_network_snapshot_receive_failures",
          "mooring_refusals_total");

  private static final String DISCONNECTS = "etcd_network_disconnected_peers_total";

  private static final Pattern TRACE =
      Pattern.compile(
          "\"level\":\"(error|fatal)\"|timed out|not responding|did not respond|no response"
              + "|was interrupted|no progress for|no leader yet");

  /** Behind a firewall, a member keeps trying to connect, but no request may wait for that. */
  private static final Pattern BACKGROUND_DIAL = Pattern.compile("cannot reach (this )?member");

  /** A request that took an election timeout has waited for a timeout, even if it succeeded. */
  private static final String SLOW_REQUEST = "\"msg\":\"slow ";

  private final Day day;
  private final int restarts;
  private final int replicaRestarts;
  private final Map<Integer, MetricsPage> metrics = new HashMap<>();
  private final Map<Integer, Integer> logLengths = new HashMap<>();

  /** Starts observing. */
  Timeouts(Day day) {
    this.day = day;
    this.restarts = day.restarts();
    this.replicaRestarts = day.replicaRestarts();
    for (int member : day.processes()) {
      if (day.cluster().isAlive(member)) {
        metrics.put(member, day.metrics(member));
        logLengths.put(member, day.cluster().output(member).length());
      }
    }
  }

  /** Returns one line for each trace so far. */
  List<String> traces() {
    boolean restarted = day.restarts() > restarts;
    List<String> counters = new ArrayList<>(COUNTERS);
    if (!restarted) {
      counters.add(DISCONNECTS);
    }
    List<String> traces = new ArrayList<>();
    for (int member : day.processes()) {
      String name = "m" + member + ": ";
      if (!day.cluster().isAlive(member)) {
        traces.add(name + "not running");
        continue;
      }
      boolean isNewProcess =
          day.isReplica(member)
              ? day.replicaRestarts() > replicaRestarts
              : restarted && member == Day.REMOTE;
      String log = day.cluster().output(member);
      log.substring(isNewProcess ? 0 : logLengths.get(member))
          .lines()
          // A restarted member's requests may wait for it to catch up.
          .filter(
              line -> TRACE.matcher(line).find() || (!isNewProcess && line.contains(SLOW_REQUEST)))
          .filter(BACKGROUND_DIAL.asPredicate().negate())
          .forEach(line -> traces.add(name + line));
      if (!isNewProcess) {
        List<String> unchanged =
            MetricsPage.still(counters, metrics.get(member), day.metrics(member));
        counters.stream()
            .filter(counter -> !unchanged.contains(counter))
            .forEach(counter -> traces.add(name + counter + " increased"));
      }
    }
    return traces;
  }
}
