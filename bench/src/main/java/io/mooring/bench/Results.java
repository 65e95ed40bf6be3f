package io.mooring.bench;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.bench.Plan.Step;
import io.mooring.bench.load.Dataset;
import io.mooring.bench.options.EngineChoice;
import io.mooring.bench.report.Growth;
import io.mooring.bench.report.Recommendation.Candidate;
import io.mooring.bench.report.ReliabilityIssue;
import io.mooring.bench.report.ReliabilityIssues;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.report.Verdict;
import io.mooring.bench.target.HostInfo;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects a run's results, and can build a report from them at any time. Confined to the main
 * thread.
 */
final class Results {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * Minimum data size for comparing disk usage. An idle engine leaves small writes unflushed, and
   * merging its write backlog leaves unused space in its files. With less data than one backlog,
   * these effects dominate the comparison.
   */
  private static final long MIN_COMPARABLE_BYTES = EngineConfig.DEFAULT_MAX_BACKLOG_BYTES;

  /** One workload in one step of the plan. */
  private record Measurement(Step step, Workload workload) {}

  private final Plan plan;
  private final String commandLine;
  private final String commit;
  private final HostInfo machine;

  /** The first step's data set. That is enough, because all steps share the same backup, if any. */
  private final Dataset data;

  private final List<Candidate> engines = new ArrayList<>();
  private final Map<String, Report.TargetInfo> targets = new LinkedHashMap<>();
  private final Set<String> failedTargets = new HashSet<>();
  private final Set<ReliabilityIssue> reliabilityIssues = EnumSet.noneOf(ReliabilityIssue.class);
  final List<String> warnings;
  private final Map<Measurement, Section> finished = new LinkedHashMap<>();
  private @Nullable Measurement running;

  /** The load generator's throughput against a no-op server. */
  double ceilingPerSecond;

  Results(Plan plan, String commandLine, String commit) {
    this.plan = plan;
    this.commandLine = commandLine;
    this.commit = commit;
    Path directory = plan.run.dataDirectory();
    this.machine = HostInfo.describe(directory);
    this.data = plan.steps.get(0).context().store().data();
    this.warnings = new ArrayList<>(plan.warnings);
    @Nullable ObservedMix observed = plan.observed;
    if (observed != null) {
      warnings.add("The last workload is the mix from --like. " + ObservedMix.LIMITATIONS);
    }
    if (HostInfo.isRamDisk(directory)) {
      warnings.add(
          ("The data directory (%s) is on a RAM disk, where fsync is free. Use"
                  + " --data-dir to choose a real disk.")
              .formatted(directory));
    }
    if (plan.steps.get(0).context().store().totalBytes() < MIN_COMPARABLE_BYTES) {
      reliabilityIssues.add(ReliabilityIssue.SMALL_STORE);
    }
    if (plan.run.isQuick()) {
      reliabilityIssues.add(ReliabilityIssue.QUICK_RUN);
    }
    String current = observed == null ? EngineChoice.DEFAULT_ENGINE : observed.engine();
    for (EngineChoice choice : plan.engines) {
      String name = choice.name();
      engines.add(
          new Candidate(name, choice.engine(), plan.settingsOf(choice), name.equals(current)));
    }
  }

  void recordTarget(Report.TargetInfo target) {
    targets.putIfAbsent(target.name(), target);
  }

  /** Records that a target has failed and is excluded from the rest of the run. */
  void recordFailure(String target, String cause) {
    failedTargets.add(target);
    if (Targets.isEngine(target) && !cause.startsWith(Targets.TOO_LARGE)) {
      reliabilityIssues.add(ReliabilityIssue.LOST_CANDIDATE);
    }
    warnings.add("%s failed, so its results are incomplete: %s".formatted(target, cause));
  }

  /** Marks a workload as running, so that partial reports include its {@link Workload#report}. */
  void begin(Step step, Workload workload) {
    running = new Measurement(step, workload);
  }

  /** Stores the final results of the running workload. */
  void finish() {
    if (running != null) {
      finished.put(running, running.workload.report().snapshot(data::redact));
      running.workload.additionalTargets.forEach(this::recordTarget);
      running = null;
    }
  }

  /** Returns the report of a run that completed. */
  Report report() {
    return report(finished, /* complete= */ true);
  }

  /** Returns a report of the results so far. Later rounds do not modify it. */
  Report partialReport() {
    Map<Measurement, Section> sections = new LinkedHashMap<>(finished);
    if (running != null) {
      running.workload.additionalTargets.forEach(this::recordTarget);
      Section partialSection = running.workload.report().snapshot(data::redact);
      if (!partialSection.metrics().isEmpty()) {
        sections.put(running, partialSection);
      }
    }
    return report(sections, /* complete= */ false);
  }

  private Report report(Map<Measurement, Section> sections, boolean complete) {
    List<String> allWarnings = new ArrayList<>(warnings);
    allWarnings.replaceAll(data::redact);
    Set<ReliabilityIssue> allIssues = new HashSet<>(reliabilityIssues);
    Set<String> stillWarmingUp = new HashSet<>();
    for (Measurement measured : sections.keySet()) {
      allIssues.addAll(measured.workload.reliabilityWarnings().keySet());
      stillWarmingUp.addAll(measured.workload.warmUp.stillWarmingUp());
    }
    if (!complete) {
      allIssues.add(ReliabilityIssue.INTERRUPTED);
      allWarnings.add(
          0, "The run was interrupted, so some workloads, rounds or targets are missing.");
    }
    @Nullable String multiValueOption = plan.arguments.multiValueOption();
    List<Section> singleStepSections =
        multiValueOption == null ? List.copyOf(sections.values()) : List.of();
    @Nullable Verdict verdict =
        Verdict.of(
            singleStepSections,
            engines,
            failedTargets,
            new ReliabilityIssues(allIssues, stillWarmingUp),
            neededHeapMib());
    if (verdict != null && verdict.isAffectedBy(ReliabilityIssue.SMALL_STORE)) {
      allWarnings.add(
          ("With less than %s of data, database sizes mostly reflect fixed overhead and"
                  + " unflushed writes. Load more keys to compare disk usage.")
              .formatted(Unit.BYTES.format((double) MIN_COMPARABLE_BYTES)));
    }
    return new Report(
        TIME.format(Instant.now()),
        complete,
        commandLine,
        commit,
        machine,
        ceilingPerSecond,
        List.copyOf(targets.values()),
        singleStepSections,
        multiValueOption == null ? List.of() : growth(multiValueOption, sections),
        verdict,
        allWarnings);
  }

  /** Groups the results of all steps by workload. */
  private List<Growth> growth(String option, Map<Measurement, Section> sections) {
    List<Growth> all = new ArrayList<>();
    for (int i = 0; i < plan.steps.get(0).workloads().size(); i++) {
      List<Integer> values = new ArrayList<>();
      List<Section> workloadSections = new ArrayList<>();
      for (Step step : plan.steps) {
        @Nullable Section section = sections.get(new Measurement(step, step.workloads().get(i)));
        if (section != null) {
          values.add(step.arguments().number(option));
          workloadSections.add(section);
        }
      }
      if (!workloadSections.isEmpty()) {
        all.add(new Growth(option.substring("--".length()), values, workloadSections));
      }
    }
    return all;
  }

  /**
   * Estimates the heap that the {@code memory} engine needs for the data. For each key it counts
   * two versions, a lease, and the row that attaches the key to the lease.
   */
  private long neededHeapMib() {
    long rows = 2L * data.count();
    return HeapLimit.neededMib(HeapLimit.storeBytes(2 * data.totalBytes(), rows, rows));
  }
}
