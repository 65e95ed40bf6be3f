package io.mooring.bench;

import io.mooring.bench.DialectBench.Job;
import io.mooring.bench.client.Connector.Credentials;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.Distribution;
import io.mooring.bench.load.GeneratedData;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.LoadOrder;
import io.mooring.bench.load.RegistryShape.Style;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The validated arguments of {@code mooring bench}. */
final class BenchOptions {

  /** What a service registry's clients do all day; the default load. */
  static final String REGISTRY_CALLS = "renew=40,range-10=35,get=15,put=10";

  /** Watchers of the load {@code watch}, unless others are asked for. */
  static final int FAN_OUT_WATCHERS = 1_000;

  /** Watchers of the load {@code registry}, unless others are asked for. */
  static final int REGISTRY_WATCHERS = 200;

  /** The loads of the catalogue, which start members with flags of their own. */
  private static final List<String> OWN_MEMBERS =
      List.of("catalogue", ChecksBench.NAME, "eureka", "consul", EurekaFaultsBench.NAME);

  /** Instances of the load {@code catalogue}, unless others are asked for. */
  static final int CATALOGUE_INSTANCES = 100_000;

  /** Loads that kill servers or compact their whole history. */
  private static final Set<String> DESTRUCTIVE =
      Set.of("cold", "failover", "fill", "purge", "register");

  /** Options that may have several values, one of them at a time, for a growth curve. */
  private static final List<String> GROWING =
      List.of(
          "keys",
          "value-size",
          "versions",
          "leases",
          "watchers",
          "instances",
          "clients",
          "members");

  private final Map<String, String> values = new HashMap<>();
  private final List<String> workloads = new ArrayList<>();
  private final List<String> engines;

  private BenchOptions(List<String> allEngines) {
    this.engines = allEngines;
  }

  /**
   * Checks the arguments.
   *
   * @param values by the names of the options, without dashes
   * @param allEngines the storage engines that there are
   * @throws IllegalArgumentException names the option that is wrong, and what is allowed
   */
  static BenchOptions of(List<String> loads, Map<String, String> values, List<String> allEngines) {
    values.forEach(
        (name, value) -> {
          if (value.isEmpty()) {
            throw new IllegalArgumentException("--" + name + " needs a value");
          }
        });
    BenchOptions options = new BenchOptions(allEngines);
    options.workloads.addAll(loads);
    options.values.putAll(values);
    options.steps().forEach(BenchOptions::check);
    return options;
  }

  /** Returns the option that has several values, or null. */
  @Nullable String growing() {
    List<String> lists = GROWING.stream().filter(name -> value(name, "").contains(",")).toList();
    if (lists.size() > 1) {
      throw new IllegalArgumentException(
          "only one option may have several values, not --" + String.join(" and --", lists));
    }
    return lists.isEmpty() ? null : lists.get(0);
  }

  /** Returns the options for each value of the {@link #growing} one; without it, just these. */
  List<BenchOptions> steps() {
    @Nullable String name = growing();
    if (name == null) {
      return List.of(this);
    }
    List<BenchOptions> steps = new ArrayList<>();
    for (String text : value(name, "").split(",", -1)) {
      if (text.matches("0[0-9]+")) {
        throw new IllegalArgumentException(
            "--%s: commas separate values; write 10000, not 10,000".formatted(name));
      }
      BenchOptions step = new BenchOptions(engines);
      step.workloads.addAll(workloads);
      step.values.putAll(values);
      step.values.put(name, text);
      steps.add(step);
    }
    return steps;
  }

  /** Returns the values of the {@link #growing} option. */
  List<Integer> numbers(String name) {
    return steps().stream().map(step -> Integer.valueOf(step.value(name, ""))).toList();
  }

