package io.mooring.bench;

import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.DiskUse;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Measures what the loaded keys take in memory and on the disk. */
final class SizeBench implements Workload {

  static final int SETTLE_MS = 4_000;

  private final BenchOptions options;
  private final Progress progress;

  SizeBench(BenchOptions options, Progress progress) {
    this.options = options;
    this.progress = progress;
  }

  @Override
  public void warmUp(Subject subject) {
    // The keys are there already.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    progress.step("the stores settle");
    Subject.pause(SETTLE_MS);
    Metric resident =
        new Metric(
            "Resident memory", "resident, cached files of the store included", Unit.BYTES, false);
    Metric own =
        new Metric("Memory of its own", "the part that no cached file takes", Unit.BYTES, false);
    Metric disk = new Metric("Disk", "all files, the log included", Unit.BYTES, false);
    Metric engine = new Metric("Engine's files", "the store without the log", Unit.BYTES, false);
    Metric log = new Metric("Log", "Raft's, which is cut from time to time", Unit.BYTES, false);
    Metric perKey =
        new Metric("Disk for a key", "all files by the number of keys", Unit.BYTES, false);
    for (Subject subject : subjects) {
      if (subject.failure() == null && subject.target instanceof LocalServers servers) {
        String name = servers.name();
        ProcessUsage usage = ProcessUsage.of(servers.processes());
        resident.add(name, usage.residentKib() * 1_024.0);
        own.add(name, usage.privateKib() * 1_024.0);
        DiskUse files = servers.diskUse();
        engine.add(name, (double) files.engineBytes());
        log.add(name, (double) files.logBytes());
        disk.add(name, (double) files.totalBytes());
        perKey.add(name, (double) files.totalBytes() / options.keys());
      }
    }
    return new Section(
        "size",
        "%,d keys of 16 bytes with values of %,d bytes, %d s after the last write."
            .formatted(options.keys(), options.valueBytes(), SETTLE_MS / 1_000),
        List.of(resident, own, disk, perKey, engine, log),
        List.of(),
        Map.of(),
        0,
        List.of());
  }
}
