package io.mooring.bench;

import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LiveHeap;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What one member takes of its machine in the three thirds of a run, to tell whether it is level.
 */
final class Footprints {

  private final String target;
  private final int member;
  private final Footprint disk;
  private final Footprint memory;
  private final Footprint heap;
  private final Footprint files;

  private final class Footprint {
    final Metric timeline;
    final Metric last;
    final Metric growth;
    private final double[] peakByThird = new double[3];

    Footprint(String title, Unit unit) {
      timeline = new Metric(title, "one member", unit, false);
      last = new Metric(title + ", last third", "highest value", unit, false);
      growth =
          new Metric(
              title + ", level",
              "last third of the run, as a percentage of the middle third",
              Unit.PERCENT,
              false);
    }

    void add(int third, double value, int points) {
      for (int i = 0; i < points; i++) {
        timeline.add(target, value);
      }
      peakByThird[third] = Math.max(peakByThird[third], value);
    }

    void end() {
      // A short run has no sample in some thirds.
      if (peakByThird[2] != 0) {
        last.add(target, peakByThird[2]);
      }
      if (peakByThird[1] != 0 && peakByThird[2] != 0) {
        growth.add(target, 100 * peakByThird[2] / peakByThird[1]);
      }
    }
  }

  Footprints(String target, int member, String name) {
    this.target = target;
    this.member = member;
    disk = new Footprint(name + ": disk", Unit.BYTES);
    memory = new Footprint(name + ": memory", Unit.BYTES);
    heap = new Footprint(name + ": live heap", Unit.BYTES);
    files = new Footprint(name + ": open files", Unit.COUNT);
  }

  /** One measurement stands for all points of the curves that a backup has delayed. */
  void sample(LocalServers servers, int third, int points) throws IOException {
    long pid = servers.processes().get(member);
    disk.add(third, servers.diskBytes(member), points);
    memory.add(third, 1_024 * ProcessUsage.of(List.of(pid)).privateKib(), points);
    files.add(third, ProcessUsage.openFiles(pid), points);
  }

  /** Pauses the member for a full collection. */
  void sampleHeap(LocalServers servers, int third, Set<String> warnings) {
    heap.add(third, LiveHeap.bytes(servers.processes().get(member), warnings), 1);
  }

  void end() {
    all().forEach(Footprint::end);
  }

  Stream<Metric> growths() {
    return all().map(footprint -> footprint.growth);
  }

  Stream<Metric> lastValues() {
    return all().map(footprint -> footprint.last);
  }

  Stream<Metric> timelines() {
    return Stream.of(disk.timeline, memory.timeline);
  }

  private Stream<Footprint> all() {
    return Stream.of(disk, memory, heap, files);
  }
}
