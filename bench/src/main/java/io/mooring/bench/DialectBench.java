package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Http1Connections;
import io.mooring.bench.load.EndingSessions;
import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.load.HttpCalls.Call;
import io.mooring.bench.load.HttpCalls.Reply;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.OtherRegistry;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.RegistryServer;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One member in the protocol of Eureka or Consul, beside a real server of that. */
final class DialectBench implements Workload {

  private static final int INSTANCES = 1_000;
  private static final int LANES = 64;
  private static final int TTL_SECONDS = 3_600;
  private static final int WAITING_QUERIES = 10_000;
  private static final int READY_ATTEMPTS = 600;
  private static final int POLL_MS = 200;
  private static final int WAKE_WARM_UPS = 2;

  /** The time in which the server takes in the blocking queries. */
  private static final int SETTLE_MS = 2_000;

  /** About how long a server starts and takes its first registrations. */
  private static final int NEW_SERVER_SECONDS = 12;

  /** A part of the load that can be measured alone. */
  enum Job {
    HEARTBEATS,
    /** For Consul also blocking queries. */
    LISTS,
    WRITES
  }

  record Server(String name, int port, List<Long> processes) {}

  @FunctionalInterface
  private interface Turn {
    void run(Server server) throws IOException;
  }

  private final OtherRegistry protocol;
  private final BenchOptions options;
  private final Connector connector;
  private final Progress progress;
  private final int instances;
  private final Set<Job> jobs;
  private final WarmUp warmUp;
  private final DialectWriteJobs writes;
  private List<Report.TargetFacts> peers = List.of();
  private final Metric heartbeats =
      new Metric("Heartbeats", "from 64 connections", Unit.PER_SECOND, true);
  private final Metric lists =
      new Metric("Lists", "from 64 connections, which accept gzip", Unit.PER_SECOND, true);
  private final Metric memory =
      new Metric("Memory", "after each round, without files", Unit.BYTES, false);
  private final Metric toQueries =
      new Metric(
          "Change to the last blocking query",
          "from sending a registration until all that wait for its service have their answer",
          Unit.MICROSECONDS,
          false);

  DialectBench(String name, BenchOptions options, Connector connector, Progress progress) {
    this.protocol = OtherRegistry.valueOf(name.toUpperCase(Locale.ROOT));
    this.options = options;
    this.connector = connector;
    this.progress = progress;
    this.instances = options.instances(INSTANCES);
    this.warmUp = new WarmUp(options.warmUpSeconds(), progress);
    this.jobs = options.jobs();
    this.writes = new DialectWriteJobs(protocol, options, warmUp, instances);
  }

  /** Returns about how long one target takes with a peer, beside its start. */
  static double seconds(String name, BenchOptions options) {
    int perJob = options.warmUpSeconds() + options.rounds() * options.seconds();
    int perRound = name.equals("consul") ? EndingSessions.LIFE_SECONDS : NEW_SERVER_SECONDS;
    int ofWrites = options.jobs().contains(Job.WRITES) ? options.rounds() * perRound : 0;
    return 60 + 2.0 * (options.jobs().size() * perJob + ofWrites);
  }

  @Override
  public int progressSteps(int rounds) {
    boolean hasWrites = jobs.contains(Job.WRITES);
    boolean hasReads = jobs.contains(Job.HEARTBEATS) || jobs.contains(Job.LISTS);
    int ofServer = 1 + jobs.size() + (hasReads ? rounds : 0) + (hasWrites ? rounds : 0);
    int ofNewServers = protocol == OtherRegistry.EUREKA && hasWrites ? rounds : 0;
    int ofQueries =
        protocol == OtherRegistry.CONSUL && jobs.contains(Job.LISTS) ? WAKE_WARM_UPS + rounds : 0;
    return (options.peer() == null ? 1 : 2) * ofServer + ofNewServers + ofQueries;
  }