  private void check() {
    for (String engine : engines()) {
      if (!engines.contains(engine)) {
        throw new IllegalArgumentException(
            "--engines: " + engine + " is none of " + String.join(", ", engines));
      }
    }
    if (has("endpoints") && has("members")) {
      throw new IllegalArgumentException(
          "--members starts servers; --endpoints names running ones");
    }
    if (has("endpoints") && (has("leases") || workloads.stream().anyMatch(DESTRUCTIVE::contains))) {
      throw new IllegalArgumentException(
          "fill, cold, failover, purge and --leases need servers that the benchmark starts, not"
              + " --endpoints");
    }
    if (has("endpoints") && isQuiet()) {
      throw new IllegalArgumentException("quiet measures members that it starts, not --endpoints");
    }
    if (workloads.contains(QuietBench.WITH_FAULTS) && members() < 3) {
      throw new IllegalArgumentException("quiet-faults needs a cluster: --members 3");
    }
    if (workloads.contains("failover") && members() < 3) {
      throw new IllegalArgumentException("failover needs a cluster: --members 3");
    }
    for (String own : OWN_MEMBERS) {
      if (workloads.contains(own) && (has("endpoints") || has("against") || members() > 1)) {
        throw new IllegalArgumentException(
            own
                + " starts its own members of Mooring: leave out --endpoints, --against and"
                + " --members");
      }
    }
    if (has("user") && !value("user", "").contains(":")) {
      throw new IllegalArgumentException("--user is written NAME:PASSWORD");
    }
    if (has("cert") != has("key")) {
      throw new IllegalArgumentException("--cert and --key belong together");
    }
    for (String file : List.of("cacert", "cert", "key", "peer")) {
      if (has(file) && !Files.isReadable(Path.of(value(file, "")))) {
        throw new IllegalArgumentException("--" + file + ": cannot read " + value(file, ""));
      }
    }
    if (has("data-dir") && !Files.isWritable(Path.of(value("data-dir", "")))) {
      throw new IllegalArgumentException(
          "--data-dir: no directory to write to: " + value("data-dir", ""));
    }
    for (String file : List.of("output", "markdown")) {
      if (has(file) && !Files.isWritable(directoryOf(Path.of(value(file, ""))))) {
        throw new IllegalArgumentException("--" + file + ": cannot write " + value(file, ""));
      }
    }
    if (recipients() == Recipients.FOLLOWERS && clusterSize() == 1) {
      throw new IllegalArgumentException(
          "--to followers needs a cluster: --members 3, or several --endpoints");
    }
    // Reading every number here finds the wrong ones before anything is started.
    members();
    space();
    versions();
    order();
    behind();
    clients();
    rate();
    rounds();
    seconds();
    warmUpSeconds();
    idleSeconds();
    library();
    jobs();
    instances();
    watchers(1);
    threads();
    endpoints();
    against();
  }

  private static Path directoryOf(Path file) {
    @Nullable Path parent = file.toAbsolutePath().getParent();
    return parent == null ? file : parent;
  }

  boolean has(String name) {
    return values.containsKey(name);
  }

  private String value(String name, String otherwise) {
    return values.getOrDefault(name, otherwise);
  }

  private int number(String name, int otherwise, int least, int most) {
    String text = value(name, Integer.toString(otherwise));
    try {
      int number = Integer.parseInt(text);
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Reported below, like a number out of its range.
    }
    throw new IllegalArgumentException(
        "--%s: %s is not a whole number from %d to %d".formatted(name, text, least, most));
  }

  List<String> workloads() {
    return workloads.isEmpty() ? List.of(REGISTRY_CALLS) : List.copyOf(workloads);
  }

  /** Returns the engines to start; none when running servers are named and no engine is. */
  List<String> engines() {
    String all = has("endpoints") ? "" : String.join(",", engines);
    // The catalogue is the same on every engine.
    boolean one =
        !workloads.isEmpty() && OWN_MEMBERS.containsAll(workloads) && engines.contains("lmdb");
    String chosen = value("engines", one ? "lmdb" : all);
    return chosen.isEmpty() ? List.of() : List.of(chosen.toLowerCase(Locale.ROOT).split(",", -1));
  }

  /** Returns the settings for the engines, of which the option has one a line. */
  List<String> engineOptions() {
    return value("engine-option", "").lines().toList();
  }

  /** Returns the etcd program to compare with, or null. */
  @Nullable String against() {
    String text = value("against", "");
    if (text.isEmpty()) {
      return null;
    }
    if (!text.equals("etcd") && !text.startsWith("etcd=")) {
      throw new IllegalArgumentException(
          "--against: write etcd or etcd=/path/of/etcd, not " + text);
    }
    String program = text.equals("etcd") ? "etcd" : text.substring("etcd=".length());
    if (program.contains("/")) {
      if (Files.isExecutable(Path.of(program))) {
        return Path.of(program).toAbsolutePath().toString();
      }
      throw new IllegalArgumentException("--against: no program " + program);
    }
    for (String directory : System.getenv().getOrDefault("PATH", "").split(":", -1)) {
      Path candidate = Path.of(directory, program);
      if (!directory.isEmpty() && Files.isExecutable(candidate)) {
        return candidate.toString();
      }
    }
    throw new IllegalArgumentException(
        "--against: no etcd on the PATH; name the program: --against etcd=/path/of/etcd");
  }

  List<Endpoint> endpoints() {
    List<Endpoint> found = new ArrayList<>();
    for (String text : has("endpoints") ? value("endpoints", "").split(",", -1) : new String[0]) {
      found.add(Endpoint.parse(text));
    }
    return found;
  }

