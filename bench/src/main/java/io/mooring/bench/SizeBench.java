package io.mooring.bench;

import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Need;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.DiskUse;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

/** Measures what the loaded keys take in memory and on the disk. */
@Command(
    name = "size",
    header = "memory and disk for the keys",
    description =
        "Measures the memory of the members, their engine's files and their log, some seconds"
            + " after the last write. Name it before loads that write, since their history counts, "
            + "too.")
final class SizeBench extends Workload {

  static final int SETTLE_MS = 4_000;

  private final Metric resident =
      Metric.bytes("Resident memory", "resident, cached files of the store included");
  private final Metric own =
      Metric.bytes("Memory of its own", "the part that no cached file takes")
          .answering(Need.MEMORY);
  private final Metric disk = Metric.bytes("Disk", "all files, the log included");
  private final Metric perKey = Metric.bytes("Disk for a key", "all files by the number of keys");
  private final Metric engine =
      Metric.bytes("Engine's files", "the store without the log; memory: 3 × the data or more")
          .answering(Need.DISK);
  private final Metric log =
      Metric.bytes("Log", "of Raft, which is cut from time to time").unranked();

  SizeBench(Setup setup) {
    super(setup, Scope.STARTED_SERVERS);
    uses(store, clients, members);
    unusedOptions.add("--distribution");
  }

  @Override
  double expectedSeconds() {
    return SETTLE_MS / 1_000.0;
  }

  @Override
  void measure(List<Subject> subjects) throws IOException {
    progress.step("the stores settle");
    Waits.pause(SETTLE_MS);
    super.measure(subjects);
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    subject.checkAlive();
    if (subject.target instanceof LocalServers servers) {
      String name = servers.name();
      ProcessUsage usage = servers.usage();
      DiskUse files = servers.diskUse(store.totalBytes());
      resident.add(name, usage.residentKib() * 1_024.0);
      own.add(name, usage.privateKib() * 1_024.0);
      disk.add(name, files.totalBytes());
      perKey.add(name, files.totalBytes() / store.data().count());
      engine.add(name, files.engineBytes());
      log.add(name, files.logBytes());
    }
  }

  @Override
  Section report() {
    String description =
        Text.format(
            "%s, and %,d leases, %d s after the last write.%s",
            store.data().describe(),
            store.leases(clients.count()),
            SETTLE_MS / 1_000,
            members.count() > 1 ? " The figures are those of all members together." : "");
    return section(description, List.of(resident, own, disk, perKey, engine, log));
  }
}
