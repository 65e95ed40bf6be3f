package io.mooring.bench;

import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.DiskUsage;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Measures the memory and disk usage of the loaded keys. */
@Command(
    name = "size",
    header = "Memory and disk usage",
    description =
        "Measures the members' memory, database files and Raft log a few seconds after the last"
            + " write. List it before any workload that writes, or that workload's history is"
            + " counted too.")
final class SizeBench extends Workload {

  static final int SETTLE_MS = 4_000;

  private final Metric resident =
      metrics.bytes("Resident memory", "including cached pages of the database files");

  // Titles are stable identifiers in the JSON report. Labels maps this one to "Anonymous RSS".
  private final Metric anonymousRss =
      metrics
          .bytes("Memory of its own", "resident memory, excluding file-backed pages")
          .forCriterion(Criterion.MEMORY);
  private final Metric disk = metrics.bytes("Disk", "all files, including the Raft log");
  private final Metric perKey =
      metrics.bytes("Disk for a key", "all files, divided by the number of keys");
  private final Metric engine =
      metrics
          .bytes(
              "Engine's files",
              "excluding the Raft log; at least 3× the data for the memory engine")
          .forCriterion(Criterion.DISK);
  private final Metric log = metrics.bytes("Log", "truncated periodically").unranked();

  SizeBench(WorkloadContext context) {
    super(context, Scope.STARTED_SERVERS);
    uses(store, clients, members);
    supportsQuick = true;
    schedule = Runner.Schedule.ONE_TURN;
    unusedOptions.add("--distribution");
  }

  @Override
  double expectedSeconds() {
    return SETTLE_MS / 1_000.0;
  }

  @Override
  void beforeTurns() throws IOException {
    progress.startStep("waiting for background writes to finish");
    Waits.pause(SETTLE_MS);
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.target.checkAlive();
    if (turn.target.isLocal()) {
      LocalServers servers = turn.target.servers();
      ProcessUsage usage = servers.usage();
      DiskUsage files = servers.diskUsage(store.totalBytes());
      turn.record(resident, usage.residentKib() * 1_024.0);
      turn.record(anonymousRss, usage.anonymousKib() * 1_024.0);
      turn.record(disk, files.totalBytes());
      turn.record(perKey, files.totalBytes() / store.data().count());
      turn.record(engine, files.engineBytes());
      turn.record(log, files.logBytes());
    }
  }

  @Override
  String describe() {
    return Text.format(
        "%s and %,d leases, measured %d s after the last write.%s",
        store.data().describe(),
        store.leases(clients.count()),
        SETTLE_MS / 1_000,
        members.count() > 1 ? " Figures are totals for all members." : "");
  }
}
