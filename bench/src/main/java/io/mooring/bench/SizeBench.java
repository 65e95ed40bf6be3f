package io.mooring.bench;

import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.MemberOptions;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Aspect;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.DiskUse;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Measures what the loaded keys take in memory and on the disk. */
@Command(
    name = "size",
    header = "memory and disk for the keys",
    description =
        "Measures the memory of the members, their engine's files and their log, some seconds"
            + " after the last write. Name it before loads that write, since their history counts, "
            + "too.")
final class SizeBench implements Workload {

  static final int SETTLE_MS = 4_000;

  @Mixin private final StoreOptions store;
  @Mixin private final ClientOptions clients;
  @Mixin private final MemberOptions members;

  private final Progress progress;
  private final Metric resident =
      new Metric(
          "Resident memory", "resident, cached files of the store included", Unit.BYTES, false);
  private final Metric own =
      new Metric("Memory of its own", "the part that no cached file takes", Unit.BYTES, false)
          .weighedAs(Aspect.MEMORY);
  private final Metric disk = new Metric("Disk", "all files, the log included", Unit.BYTES, false);
  private final Metric perKey =
      new Metric("Disk for a key", "all files by the number of keys", Unit.BYTES, false);
  private final Metric engine =
      new Metric("Engine's files", "the store without the log", Unit.BYTES, false)
          .weighedAs(Aspect.DISK);
  private final Metric log =
      new Metric("Log", "of Raft, which is cut from time to time", Unit.BYTES, false).unranked();

  SizeBench(Setup setup) {
    store = setup.store();
    clients = setup.clients();
    members = setup.cluster().members();
    progress = setup.progress();
  }

  @Override
  public Scope scope() {
    return Scope.STARTED_SERVERS;
  }

  @Override
  public Set<String> unusedOptions() {
    return Set.of("--distribution");
  }

  @Override
  public double expectedSeconds() {
    return SETTLE_MS / 1_000.0;
  }

  @Override
  public int progressSteps() {
    return 1;
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    progress.step("the stores settle");
    Subject.pause(SETTLE_MS);
    Turns.once(subjects, this::measure);
  }

  private void measure(Subject subject) throws IOException {
    subject.checkAlive();
    if (subject.target instanceof LocalServers servers) {
      String name = servers.name();
      ProcessUsage usage = ProcessUsage.of(servers.processes());
      DiskUse files = servers.diskUse();
      resident.add(name, usage.residentKib() * 1_024.0);
      own.add(name, usage.privateKib() * 1_024.0);
      disk.add(name, files.totalBytes());
      perKey.add(name, files.totalBytes() / store.data().count());
      engine.add(name, files.engineBytes());
      log.add(name, files.logBytes());
    }
  }

  @Override
  public Section report() {
    String description =
        String.format(
            Locale.ROOT,
            "%s, and %,d leases, %d s after the last write.%s",
            store.data().describe(),
            store.leases(clients.count()),
            SETTLE_MS / 1_000,
            members.count() > 1 ? " The figures are those of all members together." : "");
    return Section.of(name(), description, List.of(resident, own, disk, perKey, engine, log));
  }
}
