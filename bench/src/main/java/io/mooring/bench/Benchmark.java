package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.Ceiling;
import io.mooring.bench.load.Load;
import io.mooring.bench.report.Growth;
import io.mooring.bench.report.HtmlReport;
import io.mooring.bench.report.JsonReport;
import io.mooring.bench.report.MarkdownReport;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Verdict;
import io.mooring.bench.target.Disk;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.Machine;
import io.mooring.bench.target.RunningServer;
import io.mooring.bench.target.Target;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A run of {@code mooring bench}, from its options to the finished page. */
public final class Benchmark {

  private static final double CEILING_SECONDS = 3;
  private static final double START_SECONDS = 4;
  private static final double LOADED_KEYS_PER_SECOND = 40_000;

  /**
   * What the program tells about itself.
   *
   * @param engines the names of its storage engines
   * @param command the command that starts a member of it, without flags
   * @param version its version
   */
  public record Program(List<String> engines, List<String> command, String version) {}

  private final BenchOptions options;
  private final String commandLine;
  private final Program program;
  private final PrintStream out;
  private final Progress progress;
  private final Interruption interruption;
  private final Path dataDirectory;
  private final Map<String, Report.TargetFacts> targets = new LinkedHashMap<>();

  /** Why targets lack results or still have keys. */
  private final List<String> targetWarnings = new ArrayList<>();

  private Benchmark(BenchOptions options, String commandLine, Program program, PrintStream out) {
    this.options = options;
    this.commandLine = commandLine;
    this.program = program;
    this.out = out;
    this.dataDirectory = dataDirectory(options);
    this.progress = new Progress(out, expectedSeconds());
    this.interruption = Interruption.watch(out, progress);
  }

  /**
   * Runs the loads and writes the page.
   *
   * @param options values by the names of the options, without dashes
   * @param commandLine what the page gives as the way to repeat the run
   * @param ignored takes each option that has no effect, and the reason
   * @throws IllegalArgumentException names the load or option that is wrong, and what is allowed
   */
  public static void run(
      List<String> loads,
      Map<String, String> options,
      String commandLine,
      Program program,
      PrintStream out,
      BiConsumer<String, String> ignored)
      throws IOException {
    Benchmark benchmark =
        new Benchmark(
            BenchOptions.of(loads, options, program.engines()), commandLine, program, out);
    try (benchmark.interruption) {
      benchmark.run(ignored);
    }
  }

  /** Chooses a place on a disk: memory that looks like a disk would make every sync free. */
  private static Path dataDirectory(BenchOptions options) {
    @Nullable Path chosen = options.dataDirectory();
    if (chosen != null) {
      return chosen.toAbsolutePath();
    }
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    return isMemory(temporary) ? Path.of("").toAbsolutePath() : temporary;
  }

  private static boolean isMemory(Path directory) {
    return Machine.fileSystem(directory).matches("tmpfs|ramfs");
  }

  private int targetCount() {
    return options.engines().size()
        + (options.against() == null ? 0 : 1)
        + (options.endpoints().isEmpty() ? 0 : 1);
  }

  private double expectedSeconds() {
    return CEILING_SECONDS
        + targetCount() * options.steps().stream().mapToDouble(Benchmark::secondsOfTarget).sum();
  }

  private static double secondsOfTarget(BenchOptions options) {
    return options.workloads().stream().mapToDouble(name -> secondsOf(name, options)).sum()
        + secondsOfStart(options);
  }

  private static double secondsOfStart(BenchOptions options) {
    return START_SECONDS + (fillsFirst(options) ? 0 : secondsOfFill(options));
  }

  private static double secondsOfFill(BenchOptions options) {
    return ((double) options.keys() * options.versions() + options.leases())
        / LOADED_KEYS_PER_SECOND;
  }

  /** Whether the first load puts the keys, so that they need not be loaded before. */
  private static boolean fillsFirst(BenchOptions options) {
    return options.workloads().get(0).equals("fill");
  }

