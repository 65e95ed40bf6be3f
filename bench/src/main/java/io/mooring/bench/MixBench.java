package io.mooring.bench;

import io.mooring.bench.load.KeyWatchers;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.DiskUsage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures a mix of requests. */
@Command(
    description =
        """
        put            Write a key; compare-and-put writes only if the key exists
        get            Read a key (linearizable); get-serializable reads from one member only
        range-N        Read N adjacent keys; range-N-paged in pages of 500, range-N-streamed as a
                       stream, range-N-counted with the total key count
        txn            Increment a contended counter: read, compare and write until it succeeds
        delete         Put a new key and delete it
        lease          Grant a lease and revoke it
        renew          Renew a lease on a long-lived stream; renew-each opens one per renewal\
        """)
final class MixBench extends TwoPhaseWorkload {

  /** The default workload: the steady-state requests of a service registry's clients. */
  static final String REGISTRY_MIX = "renew=40,range-10=35,get=15,put=10";

  /** Number of watchers in the default workload. They divide the keys evenly among them. */
  private static final int WATCHERS = 1_000;

  private static final double MAX_UNSENT_FRACTION = 0.01;

  /** With fewer samples, the 99.9th percentile is merely the slowest request. */
  private static final int MIN_SAMPLES = 1_000;

  @Option(
      names = "--rate",
      description =
          "Request rate of your clients, per second. Latency is measured at this rate, and the"
              + " report recommends the cheapest engine that sustains twice as much [half the"
              + " slowest target's throughput, with no recommendation by rate]")
  private int rate;

  private final String operations;

  /** Requests per second at which a running member served this mix; 0 if unknown. */
  double observedRate;

  private final Metric median = latency(metrics, "Median latency");
  private final Metric p99 = latency(metrics, "99th percentile").forCriterion(Criterion.LATENCY);
  private final Metric p999 = latency(metrics, "99.9th percentile");
  private final Metric engineFiles =
      Metric.bytes(
              "Engine's files",
              "after loading, excluding the Raft log; at least 3× the data for the memory engine")
          .forCriterion(Criterion.DISK);

  /**
   * Creates the workload.
   *
   * @param operations the mix, in the syntax of {@link Mix#parse}
   */
  MixBench(String operations, WorkloadContext context) {
    super(context, Metric.rate("Throughput", ""), "request");
    uses(clients);
    latencies = new Latencies("Requests at the fixed rate");
    this.operations = operations;
  }

  private static Metric latency(MetricTable table, String title) {
    return table.time(title, "at the same request rate for all targets");
  }

  @Override
  String name() {
    return operations.equals(REGISTRY_MIX) ? "Calls of a service registry" : operations;
  }

  @Override
  List<String> series() {
    return List.of("round");
  }

  @Override
  void validateOptions() {
    super.validateOptions();
    var _ = mix();
  }

  private Mix mix() {
    return Mix.parse(operations, context.keySpace());
  }

  /** Runs the mix until the target reaches its full throughput, and records the warm-up curve. */
  @Override
  void warmUp(Turn turn) throws IOException {
    turn.target.followLeader();
    try (KeyWatchers _ = turn.target.watch(watchers(), 0)) {
      warmUp.run(
          turn.target,
          listener -> {
            Recorder phase = turn.target.run(mix(), 0, warmUp.maxSeconds(), listener);
            turn.target.takeCompactionWarnings(); // discard warnings from the warm-up
            turn.check(phase);
          });
    }
  }

  private int watchers() {
    return context.isRegistry() ? Math.min(WATCHERS, store.data().count()) : 0;
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.target.followLeader();
    try (KeyWatchers _ = turn.target.watch(watchers(), 0)) {
      measureFixedRatePhase(turn);
      measureThroughput(turn, mix().writes(), () -> run(turn, 0, seconds).succeededCalls());
    }
    if (turn.target.followLeader()) {
      warnings.add(
          turn.name + " changed leader under load, so some requests went to the wrong member.");
    }
    @Nullable DiskUsage files = turn.target.diskUsageAfterLoad;
    if (files != null && engineFiles.values(turn.name).isEmpty()) {
      turn.record(engineFiles, files.engineBytes());
    }
  }

  private double fixedRate() {
    return rate > 0 ? rate : warmUp.commonRate(1);
  }

  private void measureFixedRatePhase(Turn turn) throws IOException {
    // Halve the default one-second phase if that gives enough samples, leaving time for more
    // rounds.
    double phaseSeconds = seconds == 1 && fixedRate() / 2 >= MIN_SAMPLES ? 0.5 : seconds;
    Recorder recorder = run(turn, fixedRate(), phaseSeconds);
    Histogram samples = recorder.allLatencies();
    turn.record(median, samples.getValueAtPercentile(50));
    turn.record(p99, samples.getValueAtPercentile(99));
    turn.record(p999, samples.getValueAtPercentile(99.9));
    turn.recordLatencies(samples);
    addDetails(turn, recorder);
    double planned = fixedRate() * phaseSeconds;
    if (!turn.series.equals(Turn.WARM_UP)
        && recorder.unsentCalls() > MAX_UNSENT_FRACTION * planned) {
      warnings.add(
          "In at least one round, %s could not keep up with %s."
              .formatted(turn.name, Unit.PER_SECOND.format(fixedRate())));
    }
    if (planned < MIN_SAMPLES) {
      warnings.add(
          "A round has only %s samples, too few for high percentiles. Increase --seconds or --rate."
              .formatted(Unit.COUNT.format(planned)));
    }
  }

  private Recorder run(Turn turn, double perSecond, double phaseSeconds) throws IOException {
    return turn.check(turn.target.run(mix(), perSecond, phaseSeconds, new Timeline(progress)));
  }

  private void addDetails(Turn turn, Recorder recorder) {
    List<String> names = mix().names();
    for (int i = 0; i < names.size(); i++) {
      Histogram samples = recorder.latencies(i);
      if (samples.getTotalCount() > 0) {
        String operation = names.get(i);
        turn.record(latency(details, operation + ", median"), samples.getValueAtPercentile(50));
        turn.record(
            latency(details, operation + ", 99th percentile"), samples.getValueAtPercentile(99));
      }
    }
  }

  @Override
  String describe() {
    Mix mix = mix();
    String registry =
        Text.format(
            ", attached to %,d leases, with %,d watchers", context.keySpace().leases(), watchers());
    return ("%s. The store holds %s. Throughput is measured with %s, each with one request in"
            + " flight, and latency at %s for all targets.%s")
        .formatted(
            mix.describe(),
            store.data().describe() + (context.isRegistry() ? registry : ""),
            clients.describe(),
            Unit.PER_SECOND.format(fixedRate()),
            cluster.describe());
  }

  @Override
  List<Metric> mainMetrics() {
    throughput.withRequiredRate(rate > 0 ? rate : observedRate);
    List<Metric> all = new ArrayList<>(super.mainMetrics());
    all.add(engineFiles);
    return all;
  }
}
