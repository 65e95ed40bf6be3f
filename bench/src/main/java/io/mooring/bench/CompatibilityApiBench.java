package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.CompatibilityApiLoad;
import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.RegistryServer;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.RegistryProtocol;
import io.mooring.loadclient.Waits;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Measures one member through a compatibility API, optionally alongside a real Eureka or Consul
 * server. Heartbeats and lists are measured the same way for both APIs; subclasses supply the
 * writes.
 */
abstract sealed class CompatibilityApiBench extends Workload permits EurekaBench, ConsulBench {

  static final int TTL_SECONDS = 3_600;

  private static final int CONCURRENCY = 64;
  private static final int READY_TIMEOUT_SECONDS = 120;
  private static final int POLL_MS = 200;

  /** A part of the workload that {@code --jobs} can select. */
  enum Job {
    HEARTBEATS,
    /** For Consul, this includes blocking queries. */
    LISTS,
    WRITES
  }

  record Server(String name, int port, List<Long> processes) {
    double cpuMs() {
      return ProcessUsage.of(processes).cpuMs();
    }

    long compilerMs() {
      return ProcessUsage.compilerMs(processes);
    }
  }

  @Option(names = "--instances", description = "Number of registered instances [1000]")
  int instances = 1_000;

  @Option(names = "--seconds", description = "Duration of each job in a round [3s]")
  double seconds = 3;

  @Option(
      names = "--region",
      paramLabel = "NAME",
      description = "Region of the member, to measure the cost of choosing local instances")
  private String region = "";

  @Option(
      names = "--jobs",
      paramLabel = "A,B",
      split = ",",
      description = "Jobs to run: heartbeats, lists or writes [all]")
  private List<Job> jobs = new ArrayList<>();

  @Option(
      names = "--peer",
      description = "Server to compare with: a Eureka server jar or the consul executable")
  private @Nullable Path peerProgram;

  private final RegistryProtocol protocol;
  private final Metric heartbeats = metrics.rate("Heartbeats", "64 connections");
  private final Metric lists = metrics.rate("Lists", "64 connections, accepting gzip");
  private final Metric memory = metrics.bytes("Memory", "after each round");

