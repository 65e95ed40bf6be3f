package io.mooring.bench;

import io.mooring.bench.Workload.Scope;
import io.mooring.bench.load.Dataset;
import io.mooring.bench.options.CredentialSource;
import io.mooring.bench.options.EngineChoice;
import io.mooring.bench.options.HostApplication;
import io.mooring.bench.options.KeyOptions;
import io.mooring.bench.options.RawOptions;
import io.mooring.bench.options.RunOptions;
import io.mooring.bench.target.Recipients;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector.Credentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The run that a command line describes, validated before anything is started. No option is
 * silently ignored. An option that has no effect produces a warning, or an error if the report
 * would otherwise omit what the user asked for.
 */
final class Plan {

  /**
   * One set of servers and its workloads. An option with several values gives one step per value.
   *
   * @param arguments the options, with a single value for each
   */
  record Step(RawOptions arguments, WorkloadContext context, List<Workload> workloads) {}

  /**
   * The default store: large enough to tell the engines apart, yet all three fit in 8 GB of RAM.
   */
  private static final Map<String, String> REGISTRY_DEFAULTS =
      Map.of("--values", "records", "--keys", "300000", "--leases", "10000");

  private static final Map<String, String> PRODUCTION_DEFAULTS =
      Map.of("--members", "3", "--keys", "100000");

  private static final Map<String, String> QUICK_DEFAULTS =
      Map.of("--warm-up", "3s", "--seconds", "0.5s", "--rounds", "3");

  /**
   * Replaces the large default stores under {@code --quick}. It has just enough records to compare
   * disk usage.
   */
  private static final Map<String, String> QUICK_STORE = Map.of("--keys", "80000");

  @SuppressWarnings("InlineFormatString") // too long to read well inline
  private static final String QUICK_RUN_WARNING =
      "A quick run shows only large differences. It can't tell steady-state throughput, tail"
          + " latency or RAM usage, or how a large store behaves, because it ends before the JIT"
          + " compiler has warmed up.%s Run without --quick before you decide.";

  private final HostApplication application;
  private final List<String> workloadNames;

  final RawOptions arguments;
  final RunOptions run = new RunOptions();
  final Credentials credentials;
  final List<Step> steps = new ArrayList<>();
  final List<EngineChoice> engines;

  /** The options that have no effect, and the reason for each. */
  final Map<String, String> ignoredOptions = new LinkedHashMap<>();

  /** Warnings about anything that was requested but cannot be measured. */
  final List<String> warnings = new ArrayList<>();

  /** The mix observed through {@code --like}, which runs as the last workload. */
  @Nullable ObservedMix observed;

  /**
   * Builds the plan, reading the backup and the member's metrics if the options name them.
   *
   * @param named the workloads on the command line
   * @throws IllegalArgumentException if a workload or option is invalid; the message names it and
   *     says what is allowed
   */
  Plan(
      List<String> named,
      RawOptions arguments,
      CredentialSource credentialSource,
      HostApplication application,
      ProgressDisplay progress) {
    this.arguments = arguments;
    this.application = application;
    arguments.applyTo(run);
    if (application.commit().equals(HostApplication.UNKNOWN_COMMIT)) {
      warnings.add(
          "This build does not know its commit, so the report cannot name it. To publish results,"
              + " build Mooring from a Git checkout with git on the PATH.");
    }
    if (run.isQuick()) {
      String bias = run.etcd() == null ? "" : " That favors etcd, which has no JIT compiler.";
      warnings.add(QUICK_RUN_WARNING.formatted(bias));
    }
    boolean logsIn = !run.endpoints().isEmpty();
    credentials =
        logsIn || run.mixSource() != null ? credentialSource.credentials(logsIn) : Credentials.NONE;
    workloadNames = new ArrayList<>(named);
    addObservedMix();
    if (workloadNames.isEmpty()) {
      workloadNames.add(MixBench.REGISTRY_MIX);
    }
    // Don't load the large default store into a running server unless the user asks for it.
    boolean isRegistry = named.isEmpty() && run.endpoints().isEmpty();
    boolean hasLargeStore = isRegistry || run.isProduction();
    RawOptions effectiveOptions =
        arguments
            .withDefaults(run.isQuick() ? QUICK_DEFAULTS : Map.of())
            .withDefaults(run.isQuick() && hasLargeStore ? QUICK_STORE : Map.of())
            .withDefaults(run.isProduction() ? PRODUCTION_DEFAULTS : Map.of())
            .withDefaults(isRegistry ? REGISTRY_DEFAULTS : Map.of());
    Map<Path, Dataset> backups = new HashMap<>();
    for (RawOptions stepOptions : effectiveOptions.steps()) {
      steps.add(
          buildStep(
              stepOptions, WorkloadContext.of(application, run, backups, isRegistry, progress)));
    }
    engines = chooseEngines();
    // Check these last, because a mistyped workload would make all of its options appear unused.
    findUnusedOptions();
    findUnusedConnectionOptions();
    findUnusedEngineOptions();
  }

