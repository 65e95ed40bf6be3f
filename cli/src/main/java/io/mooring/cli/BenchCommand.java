package io.mooring.cli;

import io.mooring.base.StartException;
import io.mooring.base.Version;
import io.mooring.bench.Benchmark;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.plugin.Plugins;
import io.mooring.cli.process.Program;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.datadir.Engines;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The command {@code mooring bench}, which runs a {@link Benchmark}. */
@CommandLine.Command(
    name = "bench",
    exitCodeOnInvalidInput = 1,
    description = {
      "Compares storage engines, or any servers that speak etcd's API.",
      "",
      """
      It runs on this machine, and writes one HTML page with the results. Without a load and \
      options it compares all engines under the calls of a service registry, in about two \
      minutes. For example:
        mooring bench put=1,get=9 --against etcd
        mooring bench watch registry --members 3
        mooring bench put get --keys 10000,100000,1000000 --rate 5000

      A load is an operation, or a mix of operations with their shares, as in put=1,get=9:
        put         a new value for a random key
        get         one key, linearizable; get-serializable asks one member only
        range-N     N neighbouring keys at once; range-N-paged by pages of 500, range-N-streamed
                    in parts (RangeStream); range-N-counted the first N, with the count of all
        txn         a counter that many clients change: read, compare and write until it works
        delete      a new key and its deletion
        lease       a lease granted and revoked
        renew       a lease renewed on a stream that stays open; renew-each on a new one

      Other loads:
        quiet       a registry as it really runs: many clients that each say little, on three new
                    members; CPU time, wake-ups, memory and latency over time, and when idle.
                    quiet-faults also kills the leader, and connects all clients again at once
        watch       many watchers of one prefix that all see every change: events a second,
                    latency to the first and the last watcher, missed events
        registry    a day of a service registry: instances with leases, watchers, a release,
                    and with --members 3 a killed leader; missed events and late expiries
        register    on new members, the instances of 100 services register beside their watchers
        catalogue   DNS answers a second, the time from a change to DNS and to the JSON API,
                    and what the catalogue costs in heap and puts; on lmdb, unless --engines
        checks      the CPU time of 10,000 health checks, and the time from a death to DNS
        eureka      heartbeats, lists, memory and registrations of Eureka, beside a --peer.
                    eureka-faults has 100,000 instances on three members, and kills the leader
        consul      heartbeats, lists, memory and KV puts of Consul; the time from a change to
                    10,000 blocking queries, and from the end of 1,000 sessions to free locks
        fill        new members take all keys, by transactions of 100 puts
        catch-up    puts beside a watcher that lags far behind, and without it
        purge       puts beside a delete of all keys, and beside their compaction
        cold        puts in the first ten seconds of new processes
        failover    kill -9 of the leader to the first answered put, and the speed after it
        restart     kill -9 to the first answered put
        size        memory and disk for the keys\
      """
    },
    footer =
        "Growth curves: give several values, such as 10,100,1000, to one of --keys, --value-size,"
            + " --versions, --leases, --watchers, --instances, --clients and --members. Each value"
            + " gets new servers. Set --rate, so that all latencies are taken at the same rate.")
final class BenchCommand implements Command {

