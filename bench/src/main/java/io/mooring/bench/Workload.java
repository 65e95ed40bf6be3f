package io.mooring.bench;

import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.MemberOptions;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.options.TopologyOptions;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.report.ReliabilityIssue;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.ProductionSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/**
 * One workload on the command line, which produces one section of the report. A subclass declares
 * its options and metrics, and describes the load of one {@link Turn}. The {@link Runner} schedules
 * the turns, and {@link #report} assembles the section.
 *
 * <p>Its name, help and options are declared with picocli annotations. The options are its own
 * annotated fields plus the groups that it {@link #uses}, and they are set after the constructor
 * has run. All methods run on the main thread.
 */
abstract class Workload {

  /** The kinds of target that a workload can measure. */
  enum Scope {
    /** Any server, including an external one. */
    ANY_SERVER,
    /** Needs the server's processes or files, and skips external servers. */
    STARTED_SERVERS,
    /** Kills servers or destroys their data, so the run must not include an external server. */
    DISPOSABLE_SERVERS,
    /** Starts Mooring members with its own flags, for each engine. */
    OWN_MEMBERS,
    /** Starts Mooring members with its own flags, for the first engine only. */
    OWN_MEMBERS_OF_ONE_ENGINE;

    boolean startsOwnMembers() {
      return this == OWN_MEMBERS || this == OWN_MEMBERS_OF_ONE_ENGINE;
    }
  }

  final WorkloadContext context;
  final ProgressDisplay progress;
  final ResourceMeter resourceMeter;

  // The results. Metrics appear in the report in the order in which they are declared.
  final MetricTable metrics = new MetricTable();
  final MetricTable details = new MetricTable();
  final MetricTable timelines = new MetricTable();
  final Set<String> warnings = new LinkedHashSet<>();
  Latencies latencies = new Latencies("");

  /** The names of each round's targets, in the order of their turns. */
  final List<List<String>> order = new ArrayList<>();

  /** Interval between the points of the timelines. */
  int stepSeconds;

  // Option groups. The last two belong to this workload; the others are shared through the
  // WorkloadContext.
  final StoreOptions store;
  final ClientOptions clients;
  final TopologyOptions cluster;
  final MemberOptions members;
  final CompactionOptions compaction;
  final Rounds rounds;
  final TargetWarmUp warmUp;

  /**
   * Servers that {@link #measure} started in addition to the targets, for listing in the report.
   */
  final List<Report.TargetInfo> additionalTargets = new ArrayList<>();

  /** Declared options that do not affect this workload's results. */
  final Set<String> unusedOptions = new HashSet<>();

  Runner.Schedule schedule = Runner.Schedule.ROUNDS;

  /** How many turns each target gets in a round. */
  int turnsPerRound = 1;

  /** The default cluster size. */
  int defaultMembers = 1;

  /** Whether the workload loads its own keys, so that targets need not be filled first. */
  boolean loadsKeys;

  /**
   * Whether the workload supports {@code --production}: its clients use TLS, and log in again after
   * a member restarts.
   */
  boolean supportsProduction;

  /** Whether the options that {@code --quick} sets are enough to make the workload short. */
  boolean supportsQuick;

  final Scope scope;
  private final List<Object> usedGroups = new ArrayList<>();

  Workload(WorkloadContext context, Scope scope) {
    this(context, scope, "request");
  }

  /**
   * Creates the workload.
   *
   * @param unit what the {@link #resourceMeter} counts
   */
  Workload(WorkloadContext context, Scope scope, String unit) {
    this.context = context;
    this.scope = scope;
    supportsProduction = !scope.startsOwnMembers();
    progress = context.progress();
    resourceMeter = new ResourceMeter(unit, context.run());
    store = context.store();
    clients = context.clients();
    cluster = context.cluster();
    members = cluster.members();
    compaction = context.compaction();
    rounds = new Rounds(progress);
    warmUp = new TargetWarmUp(progress);
  }

  /**
   * Declares the option groups that this workload accepts. List exactly those it needs, because
   * {@link Plan} reports all other options as unused.
   */
  final void uses(Object... optionGroups) {
    usedGroups.addAll(List.of(optionGroups));
  }

  /** Returns the objects whose fields hold this workload's options. */
  final List<Object> optionHolders() {
    return Stream.concat(usedGroups.stream(), Stream.of(this)).toList();
  }

  /** Returns the workload's name on the command line. */
  String name() {
    return getClass().getAnnotation(Command.class).name();
  }

  /**
   * Validates the combination of options, before anything is started.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  void validateOptions() {}

  /** Estimates the duration for one target; NaN if that depends on the target's speed. */
  double expectedSeconds() {
    return Double.NaN;
  }

  /** Prepares one target. For the first workload, this runs right after the target starts. */
  void warmUp(Turn turn) throws IOException {}

  /** Runs once, after all targets have warmed up. */
  void beforeTurns() throws IOException {}

  /**
   * Names the series of rounds in progress messages. All rounds of one series run before the next
   * series starts.
   */
  List<String> series() {
    return List.of(name());
  }

  /** Puts load on one target, and records the results. */
  abstract void measure(Turn turn) throws IOException;

  /**
   * Restores the members and keys that this workload removed from a target. Called only if another
   * workload follows.
   */
  void restore(ConnectedTarget connectedTarget) throws IOException {
    if (connectedTarget.target instanceof LocalServers servers && servers.processes().isEmpty()) {
      connectedTarget.startEmpty();
    }
    if (!connectedTarget.filled) {
      connectedTarget.fill();
    }
  }

  /** Describes the workload for the report. */
  abstract String describe();

  /** Returns the metrics that the report shows as bars, including derived ones. */
  List<Metric> mainMetrics() {
    return metrics.list();
  }

  /** Returns the metrics that the report shows in a table. */
  List<Metric> detailMetrics() {
    return details.list();
  }

  Section.Curves curves() {
    return new Section.Curves(Map.of(), timelines.list(), 1_000L * stepSeconds);
  }

  /** Returns the warnings so far that can make the verdict unreliable. */
  Map<ReliabilityIssue, String> reliabilityWarnings() {
    return Map.of();
  }

  /**
   * Returns the results so far. It is also called at each progress step, so that an interrupted run
   * keeps its results.
   */
  final Section report() {
    String settings =
        (usedGroups.contains(compaction) ? compaction.describe() : "")
            + (context.run().isProduction() ? ProductionSettings.DESCRIPTION : "");
    if (context.run().peerDelayNs() > 0) {
      settings +=
          " Traffic between members is delayed by %s in each direction."
              .formatted(Unit.MICROSECONDS.format(context.run().peerDelayNs() / 1e3));
    }
    return Section.of(name(), describe() + settings, mainMetrics())
        .withDetails(detailMetrics())
        .withLatencies(latencies)
        .withCurves(curves())
        .withOrder(List.copyOf(order))
        .withWarnings(reliabilityWarnings().values())
        .withWarnings(warnings)
        .withWarnings(warmUp.warnings())
        .withWarnings(resourceMeter.interferenceWarnings())
        .withWarnings(resourceMeter.warnings());
  }
}