  private static double secondsOf(String workload, BenchOptions options) {
    return switch (workload) {
      case "fill" -> options.rounds() * (START_SECONDS + secondsOfFill(options));
      case "size" -> SizeBench.SETTLE_MS / 1_000.0;
      case "restart" -> options.rounds() * (options.seconds() + 3 * START_SECONDS);
      case "register" -> options.rounds() * (2 * START_SECONDS + options.seconds());
      case "registry" -> options.rounds() * RegistryBench.daySeconds(options.instances());
      case QuietBench.NAME, QuietBench.WITH_FAULTS -> START_SECONDS + QuietBench.seconds(options);
      case "catalogue" -> 2 * START_SECONDS + CatalogueBench.seconds(options);
      case ChecksBench.NAME -> 3 * START_SECONDS + ChecksBench.seconds(options);
      case "eureka", "consul" -> START_SECONDS + DialectBench.seconds(workload, options);
      case EurekaFaultsBench.NAME -> 3 * START_SECONDS + EurekaFaultsBench.seconds(options);
      case "cold" -> options.rounds() * (ColdBench.ROUND_SECONDS + START_SECONDS);
      case "failover" -> options.rounds() * (options.warmUpSeconds() + 2 * START_SECONDS);
      case "purge" ->
          options.warmUpSeconds()
              + options.rounds() * (3 * options.seconds() + 2 * secondsOfFill(options));
      default -> options.warmUpSeconds() + 2.0 * options.rounds() * options.seconds();
    };
  }

  /** One set of servers with its loads. A growth curve has several. */
  private record Step(BenchOptions options, List<Workload> workloads) {}

  private void run(BiConsumer<String, String> ignored) throws IOException {
    Report report;
    try (Connector connector = new Connector(options.threads(), options.credentials())) {
      Disk disk = Disk.under(dataDirectory);
      List<Step> steps = new ArrayList<>();
      for (BenchOptions step : options.steps()) {
        steps.add(
            new Step(
                step,
                step.workloads().stream()
                    .map(name -> Workload.named(name, step, connector, disk, progress))
                    .toList()));
      }
      // Only now, since a mistyped load uses none of the options that were meant for it.
      IgnoredOptions.find(options, program.engines()).forEach(ignored);
      out.printf(
          "Measures %s under %s in about %s. Ctrl-C ends it and leaves nothing behind.%n",
          count(targetCount(), "target"),
          count(options.workloads().size(), "load"),
          duration(expectedSeconds()));
      report = measure(steps, connector);
    }
    progress.end();
    Path page = page(report);
    interruption.write(() -> write(report, page));
    report.sections().forEach(this::print);
    report.growth().forEach(this::print);
    report.warnings().forEach(warning -> out.println("! " + warning));
    out.println("Report: " + page.toAbsolutePath().toUri());
  }

  private static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private static String duration(double seconds) {
    return seconds < 90
        ? Math.round(seconds / 5) * 5 + " seconds"
        : Math.round(seconds / 60) + " minutes";
  }

  private Report measure(List<Step> steps, Connector connector) throws IOException {
    progress.part(CEILING_SECONDS, 1);
    progress.step("load generator alone");
    BenchOptions first = steps.get(0).options();
    Ceiling ceiling =
        Ceiling.measure(
            connector, first.space(), first.clients(), first.threads(), CEILING_SECONDS);
    List<List<Section>> results = new ArrayList<>();
    for (Step step : steps) {
      results.add(measureStep(step, connector));
    }
    List<Growth> growth = growth(results);
    List<String> warnings = new ArrayList<>(targetWarnings);
    if (isMemory(dataDirectory)) {
      warnings.add(
          "The data was in memory (%s), where syncing costs nothing. Name a disk with --data-dir."
              .formatted(dataDirectory));
    }
    return new Report(
        DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'")
            .withZone(ZoneOffset.UTC)
            .format(Instant.now()),
        commandLine,
        Machine.describe(dataDirectory),
        ceiling.callsPerSecond(),
        List.copyOf(targets.values()),
        growth.isEmpty() ? results.get(0) : List.of(),
        growth,
        warnings);
  }