  @Override
  public void warmUp(Subject subject) {
    // The members that are measured do not run yet.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Subject subject = subjects.get(0);
    try (HttpCalls calls = new HttpCalls(LANES)) {
      measureWarm(calls, subject);
      if (protocol == OtherRegistry.EUREKA && jobs.contains(Job.WRITES)) {
        for (int round = 1; round <= options.rounds(); round++) {
          progress.step("eureka: new servers, %d of %d".formatted(round, options.rounds()));
          measureNew(calls, subject);
        }
      }
    }
    return new Section(
        protocol.word(),
        ("%,d instances in services of %d, on one server. A list is the whole registry for Eureka,"
                + " and one service for Consul, where %,d blocking queries wait in the end.")
            .formatted(instances, OtherRegistry.PER_SERVICE, options.watchers(WAITING_QUERIES)),
        Stream.concat(Stream.of(heartbeats, lists, memory, toQueries), writes.metrics().stream())
            .filter(it -> !it.targets().isEmpty())
            .toList(),
        List.of(),
        warmUp.curves(),
        WarmUp.STEP_MS,
        warmUp.warnings());
  }

  @Override
  public List<Report.TargetFacts> peers() {
    return peers;
  }

  private void measureWarm(HttpCalls calls, Subject subject) throws IOException {
    int port = RegistryServer.freePort();
    try (Subject member = startMember(subject, port);
        RegistryServer peer = startPeer()) {
      List<Server> servers = new ArrayList<>();
      servers.add(new Server(subject.target.name(), port, member.target.processes()));
      if (peer != null) {
        servers.add(serverOf(peer));
        peers = List.of(new Report.TargetFacts(protocol.word(), peer.name(), "its defaults"));
      }
      for (Server server : servers) {
        progress.step(protocol.word() + ": the instances register, " + server.name);
        fill(calls, server.port);
      }
      if (jobs.contains(Job.HEARTBEATS) || jobs.contains(Job.LISTS)) {
        compare(servers, this::warmUpHeartbeatsAndLists, this::measureHeartbeatsAndLists);
      }
      if (protocol == OtherRegistry.CONSUL && jobs.contains(Job.LISTS)) {
        wake(calls, servers.get(0));
      }
      // Last, since they grow the heaps.
      if (jobs.contains(Job.WRITES)) {
        compare(servers, writes::warmUp, server -> writes.measure(calls, server));
      }
    }
  }

  /** Each server runs alone, and is measured as soon as it has taken one registration. */
  private void measureNew(HttpCalls calls, Subject subject) throws IOException {
    int port = RegistryServer.freePort();
    try (Subject member = startMember(subject, port)) {
      awaitReady(calls, port);
      writes.measureNew(new Server(subject.target.name(), port, member.target.processes()));
    }
    try (RegistryServer peer = startPeer()) {
      if (peer != null) {
        awaitReady(calls, peer.port());
        writes.measureNew(serverOf(peer));
      }
    }
  }

  private Subject startMember(Subject subject, int port) throws IOException {
    List<String> flags = List.of("--listen-" + protocol.word() + "=127.0.0.1:" + port);
    return Subject.prepare(
        subject.servers().startVariant(protocol.word(), flags),
        connector,
        options.space(),
        options);
  }

  private Server serverOf(RegistryServer peer) {
    return new Server(protocol.word(), peer.port(), List.of(peer.pid()));
  }

  private @Nullable RegistryServer startPeer() throws IOException {
    Path program = options.peer();
    if (program == null) {
      return null;
    }
    return protocol == OtherRegistry.EUREKA
        ? RegistryServer.eureka(program)
        : RegistryServer.consul(program);
  }

  /** Warms the servers up, and gives each a turn in every round. Another one begins each round. */
  private void compare(List<Server> servers, Turn prepare, Turn measure) throws IOException {
    for (Server server : servers) {
      prepare.run(server);
    }
    for (int round = 0; round < options.rounds(); round++) {
      for (int i = 0; i < servers.size(); i++) {
        Server server = servers.get((i + round) % servers.size());
        progress.step(
            "%s: %d of %d, %s"
                .formatted(protocol.word(), round + 1, options.rounds(), server.name));
        measure.run(server);
      }
    }
  }

  private void warmUpHeartbeatsAndLists(Server server) throws IOException {
    if (jobs.contains(Job.HEARTBEATS)) {
      warmUp(server, "heartbeats", i -> protocol.heartbeat(server.port, i));
    }
    if (jobs.contains(Job.LISTS)) {
      warmUp(server, "lists", i -> protocol.list(server.port, i));
    }
  }

