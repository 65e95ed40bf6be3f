package io.mooring.bench;

import io.mooring.bench.DialectBench.Job;
import io.mooring.bench.client.Endpoint;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the options of a run on which none of its results depends. */
final class IgnoredOptions {

  /** What the store holds before a load. It means nothing to one that starts empty members. */
  private static final String STORE = "keys value-size values versions order leases ";

  /** The options that only some loads use. */
  private static final List<String> OF_LOADS =
      words(
          STORE
              + "endpoints members to clients watchers instances behind library peer jobs rate"
              + " rounds seconds idle warm-up");

  /** The loads that measure only the first engine. */
  private static final Set<String> OF_ONE_ENGINE =
      Set.of("eureka", "consul", EurekaFaultsBench.NAME);

  private final BenchOptions options;
  private final Map<String, String> reasons = new LinkedHashMap<>();

  private IgnoredOptions(BenchOptions options) {
    this.options = options;
  }

  /**
   * Returns the options that have no effect, with their dashes, and the reason for each.
   *
   * @param allEngines the storage engines that there are
   * @throws IllegalArgumentException if the report would not show what was asked for
   */
  static Map<String, String> find(BenchOptions options, List<String> allEngines) {
    IgnoredOptions ignored = new IgnoredOptions(options);
    ignored.checkLoads();
    ignored.checkConnection();
    ignored.checkEngines(allEngines);
    return ignored.reasons;
  }

  /** Returns those of {@link #OF_LOADS} that a load of {@link Workload#named} uses. */
  private List<String> usedBy(String load) {
    String dialect = "instances peer jobs rounds seconds warm-up";
    return words(
        switch (load) {
          case "restart" -> STORE + "members to clients rounds seconds";
          case "cold" -> "keys value-size values members to clients rounds seconds";
          case "fill" -> "keys value-size values versions order members to clients rounds";
          case "failover" -> STORE + "members to clients rounds warm-up";
          case "catch-up" -> STORE + "endpoints members to clients behind rounds seconds warm-up";
          case "purge" -> STORE + "members to clients rate rounds seconds warm-up";
          case "size" -> STORE + "members clients";
          case "watch" -> STORE + "endpoints members to watchers rate rounds seconds warm-up";
          case "register" -> "members watchers instances rounds seconds";
          case "registry" -> STORE + "endpoints members watchers instances rounds";
          case QuietBench.NAME, QuietBench.WITH_FAULTS ->
              "members clients watchers instances library rate rounds seconds idle";
          case "catalogue" -> STORE + "clients instances rounds seconds warm-up";
          case ChecksBench.NAME -> "instances rounds warm-up";
          case "eureka" -> dialect;
          case "consul" -> options.jobs().contains(Job.LISTS) ? dialect + " watchers" : dialect;
          case EurekaFaultsBench.NAME -> "instances seconds";
          default -> STORE + "endpoints members to clients rate rounds seconds warm-up";
        });
  }

  private void checkLoads() {
    Set<String> used =
        options.workloads().stream()
            .flatMap(load -> usedBy(load).stream())
            .collect(Collectors.toSet());
    String reason = "it is not used by " + loads();
    for (String name : OF_LOADS) {
      if (options.has(name) && !used.contains(name)) {
        // A curve would show noise as growth, and a running server would have no results.
        if (name.equals(options.growing()) || name.equals("endpoints")) {
          throw new IllegalArgumentException("--" + name + " has no effect: " + reason);
        }
        note(name, reason);
      }
    }
  }

  private void checkConnection() {
    if (options.steps().stream().allMatch(step -> step.clusterSize() == 1)) {
      note("to", "there is only one member");
    }
    if (options.endpoints().isEmpty()) {
      words("user cacert cert key").forEach(name -> note(name, "it is for --endpoints"));
    } else if (options.endpoints().stream().noneMatch(Endpoint::tls)) {
      words("cacert cert key").forEach(name -> note(name, "no endpoint begins with https://"));
    }
  }

  private void checkEngines(List<String> allEngines) {
    List<String> measured = options.engines();
    if (options.has("engines")
        && measured.size() > 1
        && OF_ONE_ENGINE.containsAll(options.workloads())) {
      throw new IllegalArgumentException("--engines: name only one for " + loads());
    }
    if (measured.isEmpty()) {
      note("engine-option", "no engine is started; see --engines");
      return;
    }
    List<String> entries =
        options.engineOptions().stream()
            .flatMap(line -> Stream.of(line.toLowerCase(Locale.ROOT).split(",", -1)))
            .map(String::strip)
            .toList();
    for (String engine : allEngines) {
      if (!measured.contains(engine)
          && entries.stream().anyMatch(entry -> entry.startsWith(engine + "."))) {
        reasons.put("--engine-option for " + engine, "that engine is not started; see --engines");
      }
    }
  }

  /** Keeps the first reason for an option, if it is given. */
  private void note(String name, String reason) {
    if (options.has(name)) {
      reasons.putIfAbsent("--" + name, reason);
    }
  }

  private String loads() {
    return String.join(" or ", options.workloads());
  }

  private static List<String> words(String text) {
    return List.of(text.split(" ", -1));
  }
}
