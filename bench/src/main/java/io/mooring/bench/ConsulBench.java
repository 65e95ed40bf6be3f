package io.mooring.bench;

import io.mooring.bench.load.CompatibilityApiLoad;
import io.mooring.bench.load.ExpiringSessions;
import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.load.HttpCalls.Reply;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.Http1Connections;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.RegistryProtocol;
import io.vertx.core.Future;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures heartbeats, lists, blocking queries, puts and sessions through the Consul API. */
@Command(
    name = "consul",
    header = "Consul API: heartbeats, lists, blocking queries, puts and sessions",
    description =
        "Measures one member through the Consul API. To compare with Consul, pass its executable as"
            + " --peer. The lists job also measures how long a change takes to reach all blocking"
            + " queries, and the writes job how long locks take to be released after many sessions"
            + " expire. Uses lmdb unless --engines is set.")
final class ConsulBench extends CompatibilityApiBench {

  private static final RegistryProtocol CONSUL = RegistryProtocol.CONSUL;
  private static final int BLOCKING_QUERY_WARM_UP_ROUNDS = 2;

  /** Time allowed for the server to accept the blocking queries. */
  private static final int SETTLE_MS = 2_000;

  @Option(
      names = "--watchers",
      description = "Number of blocking queries waiting on one service [10000]")
  private int queries = 10_000;

  private final Metric toQueries =
      metrics.time(
          "Change to the last blocking query",
          "from sending a registration until all blocking queries on its service return");
  private final Metric puts =
      metrics.rate(
          "KV puts",
          Text.format(
              "%d-byte values, %,d keys, 64 connections",
              CompatibilityApiLoad.VALUE_BYTES, CompatibilityApiLoad.KEYS));
  private final Metric writeCpu = declareWriteCpu();
  private final Metric lastLock =
      metrics.time(
          "Last lock free",
          "after one lock-holding session per instance has expired, all at the same time");

  ConsulBench(WorkloadContext context) {
    super(CONSUL, context);
  }

  @Override
  void validateOptions() {
    if (!isSelected(Job.LISTS)) {
      unusedOptions.add("--watchers");
    }
  }

  @Override
  void awaitLists(HttpCalls calls, int port) throws IOException {
    for (int first = 0; first < instances; first += RegistryProtocol.INSTANCES_PER_SERVICE) {
      awaitList(
          calls, port, first, Math.min(RegistryProtocol.INSTANCES_PER_SERVICE, instances - first));
    }
  }

  @Override
  void measureApiSpecificReads(HttpCalls calls, Server member) throws IOException {
    if (isSelected(Job.LISTS)) {
      measureBlockingQueries(calls, member);
    }
  }

  /**
   * Measures how long a change takes to wake all blocking queries on a service with one instance.
   * The first rounds are a warm-up.
   */
  private void measureBlockingQueries(HttpCalls calls, Server server) throws IOException {
    int instance =
        (instances / RegistryProtocol.INSTANCES_PER_SERVICE + 1)
            * RegistryProtocol.INSTANCES_PER_SERVICE;
    HttpCall list = CONSUL.list(server.port(), instance);
    try (Http1Connections connections = new Http1Connections(server.port())) {
      calls.run(
          () -> calls.sendExpectingSuccess(CONSUL.register(server.port(), instance, TTL_SECONDS)));
      for (int round = -BLOCKING_QUERY_WARM_UP_ROUNDS; round < rounds.count(); round++) {
        progress.startStep(Text.format("consul: %,d blocking queries, %s", queries, server.name()));
        String index = calls.run(() -> calls.sendExpectingSuccess(list)).index();
        byte[] query = Http1Connections.request("GET", list.path() + "&index=" + index, "");
        for (int i = 0; i < queries; i++) {
          connections.send(query);
        }
        if (connections.receive(SETTLE_MS) > 0) {
          throw new IOException("a blocking query returned before the change was made");
        }
        HttpCall change = CONSUL.register(server.port(), instance, 2 * TTL_SECONDS + round);
        long startNs = System.nanoTime();
        Future<Reply> changed = calls.start(() -> calls.sendExpectingSuccess(change));
        connections.awaitResponses();
        if (round >= 0) {
          toQueries.add(server.name(), (System.nanoTime() - startNs) / 1e3);
        }
        HttpCalls.await(changed);
      }
    }
  }

  @Override
  void warmUpWrites(Server server) throws IOException {
    try (CompatibilityApiLoad writes = new CompatibilityApiLoad(server.port())) {
      warmUp.run(
          server.name() + " (writes)", server::compilerMs, trend -> writes.put(untilWarm(trend)));
    }
  }

  @Override
  void measureWrites(HttpCalls calls, Server server) throws IOException {
    try (CompatibilityApiLoad writes = new CompatibilityApiLoad(server.port())) {
      double beforeMs = server.cpuMs();
      long startNs = System.nanoTime();
      long count = writes.put((elapsed, sent) -> elapsed >= seconds);
      puts.add(server.name(), 1e9 * count / (System.nanoTime() - startNs));
      writeCpu.add(server.name(), 1e3 * (server.cpuMs() - beforeMs) / count);
    }
    long lateNs = new ExpiringSessions(calls, server.port(), instances).run();
    lastLock.add(server.name(), lateNs / 1e3);
  }

  @Override
  String describeApi() {
    return isSelected(Job.LISTS)
        ? Text.format(
            "Each list returns one service. A change wakes %,d blocking queries.", queries)
        : "";
  }
}