  private void measureHeartbeatsAndLists(Server server) throws IOException {
    Load.Progress timed = (elapsed, replies) -> elapsed >= options.seconds();
    if (jobs.contains(Job.HEARTBEATS)) {
      heartbeats.add(server.name, rate(server, i -> protocol.heartbeat(server.port, i), timed));
    }
    if (jobs.contains(Job.LISTS)) {
      lists.add(server.name, rate(server, i -> protocol.list(server.port, i), timed));
    }
    memory.add(server.name, ProcessUsage.of(server.processes).privateKib() * 1024.0);
  }

  private void awaitReady(HttpCalls calls, int port) throws IOException {
    until(calls, protocol.register(port, 0, TTL_SECONDS), reply -> true);
  }

  /** Registers the instances, and waits until the lists have them. */
  private void fill(HttpCalls calls, int port) throws IOException {
    awaitReady(calls, port);
    calls.run(
        () ->
            calls.repeat(
                LANES,
                i -> i < instances,
                i -> calls.expect(protocol.register(port, i, TTL_SECONDS))));
    for (int i = 0;
        i < instances;
        i += protocol == OtherRegistry.EUREKA ? instances : OtherRegistry.PER_SERVICE) {
      int expected =
          protocol == OtherRegistry.EUREKA
              ? instances
              : Math.min(OtherRegistry.PER_SERVICE, instances - i);
      until(calls, protocol.list(port, i), body -> protocol.count(body) == expected);
    }
  }

  private static void until(HttpCalls calls, Call call, Predicate<Buffer> wanted)
      throws IOException {
    for (int attempt = 0; attempt < READY_ATTEMPTS; attempt++) {
      if (calls.run(
          () -> calls.expect(call).map(reply -> wanted.test(reply.body())).otherwise(false))) {
        return;
      }
      calls.run(() -> calls.delay(POLL_MS));
    }
    throw new IOException(call.path() + " does not give the expected answer");
  }

  private void warmUp(Server server, String what, IntFunction<Call> call) throws IOException {
    warmUp.run(
        server.name + " (" + what + ")",
        () -> ProcessUsage.compilerMs(server.processes),
        trend ->
            rate(
                server,
                call,
                (elapsed, replies) ->
                    trend.mayStop(elapsed, replies) || elapsed >= options.warmUpSeconds()));
  }

  /** Sends the requests of all instances in turn, and returns the replies a second. */
  private double rate(Server server, IntFunction<Call> call, Load.Progress until)
      throws IOException {
    List<byte[]> requests =
        IntStream.range(0, instances)
            .mapToObj(call)
            .map(it -> Http1Connections.request(it.method().name(), it.path()))
            .toList();
    try (Http1Connections connections = new Http1Connections(server.port)) {
      long startNs = System.nanoTime();
      long replies = 0;
      double seconds;
      do {
        while (connections.waiting() < LANES) {
          connections.send(requests.get((int) ((replies + connections.waiting()) % instances)));
        }
        replies += connections.receive();
        seconds = (System.nanoTime() - startNs) / 1e9;
      } while (!until.mayStop(seconds, replies));
      return replies / seconds;
    }
  }

  /** Queries wait for a service that has one instance. The first rounds are a warm-up. */
  private void wake(HttpCalls calls, Server server) throws IOException {
    int queries = options.watchers(WAITING_QUERIES);
    int number = (instances / OtherRegistry.PER_SERVICE + 1) * OtherRegistry.PER_SERVICE;
    Call list = protocol.list(server.port, number);
    try (Http1Connections connections = new Http1Connections(server.port)) {
      calls.run(() -> calls.expect(protocol.register(server.port, number, TTL_SECONDS)));
      for (int round = -WAKE_WARM_UPS; round < options.rounds(); round++) {
        progress.step("consul: %,d blocking queries, %s".formatted(queries, server.name));
        String index = calls.run(() -> calls.expect(list)).index();
        byte[] query = Http1Connections.request("GET", list.path() + "&index=" + index);
        for (int i = 0; i < queries; i++) {
          connections.send(query);
        }
        if (connections.receive(SETTLE_MS) > 0) {
          throw new IOException("a blocking query has ended before the change");
        }
        Call change = protocol.register(server.port, number, 2 * TTL_SECONDS + round);
        long startNs = System.nanoTime();
        Future<Reply> changed = calls.start(() -> calls.expect(change));
        while (connections.waiting() > 0) {
          connections.receive();
        }
        if (round >= 0) {
          toQueries.add(server.name, (System.nanoTime() - startNs) / 1e3);
        }
        HttpCalls.await(changed);
      }
    }
  }
}
