package io.mooring.bench.report;

import static java.util.Map.entry;

import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Display names of metrics and sections. Scripts find a metric in the JSON report by its title, so
 * titles never change; to rename a metric for readers, add it here.
 */
final class Labels {

  /**
   * Splits a title into parts that each start with their separator. A title is looked up as a whole
   * first, and otherwise part by part.
   */
  private static final Pattern PARTS = Pattern.compile("(?=[,:] )");

  private static final Map<String, String> LABELS =
      Map.ofEntries(
          entry("Calls of a service registry", "Service registry mix"),
          entry("Resident memory", "RSS"),
          entry("Memory of its own", "Anonymous RSS"),
          entry("Memory", "Anonymous RSS"),
          entry(": memory", ": anonymous RSS"),
          entry("Engine's files", "Database size"),
          entry("Log", "Raft log"),
          entry("Disk for a key", "Disk per key"),
          entry("Disk, at first", "Initial disk usage"),
          entry("Disk, after the load", "Final disk usage"),
          entry("Quota used, after the load", "Final quota usage"),
          entry("Catalogue", "Catalog heap"),
          entry("99th percentile", "p99 latency"),
          entry("99.9th percentile", "p99.9 latency"),
          entry(", 99th percentile", ", p99"),
          entry(", 99 %", ", p99"),
          entry("CPU time for each request", "CPU time per request"),
          entry("CPU time for each event", "CPU time per event"),
          entry("Its time for each request", "Busiest thread, per request"),
          entry("Its time for each event", "Busiest thread, per event"),
          entry("Ceiling, estimated", "Estimated throughput ceiling"),
          entry("Change to first watcher", "Watch delay to first watcher"),
          entry("Change to last watcher", "Watch delay to last watcher"),
          entry("Change to watcher", "Median watch delay"),
          entry("Slowest 1 % of changes", "p99 watch delay"),
          entry("Events that a watcher missed", "Missed events"),
          entry("Vanished instances", "Lost instances"),
          entry("Lists of a service", "Service lists"),
          entry("Programs started", "Client startups"),
          entry("Without compilers", "CPU time without JIT"),
          entry("Wake-ups", "Wakeups"),
          entry("Load generator", "Load generator CPU time"),
          entry("Idle CPU time at first", "Idle CPU time, early"),
          entry("Idle CPU time at last", "Idle CPU time, late"),
          entry("Idle compilers at first", "Idle JIT CPU time, early"),
          entry("Idle compilers at last", "Idle JIT CPU time, late"),
          entry("Idle wake-ups at first", "Idle wakeups, early"),
          entry("Idle wake-ups at last", "Idle wakeups, late"),
          entry("Idle memory at first", "Idle anonymous RSS, early"),
          entry("Idle memory at last", "Idle anonymous RSS, late"),
          entry("Change to DNS", "DNS propagation"),
          entry("Change to stream", "Watch stream propagation"),
          entry("Heap for an instance", "Heap per instance"),
          entry("Puts with catalogue", "Puts with catalog"),
          entry("Puts without catalogue", "Puts without catalog"),
          entry("Puts with it, in %", "Relative put throughput (%)"),
          entry("Change to the last blocking query", "Delay to last blocking query"),
          entry("Last lock free", "Time to release all locks"),
          entry("CPU time of a write", "CPU time per write"),
          entry("First registrations", "Registrations after startup"),
          entry("Heartbeats answered with 404", "Heartbeats rejected with 404"),
          entry("Missing in the end", "Missing instances"),
          entry("Without writes", "Write downtime"),
          entry("Old leader", "Throughput before failover"),
          entry("New leader", "Throughput after failover"),
          entry("Back after a crash", "Recovery time after writes"),
          entry("The same at rest", "Recovery time when idle"),
          entry("Refused calls", "Rejected requests"),
          entry("Quotas written", "Data written, in quotas"),
          entry("History", "History retained"),
          entry(", level", ", growth"),
          entry(": dropping a MiB", ": compaction time per MiB"),
          entry(": from a kill to ready", ": crash recovery time"),
          entry("Slowest put in a defragmentation", "Slowest put during defragmentation"));

  private Labels() {}

  static String of(String title) {
    String byParts =
        PARTS
            .splitAsStream(title)
            .map(part -> LABELS.getOrDefault(part, part))
            .collect(Collectors.joining());
    return LABELS.getOrDefault(title, byParts);
  }
}