  private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "LOAD", description = "see above [the calls of a service registry]")
  private List<String> loads = new ArrayList<>();

  @Option(
      names = "--engine-option",
      paramLabel = "ENGINE.NAME=VALUE",
      description = "a setting of one engine; may be repeated")
  private List<String> engineOptions = new ArrayList<>();

  @Override
  public int run(Invocation invocation) {
    ParseResult parsed = spec.commandLine().getParseResult();
    Map<String, String> options = new HashMap<>();
    for (OptionSpec option : parsed.matchedOptions()) {
      String name = option.longestName().substring("--".length());
      options.put(
          name, option.isMultiValue() ? String.join("\n", engineOptions) : option.getValue());
    }
    checkEngineOptions(options);
    String line = "./mooring " + String.join(" ", parsed.originalArgs());
    Benchmark.Program program =
        new Benchmark.Program(
            List.copyOf(Program.engineNames()), Program.javaCommand(), Version.MOORING);
    try {
      Benchmark.run(loads, options, line, program, invocation.out(), invocation::noteIgnored);
      return 0;
    } catch (IllegalArgumentException e) {
      throw UsageException.invalid("bench: " + e.getMessage());
    } catch (IOException e) {
      throw new StartException("bench: " + e.getMessage());
    }
  }

  /** Finds a bad option now, and not when the servers of other engines have started. */
  private static void checkEngineOptions(Map<String, String> options) {
    String given = options.get("engine-option");
    if (given == null) {
      return;
    }
    Engines engines = Plugins.engines();
    Settings settings = Settings.resolve(Map.of("engine-option", given), Map.of());
    NodeConfig config = NodeConfig.read(settings, engines.names());
    String chosen = options.getOrDefault("engines", String.join(",", engines.names()));
    for (String name : chosen.toLowerCase(Locale.ROOT).split(",", -1)) {
      if (engines.names().contains(name)) {
        engines.configure(name, config);
      }
    }
  }

  /** Declares the options as texts: the benchmark reads them once for each step of a curve. */
  @Spec
  void declareOptions(CommandSpec model) {
    spec = model;
    add("engines", "A,B", "these engines only [all]");
    add("against", "etcd", "a real etcd beside them, from the PATH; or etcd=/path/of/etcd");
    add("peer", "FILE", "for eureka the jar of a real server; for consul that program");
    add("jobs", "A,B", "of eureka and consul: heartbeats, lists or writes [all]");
    add("endpoints", "URL,...", "running members; the keys they get are deleted at the end");
    add("user", "NAME:PASSWORD", "for --endpoints");
    add("cacert", "FILE", "for --endpoints: the CA of their certificates");
    add("cert", "FILE", "for --endpoints: the certificate of the clients");
    add("key", "FILE", "its key");
    add("members", "N", "clusters of N members [1; with quiet 3]");
    add(
        "to",
        "MEMBERS",
        "who gets the requests: leader, followers or all [all; leader for one client]");
    add("keys", "N", "keys in the store [10000]");
    add("value-size", "BYTES", "of each value [256; of records 850]");
    add("values", "KIND", "random, or records that compress like those of a registry [random]");
    add("versions", "N", "of each key before the measurement: the depth of the history [1]");
    add("leases", "N", "in the store, of which renew picks any [one for each client]");
    add("order", "ORDER", "in which the keys are loaded: scattered or sorted [scattered]");
    add("behind", "N", "revisions by which the watcher of catch-up lags [500000]");
    add("clients", "N", "simulated clients, each with one request at a time [200]; of quiet [500]");
    add("library", "NAME", "the client that those of quiet imitate: go or java [go]");
    add("watchers", "N", "of watch, registry and quiet [1000, 200, 2000]");
    add(
        "instances",
        "N",
        "of registry, which always uses all members, catalogue and quiet [1000, 100000, 5000]");
    add(
        "rate",
        "N",
        "requests or changes a second for latency [half of what the slowest can; quiet: 50]");
    add("rounds", "N", "turns of each target [3; quiet: 1]");
    add("seconds", "N", "length of each of the two phases of a turn [3]; of quiet [180]");
    add("idle", "SECONDS", "for which the members of quiet have no clients at first [60]");
    add("warm-up", "SECONDS", "longest warm-up; it ends when the rate no longer rises [15]");
    add("threads", "N", "of the load generator [a quarter of the cores]");
    add("data-dir", "DIRECTORY", "for the servers' data; choose the disk that you mean");
    add("output", "FILE", "the page, with its figures as JSON beside it [mooring-bench-TIME.html]");
    add("markdown", "FILE", "the page as Markdown, too");
  }

  private void add(String name, String label, String help) {
    spec.addOption(
        OptionSpec.builder("--" + name)
            .type(String.class)
            .paramLabel(label)
            .description(help)
            .build());
  }
}