  private List<Section> measureStep(Step step, Connector connector) throws IOException {
    List<Subject> subjects = new ArrayList<>();
    List<Section> sections = new ArrayList<>();
    try {
      for (int i = 0; i < step.workloads().size(); i++) {
        Workload workload = step.workloads().get(i);
        String name = step.options().workloads().get(i);
        double seconds = secondsOf(name, step.options());
        int rounds =
            QuietBench.NAMES.contains(name)
                ? QuietBench.rounds(step.options())
                : step.options().rounds();
        // The first load also starts the targets.
        progress.part(
            targetCount() * (seconds + (i == 0 ? secondsOfStart(step.options()) : 0)),
            targetCount() * (workload.progressSteps(rounds) + (i == 0 ? 1 : 0)));
        if (i == 0) {
          // A target warms up right behind its start, so that its first seconds are seen.
          startAll(connector, subjects, step);
        } else {
          for (Subject subject : subjects) {
            Turns.take(subject, subjects, workload::warmUp);
          }
        }
        sections.add(workload.measure(subjects));
        workload.peers().forEach(peer -> targets.putIfAbsent(peer.name(), peer));
      }
      for (Subject subject : subjects) {
        @Nullable IOException failure = subject.failure();
        if (failure != null) {
          noteLost(subject.target.name(), failure);
        }
      }
    } finally {
      subjects.forEach(this::close);
    }
    interruption.clear();
    return sections;
  }

  private void close(Subject subject) {
    subject.close();
    @Nullable IOException failure = subject.cleanupFailure();
    if (failure != null) {
      targetWarnings.add(keysLeft(subject.target.endpoints().get(0), failure));
    }
  }

  private static String keysLeft(Endpoint server, IOException cause) {
    return server + ": keys of the benchmark may be left: " + cause.getMessage();
  }

  private void noteLost(String target, IOException cause) {
    targetWarnings.add(
        "%s failed, and lacks results from then on: %s".formatted(target, cause.getMessage()));
  }

  /** Sorts the results of all steps by their workloads; empty if no option has several values. */
  private List<Growth> growth(List<List<Section>> results) {
    @Nullable String option = options.growing();
    if (option == null) {
      return List.of();
    }
    return IntStream.range(0, options.workloads().size())
        .mapToObj(i -> results.stream().map(step -> step.get(i)).toList())
        .map(sections -> new Growth(option, options.numbers(option), sections))
        .toList();
  }

  private Report.TargetFacts facts(Subject subject) {
    boolean ours = options.engines().contains(subject.target.name());
    return new Report.TargetFacts(
        subject.target.name(),
        ours ? "Mooring " + program.version() : "version " + subject.version,
        subject.target.command());
  }

  private void startAll(Connector connector, List<Subject> subjects, Step step) throws IOException {
    Map<String, Starter> starters = new LinkedHashMap<>();
    for (String engine : options.engines()) {
      List<String> command = new ArrayList<>(program.command());
      command.addAll(List.of("--storage-engine", engine));
      options.engineOptions().forEach(option -> command.add("--engine-option=" + option));
      starters.put(engine, () -> start(engine, command, step));
    }
    @Nullable String etcd = options.against();
    if (etcd != null) {
      // Mooring has no quota; etcd would refuse writes at 2 GiB.
      List<String> command = List.of(etcd, "--quota-backend-bytes", Long.toString(1L << 36));
      starters.put("etcd", () -> start("etcd", command, step));
    }
    if (!options.endpoints().isEmpty()) {
      starters.put("server", () -> running(connector, step));
    }
    @Nullable IOException firstFailure = null;
    for (Map.Entry<String, Starter> starter : starters.entrySet()) {
      try {
        start(starter.getValue().start(), connector, subjects, step);
      } catch (IOException e) {
        firstFailure = firstFailure == null ? e : firstFailure;
        noteLost(starter.getKey(), e);
      }
    }
    if (subjects.isEmpty() && firstFailure != null) {
      throw firstFailure;
    }
  }