  private void addObservedMix() {
    @Nullable Endpoint server = run.mixSource();
    if (server == null) {
      return;
    }
    try {
      observed =
          ObservedMix.of(application.readPage(server, "/metrics", credentials), Instant.now());
      workloadNames.add(observed.mix());
    } catch (IOException e) {
      String cause = "--like: %s: %s".formatted(server, e.getMessage());
      if (workloadNames.isEmpty()) {
        throw new IllegalArgumentException(cause, e);
      }
      warnings.add(cause + ". Running only the other workloads.");
    }
  }

  private Step buildStep(RawOptions stepOptions, WorkloadContext context) {
    stepOptions.applyTo(context.cluster().members());
    List<Workload> workloads =
        workloadNames.stream().map(word -> Workloads.create(word, context)).toList();
    for (Workload workload : workloads) {
      workload.optionHolders().forEach(stepOptions::applyTo);
      context.cluster().members().raiseDefault(workload.defaultMembers);
    }
    for (Workload workload : workloads) {
      checkScope(workload, context);
      workload.validateOptions();
    }
    if (observed != null && workloads.getLast() instanceof MixBench mix) {
      mix.observedRate = observed.perSecond();
    }
    if (context.cluster().recipients() == Recipients.FOLLOWERS && context.cluster().size() == 1) {
      throw new IllegalArgumentException(
          "--to followers requires a cluster; use --members 3 or several --endpoints");
    }
    return new Step(stepOptions, context, workloads);
  }

  private void checkScope(Workload workload, WorkloadContext context) {
    if (run.isProduction() && !workload.supportsProduction) {
      throw new IllegalArgumentException(workload.name() + " does not support --production");
    }
    if (run.isQuick() && !workload.supportsQuick) {
      throw new IllegalArgumentException(
          ("--quick supports only request mixes, watch and size; for the options that shorten %s,"
                  + " see `mooring help bench %s`")
              .formatted(workload.name(), workload.name()));
    }
    boolean hasRunningServer = !run.endpoints().isEmpty();
    if (workload.scope.startsOwnMembers()
        && (hasRunningServer || run.etcd() != null || context.cluster().size() > 1)) {
      throw new IllegalArgumentException(
          workload.name()
              + " starts its own Mooring members and cannot be used with --endpoints, --against or"
              + " --members");
    }
    if (hasRunningServer) {
      List<String> incompatible =
          new ArrayList<>(
              Stream.of("--members", "--leases", "--production", "--compaction", "--peer-delay")
                  .filter(this::isGiven)
                  .toList());
      if (workload.scope == Scope.DISPOSABLE_SERVERS) {
        incompatible.add(workload.name());
      }
      if (!incompatible.isEmpty()) {
        throw new IllegalArgumentException(
            incompatible.get(0)
                + " cannot be used with --endpoints, because it requires members that the benchmark"
                + " starts");
      }
    }
  }

  private List<EngineChoice> chooseEngines() {
    List<EngineChoice> chosen =
        run.engines().isEmpty() ? defaultEngines() : run.engines().stream().distinct().toList();
    if (chosen.size() < run.engines().size()) {
      ignoredOptions.put("a duplicate entry in --engines", "each engine is measured once");
    }
    for (EngineChoice choice : chosen) {
      if (!application.engines().contains(choice.engine())) {
        throw new IllegalArgumentException(
            "--engines: unknown engine %s; available engines: %s"
                .formatted(choice.engine(), String.join(", ", application.engines())));
      }
      // Validate the settings now, before the servers of other engines have started.
      var _ = settingsOf(choice);
    }
    if (isGiven("--engines")
        && chosen.size() > 1
        && allScopesMatch(scope -> scope == Scope.OWN_MEMBERS_OF_ONE_ENGINE)) {
      throw new IllegalArgumentException(
          "--engines: only one engine can be used with " + describeWorkloads());
    }
    return chosen;
  }

