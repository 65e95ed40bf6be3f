package io.mooring.bench;

import io.mooring.bench.load.KeyWatchers;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.report.Section;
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

  private final Metric median = latency("Median latency");
  private final Metric p99 = latency("99th percentile").forCriterion(Criterion.LATENCY);
  private final Metric p999 = latency("99.9th percentile");
  private final Metric engineFiles =
      Metric.bytes(
              "Engine's files",
              "after loading, excluding the Raft log; at least 3× the data for the memory engine")
          .forCriterion(Criterion.DISK);
  private final MetricTable details = new MetricTable();
  private final Latencies latencies = new Latencies("Requests at the fixed rate");

  /**
   * Creates the workload.
   *
   * @param operations the mix, in the syntax of {@link Mix#parse}
   */
  MixBench(String operations, WorkloadContext context) {
    super(context, Metric.rate("Throughput", ""), "request");
    uses(clients);
    roundName = "round";
    this.operations = operations;
  }

  private static Metric latency(String title) {
    return Metric.time(title, "at the same request rate for all targets");
  }

  @Override
  String name() {
    return operations.equals(REGISTRY_MIX) ? "Calls of a service registry" : operations;
  }

  @Override
  void validateOptions() {
    super.validateOptions();
    var unused = mix();
  }

  private Mix mix() {
    return Mix.parse(operations, context.keySpace());
  }

  /** Runs the mix until the target reaches its full throughput, and records the warm-up curve. */
  @Override
  void warmUp(ConnectedTarget connectedTarget) throws IOException {
    connectedTarget.followLeader();
    try (KeyWatchers unused = watch(connectedTarget)) {
      warmUp.run(
          connectedTarget.target,
          listener -> {
            Recorder phase = connectedTarget.run(mix(), 0, warmUp.maxSeconds(), listener);
            connectedTarget.takeCompactionWarnings(); // discard warnings from the warm-up
            warnings.addAll(connectedTarget.failureWarnings(phase));
          });
    }
  }

  private int watchers() {
    return context.isRegistry() ? Math.min(WATCHERS, store.data().count()) : 0;
  }

  private KeyWatchers watch(ConnectedTarget connectedTarget) throws IOException {
    return new KeyWatchers(
        connectedTarget.connector,
        connectedTarget.recipients(),
        connectedTarget.keySpace,
        watchers(),
        0);
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    String target = connectedTarget.name();
    connectedTarget.followLeader();
    try (KeyWatchers unused = watch(connectedTarget)) {
      measureFixedRatePhase(connectedTarget);
      connectedTarget.compactAll();
      ResourceMeter.FullLoad full = () -> run(connectedTarget, 0, seconds).succeededCalls();
      throughput.add(
          target,
          resourceMeter.measureThroughput(
              connectedTarget, allTargets, seconds, mix().writes(), full));
    }
    if (connectedTarget.followLeader()) {
      warnings.add(
          target + " changed leader under load, so some requests went to the wrong member.");
    }
    @Nullable DiskUsage files = connectedTarget.diskUsageAfterLoad;
    if (files != null && engineFiles.values(target).isEmpty()) {
      engineFiles.add(target, files.engineBytes());
    }
  }

  private double fixedRate() {
    return rate > 0 ? rate : warmUp.commonRate(1);
  }

  private void measureFixedRatePhase(ConnectedTarget connectedTarget) throws IOException {
    String target = connectedTarget.name();
    // Halve the default one-second phase if that gives enough samples, leaving time for more
    // rounds.
    double phaseSeconds = seconds == 1 && fixedRate() / 2 >= MIN_SAMPLES ? 0.5 : seconds;
    Recorder recorder = run(connectedTarget, fixedRate(), phaseSeconds);
    Histogram samples = recorder.allLatencies();
    median.add(target, (double) samples.getValueAtPercentile(50));
    p99.add(target, (double) samples.getValueAtPercentile(99));
    p999.add(target, (double) samples.getValueAtPercentile(99.9));
    latencies.add(target, samples);
    addDetails(target, recorder);
    double planned = fixedRate() * phaseSeconds;
    if (recording && recorder.unsentCalls() > MAX_UNSENT_FRACTION * planned) {
      warnings.add(
          "In at least one round, %s could not keep up with %s."
              .formatted(target, Unit.PER_SECOND.format(fixedRate())));
    }
    if (planned < MIN_SAMPLES) {
      warnings.add(
          "A round has only %s samples, too few for high percentiles. Increase --seconds or --rate."
              .formatted(Unit.COUNT.format(planned)));
    }
  }

  private Recorder run(ConnectedTarget connectedTarget, double perSecond, double phaseSeconds)
      throws IOException {
    Recorder recorder = connectedTarget.run(mix(), perSecond, phaseSeconds, new Timeline(progress));
    warnings.addAll(connectedTarget.failureWarnings(recorder));
    return recorder;
  }

  private void addDetails(String target, Recorder recorder) {
    List<String> names = mix().names();
    for (int i = 0; i < names.size(); i++) {
      Histogram samples = recorder.latencies(i);
      if (samples.getTotalCount() > 0) {
        String operation = names.get(i);
        detail(operation + ", median").add(target, (double) samples.getValueAtPercentile(50));
        detail(operation + ", 99th percentile")
            .add(target, (double) samples.getValueAtPercentile(99));
      }
    }
  }

  private Metric detail(String title) {
    return details.getOrAdd(latency(title));
  }

  @Override
  Section report() {
    Mix mix = mix();
    String registry =
        Text.format(
            ", attached to %,d leases, with %,d watchers", context.keySpace().leases(), watchers());
    String description =
        ("%s. The store holds %s. Throughput is measured with %s, each with one request in flight,"
                + " and latency at %s for all targets.%s")
            .formatted(
                mix.describe(),
                store.data().describe() + (context.isRegistry() ? registry : ""),
                clients.describe(),
                Unit.PER_SECOND.format(fixedRate()),
                cluster.describe());
    throughput.withRequiredRate(rate > 0 ? rate : observedRate);
    List<Metric> metrics = new ArrayList<>(List.of(throughput, median, p99, p999));
    metrics.addAll(resourceMeter.metrics());
    metrics.add(engineFiles);
    return section(description, metrics)
        .withDetails(details.list())
        .withLatencies(latencies)
        .withCurves(warmUp.curves())
        .withWarnings(resourceMeter.warnings());
  }
}