  CompatibilityApiBench(RegistryProtocol protocol, WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS_OF_ONE_ENGINE);
    uses(rounds, warmUp);
    schedule = Runner.Schedule.FIRST_TARGET;
    this.protocol = protocol;
  }

  /** Declares the metric that both APIs have, at its place among the subclass's own. */
  final Metric declareWriteCpu() {
    return metrics.time("CPU time of a write", "on a warm server");
  }

  /** Waits until the server lists all instances. */
  abstract void awaitLists(HttpCalls calls, int port) throws IOException;

  /** Measures reads that are specific to this API. Runs only against the Mooring member. */
  void measureApiSpecificReads(HttpCalls calls, Server member) throws IOException {}

  abstract void warmUpWrites(Server server) throws IOException;

  /** Measures one round of writes on a warm server. */
  abstract void measureWrites(HttpCalls calls, Server server) throws IOException;

  final boolean isSelected(Job job) {
    return jobs.isEmpty() || jobs.contains(job);
  }

  @Override
  void measure(Turn turn) throws IOException {
    int port = RegistryServer.freePort();
    try (HttpCalls calls = new HttpCalls(CONCURRENCY);
        ConnectedTarget member = startMember(turn, port);
        RegistryServer peer = startPeerIfConfigured()) {
      List<Server> servers = new ArrayList<>();
      servers.add(new Server(turn.name, port, member.processes()));
      if (peer != null) {
        servers.add(serverOf(peer));
        additionalTargets.add(
            new Report.TargetInfo(protocol.lowerCaseName(), peer.name(), "default settings"));
      }
      for (Server server : servers) {
        progress.startStep(protocol.lowerCaseName() + ": registering instances, " + server.name);
        fill(calls, server.port);
      }
      if (isSelected(Job.HEARTBEATS) || isSelected(Job.LISTS)) {
        compare(servers, this::warmUpHeartbeatsAndLists, this::measureHeartbeatsAndLists);
      }
      measureApiSpecificReads(calls, servers.get(0));
      // Writes run last, because they grow the servers' heaps.
      if (isSelected(Job.WRITES)) {
        compare(servers, this::warmUpWrites, server -> measureWrites(calls, server));
      }
    }
  }

  /** Returns the API-specific part of the description. */
  abstract String describeApi();

  @Override
  final String describe() {
    return Text.format(
        "One server holds %,d instances, %d per service. %s",
        instances, RegistryProtocol.INSTANCES_PER_SERVICE, describeApi());
  }

  @Override
  final Section.Curves curves() {
    return warmUp.curves();
  }

  final ConnectedTarget startMember(Turn turn, int port) throws IOException {
    String listen = "--listen-" + protocol.lowerCaseName() + "=127.0.0.1:" + port;
    List<String> flags = region.isEmpty() ? List.of(listen) : List.of(listen, "--region=" + region);
    return turn.target.startVariant(protocol.lowerCaseName(), List.of(flags));
  }

  final @Nullable RegistryServer startPeerIfConfigured() throws IOException {
    if (peerProgram == null) {
      return null;
    }
    return protocol == RegistryProtocol.EUREKA
        ? RegistryServer.startEureka(peerProgram)
        : RegistryServer.startConsul(peerProgram);
  }

  final Server serverOf(RegistryServer peer) {
    return new Server(protocol.lowerCaseName(), peer.port(), List.of(peer.process().pid()));
  }

  /** Warms up the servers, then measures each once per round, rotating which goes first. */
  private void compare(
      List<Server> servers, Rounds.Action<Server> prepare, Rounds.Action<Server> measure)
      throws IOException {
    for (Server server : servers) {
      prepare.run(server);
    }
    for (int round = 0; round < rounds.count(); round++) {
      for (Server server : Rounds.order(round, servers)) {
        rounds.announce(protocol.lowerCaseName() + ":", round, server.name);
        measure.run(server);
      }
    }
  }

  private void warmUpHeartbeatsAndLists(Server server) throws IOException {
    if (isSelected(Job.HEARTBEATS)) {
      warmUp(server, "heartbeats", i -> protocol.heartbeat(server.port, i));
    }
    if (isSelected(Job.LISTS)) {
      warmUp(server, "lists", i -> protocol.list(server.port, i));
    }
  }

  private void measureHeartbeatsAndLists(Server server) throws IOException {
    ClientPool.PhaseListener timed = (elapsed, replies) -> elapsed >= seconds;
    if (isSelected(Job.HEARTBEATS)) {
      heartbeats.add(
          server.name, measureRate(server, i -> protocol.heartbeat(server.port, i), timed));
    }
    if (isSelected(Job.LISTS)) {
      lists.add(server.name, measureRate(server, i -> protocol.list(server.port, i), timed));
    }
    memory.add(server.name, ProcessUsage.of(server.processes).anonymousKib() * 1024.0);
  }

  final void awaitReady(HttpCalls calls, int port) throws IOException {
    awaitResponse(calls, protocol.register(port, 0, TTL_SECONDS), reply -> true);
  }

  /** Registers the instances and waits until all are listed. */
  private void fill(HttpCalls calls, int port) throws IOException {
    awaitReady(calls, port);
    calls.forAll(
        CONCURRENCY,
        instances,
        i -> calls.sendExpectingSuccess(protocol.register(port, i, TTL_SECONDS)));
    awaitLists(calls, port);
  }

  /** Waits until the list that contains {@code instance} has {@code expected} healthy instances. */
  final void awaitList(HttpCalls calls, int port, int instance, int expected) throws IOException {
    awaitResponse(
        calls, protocol.list(port, instance), body -> protocol.countHealthy(body) == expected);
  }

  private static void awaitResponse(HttpCalls calls, HttpCall call, Predicate<Buffer> acceptsBody)
      throws IOException {
    Waits.Condition isExpected =
        () ->
            calls.run(() ->
                calls
                    .sendExpectingSuccess(call)
                    .map(it -> acceptsBody.test(it.body()))
                    .otherwise(false));
    Waits.until(
        isExpected,
        POLL_MS,
        READY_TIMEOUT_SECONDS,
        call.path() + " did not return the expected response");
  }

  private void warmUp(Server server, String what, IntFunction<HttpCall> call) throws IOException {
    warmUp.run(
        server.name + " (" + what + ")",
        server::compilerMs,
        trend -> measureRate(server, call, untilWarm(trend)));
  }

  /**
   * Returns a listener that stops a phase when {@code trend} allows it, or at the maximum warm-up
   * time.
   */
  final ClientPool.PhaseListener untilWarm(ClientPool.PhaseListener trend) {
    return (elapsed, count) -> trend.mayStop(elapsed, count) || elapsed >= warmUp.maxSeconds();
  }

  /** Cycles through one request per instance, and returns the responses per second. */
  private double measureRate(
      Server server, IntFunction<HttpCall> call, ClientPool.PhaseListener until)
      throws IOException {
    try (CompatibilityApiLoad requests = new CompatibilityApiLoad(server.port)) {
      return requests.measureRate(instances, call, until);
    }
  }
}