  int members() {
    return number("members", isQuiet() ? 3 : 1, 1, 7);
  }

  private boolean isQuiet() {
    return workloads.stream().anyMatch(QuietBench.NAMES::contains);
  }

  /** Returns the members of each cluster; of running ones, those that were named. */
  int clusterSize() {
    return Math.max(members(), endpoints().size());
  }

  /**
   * Returns the members that get the requests. A single client uses the leader unless told
   * otherwise: a write through a follower takes longer, so the outcome of an election would decide
   * which of two clusters seems faster.
   */
  Recipients recipients() {
    boolean single = clients() == 1 && members() > 1;
    return Recipients.named(value("to", (single ? Recipients.LEADER : Recipients.ALL).toString()));
  }

  int keys() {
    return number("keys", 10_000, 10, 100_000_000);
  }

  int valueBytes() {
    return number("value-size", values().usualBytes(), 10, 1_000_000);
  }

  int versions() {
    return number("versions", 1, 1, 100_000);
  }

  LoadOrder order() {
    return LoadOrder.named(value("order", LoadOrder.SCATTERED.toString()));
  }

  int leases() {
    return number("leases", clients(), 1, 100_000_000);
  }

  KeySpace space() {
    return new KeySpace(
        new GeneratedData(keys(), valueBytes(), values()), leases(), Distribution.UNIFORM);
  }

  private GeneratedData.Values values() {
    String text = value("values", "random");
    return switch (text) {
      case "random" -> GeneratedData.Values.RANDOM;
      case "records" -> GeneratedData.Values.RECORDS;
      default ->
          throw new IllegalArgumentException("--values: write random or records, not " + text);
    };
  }

  /** Returns the revisions by which the watcher of {@code catch-up} is behind. */
  int behind() {
    return number("behind", 500_000, 1, 100_000_000);
  }

  int clients() {
    return clients(200);
  }

  int clients(int otherwise) {
    return number("clients", otherwise, 1, 100_000);
  }

  /** Returns the client library that the clients of {@code quiet} imitate. */
  Style library() {
    String text = value("library", "go");
    return switch (text) {
      case "go" -> Style.GO;
      case "java" -> Style.JAVA;
      default -> throw new IllegalArgumentException("--library: write go or java, not " + text);
    };
  }

  /** Returns what the loads {@code eureka} and {@code consul} measure. */
  Set<Job> jobs() {
    Set<Job> jobs = EnumSet.noneOf(Job.class);
    for (String word : value("jobs", "heartbeats,lists,writes").split(",", -1)) {
      jobs.add(
          switch (word) {
            case "heartbeats" -> Job.HEARTBEATS;
            case "lists" -> Job.LISTS;
            case "writes" -> Job.WRITES;
            default ->
                throw new IllegalArgumentException(
                    "--jobs: write heartbeats, lists or writes, not " + word);
          });
    }
    return jobs;
  }

  /** Returns requests a second for the latency phases; 0 to derive it from the slowest target. */
  int rate() {
    return number("rate", 0, 0, 10_000_000);
  }

  int rounds() {
    return rounds(3);
  }

  int rounds(int otherwise) {
    return number("rounds", otherwise, 1, 100);
  }

  int seconds() {
    return seconds(3);
  }

  int seconds(int otherwise) {
    return number("seconds", otherwise, 1, 3_600);
  }

  int idleSeconds() {
    return number("idle", 60, 1, 3_600);
  }

  int warmUpSeconds() {
    return number("warm-up", 15, 1, 3_600);
  }

  int instances() {
    return instances(1_000);
  }

  int instances(int otherwise) {
    return number("instances", otherwise, 1, 10_000_000);
  }

  int watchers(int otherwise) {
    return number("watchers", otherwise, 1, 100_000);
  }

  /** Returns event loops of the load generator. Two cores are best shared with one. */
  int threads() {
    int cores = Runtime.getRuntime().availableProcessors();
    return number("threads", Math.max(1, cores / 4), 1, 64);
  }

  @Nullable Path dataDirectory() {
    return has("data-dir") ? Path.of(value("data-dir", "")) : null;
  }

  @Nullable Path output() {
    return has("output") ? Path.of(value("output", "")) : null;
  }

  @Nullable Path markdown() {
    return has("markdown") ? Path.of(value("markdown", "")) : null;
  }

  Credentials credentials() {
    return new Credentials(
        path("cacert"), path("cert"), path("key"), has("user") ? value("user", "") : null);
  }

  /** The real server beside which a protocol of another registry is measured; null for none. */
  @Nullable Path peer() {
    return path("peer");
  }

  private @Nullable Path path(String name) {
    return has(name) ? Path.of(value(name, "")) : null;
  }
}