  private List<EngineChoice> defaultEngines() {
    if (!run.endpoints().isEmpty()) {
      return List.of();
    }
    // The catalog is the same on every engine, so one is enough.
    boolean oneSuffices =
        allScopesMatch(Scope::startsOwnMembers)
            && application.engines().contains(EngineChoice.DEFAULT_ENGINE);
    return (oneSuffices ? List.of(EngineChoice.DEFAULT_ENGINE) : application.engines())
        .stream().map(EngineChoice::parse).toList();
  }

  /** Finds the options that no workload declares, or that {@code --from} overrides. */
  private void findUnusedOptions() {
    Set<String> used = new HashSet<>(CredentialSource.USER_OPTIONS);
    used.addAll(CredentialSource.TLS_OPTIONS);
    arguments.declaredBy(run).forEach(option -> used.add(option.longestName()));
    for (Workload workload : steps.get(0).workloads()) {
      Workloads.optionsOf(workload, arguments).forEach(option -> used.add(option.longestName()));
    }
    if (allScopesMatch(scope -> scope != Scope.ANY_SERVER)) {
      used.remove("--endpoints");
    }
    for (String option : arguments.names()) {
      if (!used.contains(option)) {
        ignore(option, "it is not used by " + describeWorkloads());
      }
    }
    if (steps.get(0).context().store().keys().isFromBackup()) {
      KeyOptions.GENERATED_DATA_OPTIONS.forEach(
          option -> ignore(option, "the data comes from --from"));
    }
  }

  private void findUnusedConnectionOptions() {
    if (steps.stream().allMatch(step -> step.context().cluster().size() == 1)) {
      ignore("--to", "there is only one member");
      if (!allScopesMatch(Scope::startsOwnMembers)) {
        ignore("--peer-delay", "there is only one member");
      }
    }
    if (run.endpoints().isEmpty()) {
      CredentialSource.USER_OPTIONS.forEach(
          option -> ignore(option, "it applies only to --endpoints"));
    }
    if (Stream.concat(run.endpoints().stream(), Stream.ofNullable(run.mixSource()))
        .noneMatch(Endpoint::tls)) {
      for (String option : CredentialSource.TLS_OPTIONS) {
        ignore(option, "no URL in --endpoints or --like uses https");
      }
    }
  }

  private void findUnusedEngineOptions() {
    if (engines.isEmpty()) {
      ignore("--engine-option", "no engine is being benchmarked; see --engines");
      return;
    }
    List<String> entries =
        run.engineOptions().stream()
            .flatMap(line -> Stream.of(line.toLowerCase(Locale.ROOT).split(",", -1)))
            .map(String::strip)
            .toList();
    for (String engine : application.engines()) {
      if (engines.stream().noneMatch(choice -> choice.engine().equals(engine))
          && entries.stream().anyMatch(entry -> entry.startsWith(engine + "."))) {
        ignoredOptions.put(
            "--engine-option for " + engine, "that engine is not being benchmarked; see --engines");
      }
    }
  }

  /** Records that an option has no effect, if it was given. The first reason wins. */
  private void ignore(String option, String reason) {
    if (!isGiven(option)) {
      return;
    }
    // A warning isn't enough here: a growth curve would present noise as growth, and the requested
    // server or backup would have no results.
    if (option.equals(arguments.multiValueOption())
        || List.of("--endpoints", "--from").contains(option)) {
      throw new IllegalArgumentException(option + " has no effect: " + reason);
    }
    ignoredOptions.putIfAbsent(option, reason);
  }

  private boolean isGiven(String option) {
    return arguments.names().contains(option);
  }

  private boolean allScopesMatch(Predicate<Scope> test) {
    return steps.get(0).workloads().stream().map(workload -> workload.scope).allMatch(test);
  }

  private String describeWorkloads() {
    return String.join(" or ", workloadNames);
  }

  /** Returns all engine options for a target's members, by name. */
  Map<String, String> settingsOf(EngineChoice choice) {
    List<String> options = choice.options(run.engineOptions());
    return options.isEmpty() ? Map.of() : application.engineSettings(choice.engine(), options);
  }

  int targetCount() {
    return engines.size() + (run.etcd() == null ? 0 : 1) + (run.endpoints().isEmpty() ? 0 : 1);
  }
}
