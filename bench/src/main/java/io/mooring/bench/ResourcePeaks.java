package io.mooring.bench;

import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LiveHeap;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/** Each member's peak resource use in the three thirds of a run, to show whether it is growing. */
final class ResourcePeaks {

  private record Resource(String title, Unit unit) {}

  private final RegistryPreset preset;
  private final String target;
  private final LocalServers servers;
  private final IntFunction<String> memberNames;
  private final Map<Resource, double[]> peaksByThird = new LinkedHashMap<>();

  ResourcePeaks(
      RegistryPreset preset, String target, LocalServers servers, IntFunction<String> memberNames) {
    this.preset = preset;
    this.target = target;
    this.servers = servers;
    this.memberNames = memberNames;
  }

  /**
   * Samples each member's disk, memory and open files.
   *
   * @param points how many timeline points this sample fills; more than one if a backup has delayed
   *     sampling
   */
  void sample(int third, int points) throws IOException {
    List<Long> pids = servers.processes();
    for (int member = 0; member < pids.size(); member++) {
      String name = memberNames.apply(member);
      double memory = 1_024 * ProcessUsage.of(List.of(pids.get(member))).anonymousKib();
      addBytes(name + ": disk", third, servers.diskBytes(member), points);
      addBytes(name + ": memory", third, memory, points);
      add(name + ": open files", Unit.COUNT, third, ProcessUsage.openFiles(pids.get(member)));
    }
  }

  /** Samples each member's live heap, which pauses the member for a full GC. */
  void sampleHeap(int third) {
    List<Long> pids = servers.processes();
    for (int member = 0; member < pids.size(); member++) {
      double bytes = LiveHeap.bytes(pids.get(member), preset.warnings);
      add(memberNames.apply(member) + ": live heap", Unit.BYTES, third, bytes);
    }
  }

  private void addBytes(String title, int third, double bytes, int points) {
    add(title, Unit.BYTES, third, bytes);
    for (int i = 0; i < points; i++) {
      preset.timelines.getOrAdd(Metric.bytes(title, "one member")).add(target, bytes);
    }
  }

  private void add(String title, Unit unit, int third, double value) {
    double[] peaks = peaksByThird.computeIfAbsent(new Resource(title, unit), it -> new double[3]);
    peaks[third] = Math.max(peaks[third], value);
  }

  /** Reports the peaks and their growth. In a short run, some thirds may have no samples. */
  void report() {
    String growth = "last third of the run, as a percentage of the middle third";
    peaksByThird.forEach((resource, peaks) -> {
      if (peaks[2] != 0) {
        preset
            .details
            .getOrAdd(
                new Metric(resource.title + ", last third", "highest value", resource.unit, false))
            .add(target, peaks[2]);
      }
      if (peaks[1] != 0 && peaks[2] != 0) {
        preset
            .metrics
            .getOrAdd(new Metric(resource.title + ", level", growth, Unit.PERCENT, false))
            .add(target, 100 * peaks[2] / peaks[1]);
      }
    });
  }
}
