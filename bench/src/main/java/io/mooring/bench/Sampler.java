package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;

import io.mooring.bench.load.OpenLoopTraffic.Request;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.UsageMeter;
import io.mooring.bench.target.UsageMeter.Reading;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Divides a running {@link RegistryScenario} into consecutive steps, and measures each of them. */
final class Sampler {

  /** The measurements of one step. Latencies are those of the responses that arrived in it. */
  record Step(
      Reading members,
      Reading generator,
      long renewals,
      Map<Request, Histogram> requests,
      Histogram events) {}

  /** Consecutive steps. CPU use is in percent of one core, and latency in microseconds. */
  record Period(List<Step> steps) {

    Period slice(int from, int to) {
      return new Period(steps.subList(from, to));
    }

    double seconds() {
      return steps.stream().mapToDouble(step -> step.members.seconds()).sum();
    }

    double rate(ToDoubleFunction<Step> count) {
      return steps.stream().mapToDouble(count).sum() / seconds();
    }

    double cpu() {
      return rate(step -> step.members.totalCpuMs()) / 10;
    }

    double memberCpu(int member) {
      return rate(step -> step.members.cpuMs().get(member)) / 10;
    }

    double compilerCpu() {
      return rate(step -> step.members.compilerMs().stream().mapToDouble(ms -> ms).sum()) / 10;
    }

    /** Returns the CPU use of the processes from {@code from} up to {@code to}, exclusive. */
    double cpuWithoutJit(int from, int to) {
      return IntStream.range(from, to)
          .mapToDouble(i -> memberCpu(i) - rate(step -> step.members.compilerMs().get(i)) / 10)
          .sum();
    }

    double generatorCpu() {
      return rate(step -> step.generator.totalCpuMs()) / 10;
    }

    double wakeUps() {
      return rate(step -> step.members.wakeUps());
    }

    double responses() {
      return rate(
          step -> step.requests.values().stream().mapToLong(Histogram::getTotalCount).sum());
    }

    /** Returns the anonymous RSS of all members at the end, in bytes. */
    double memory() {
      return steps.getLast().members.anonymousKib() * 1_024;
    }

    double latency(Request request, int percentile) {
      return percentile(step -> Objects.requireNonNull(step.requests.get(request)), percentile);
    }

    double slowestResponse() {
      return steps.stream()
          .flatMap(step -> step.requests.values().stream())
          .mapToLong(Histogram::getMaxValue)
          .filter(micros -> micros > 0)
          .max()
          .orElse((long) (seconds() * 1e6));
    }

    double watchDelay(int percentile) {
      return percentile(Step::events, percentile);
    }

    private double percentile(Function<Step, Histogram> samples, int percentile) {
      Histogram sum = samples.apply(steps.get(0)).copy();
      steps.stream().skip(1).map(samples).forEach(sum::add);
      // A period without any response must not look like the fastest.
      return sum.getTotalCount() == 0 ? seconds() * 1e6 : sum.getValueAtPercentile(percentile);
    }
  }

  private final RegistryScenario scenario;
  private final ProgressDisplay progress;
  private final List<Long> self = List.of(ProcessHandle.current().pid());
  private final UsageMeter generator = new UsageMeter(self);
  private final UsageMeter members;
  private long renewed;
  private long endNs;

  /** Starts timing the first step. */
  Sampler(RegistryScenario scenario, ProgressDisplay progress) {
    this.scenario = scenario;
    this.progress = progress;
    members = new UsageMeter(scenario.cluster.target.processes());
    renewed = scenario.clients.renewalCount();
    endNs = System.nanoTime();
  }

  /** Measures {@code count} steps of equal length, and records the CPU use of other processes. */
  Period run(int count, int stepSeconds, ResourceMeter resourceMeter) throws IOException {
    List<Step> steps = new ArrayList<>();
    resourceMeter.runAndMeasureInterference(
        scenario.cluster,
        List.of(scenario.cluster),
        () -> {
          while (steps.size() < count) {
            steps.addAll(next(stepSeconds).steps);
          }
          return count;
        });
    return new Period(steps);
  }

  /** Measures one step, which ends {@code seconds} after the end of the previous one. */
  Period next(double seconds) throws IOException {
    endNs += (long) (seconds * 1e9);
    Waits.pause((endNs - System.nanoTime()) / 1_000_000);
    List<Long> pids = scenario.cluster.target.processes();
    scenario.cluster.checkAlive();
    long renewals = scenario.clients.renewalCount() - renewed;
    renewed += renewals;
    Map<Request, Histogram> requests = await(scenario.traffic.takeLatencies());
    Histogram events = await(scenario.clients.takeLatencies());
    Step step = new Step(members.read(pids), generator.read(self), renewals, requests, events);
    Period period = new Period(List.of(step));
    double percent = period.cpu();
    progress.showStatus(Double.isNaN(percent) ? "" : Unit.PERCENT.format(percent) + " of a core");
    return period;
  }
}