  @FunctionalInterface
  private interface Starter {
    Target start() throws IOException;
  }

  private Target start(String name, List<String> command, Step step) throws IOException {
    long pid = ProcessHandle.current().pid();
    Path directory = dataDirectory.resolve("mooring-bench-%s-%d".formatted(name, pid));
    // What a killed benchmark with the same process id has left.
    LocalServers.deleteAll(directory);
    LocalServers servers = new LocalServers(name, command, directory);
    interruption.add(
        () -> {
          servers.close();
          return name + ": stopped, and its data deleted";
        });
    progress.step(name + " starts");
    try {
      servers.start(step.options().members());
    } catch (IOException e) {
      servers.close();
      throw e;
    }
    return servers;
  }

  private Target running(Connector connector, Step step) {
    RunningServer server = new RunningServer("server", options.endpoints());
    interruption.add(
        () -> {
          // The clients must not write behind the deletion.
          connector.close();
          Endpoint first = server.endpoints().get(0);
          try (Connector own = new Connector(1, options.credentials())) {
            own.logIn(first);
            Load.clean(own, first, step.options().space());
            return first + ": the keys of the benchmark deleted";
          } catch (IOException e) {
            return keysLeft(first, e);
          }
        });
    return server;
  }

  private void start(Target target, Connector connector, List<Subject> subjects, Step step)
      throws IOException {
    Subject subject;
    try {
      subject = Subject.prepare(target, connector, step.options().space(), step.options());
    } catch (IOException e) {
      target.close();
      throw e;
    }
    try {
      if (!fillsFirst(step.options())) {
        subject.fill();
      }
      Subject.awaitRest(subjects);
      step.workloads().get(0).warmUp(subject);
    } catch (IOException e) {
      close(subject);
      throw e;
    }
    subjects.add(subject);
    targets.putIfAbsent(target.name(), facts(subject));
  }

  private Path page(Report report) {
    @Nullable Path chosen = options.output();
    String stamp = report.finished().replaceAll("[^0-9]", "");
    return chosen == null ? Path.of("mooring-bench-" + stamp + ".html") : chosen;
  }

  private void write(Report report, Path page) throws IOException {
    String name = String.valueOf(page.getFileName());
    Path raw = page.resolveSibling(name.replaceFirst("\\.html?$", "") + ".json");
    writeWhole(page, HtmlReport.of(report));
    writeWhole(raw, JsonReport.of(report));
    @Nullable Path markdown = options.markdown();
    if (markdown != null) {
      writeWhole(markdown, MarkdownReport.of(report));
    }
  }

  private static void writeWhole(Path file, String text) throws IOException {
    try {
      Files.writeString(file, text);
    } catch (IOException e) {
      // For example on a full disk. A device such as /dev/full stays.
      if (Files.isRegularFile(file)) {
        Files.delete(file);
      }
      throw new IOException("cannot write " + file + ": " + e.getMessage(), e);
    }
  }

  private void print(Section section) {
    Verdict verdict = Verdict.of(section);
    out.println();
    out.println(verdict.headline());
    if (!verdict.support().isEmpty()) {
      out.println(verdict.support());
    }
    out.println();
    printTable(section.name(), section.metrics());
    section.warnings().forEach(warning -> out.println("! " + warning));
  }

  private void print(Growth growth) {
    out.printf("%n%s%n%n", growth.title());
    growth.curves().forEach(this::printTable);
    growth.warnings().forEach(warning -> out.println("! " + warning));
  }

  private void printTable(String title, List<Metric> metrics) {
    out.printf("%-28.28s", title);
    targets.keySet().forEach(target -> out.printf("%13s", target));
    out.println();
    for (Metric metric : metrics) {
      out.printf("  %-26s", metric.title());
      for (String target : targets.keySet()) {
        out.printf("%13s", metric.values(target).isEmpty() ? "" : metric.text(target));
      }
      out.println();
    }
    out.println();
  }
}
