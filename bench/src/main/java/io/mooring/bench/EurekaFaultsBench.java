package io.mooring.bench;

import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.RegistryServer;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.RegistryProtocol;
import io.mooring.loadclient.Waits;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Kills the leader of a three-member cluster while many Eureka instances send heartbeats. */
@Command(
    name = "eureka-faults",
    header = "Eureka API: heartbeats during a leader failure",
    description =
        "Registers and renews many instances on three members through the Eureka API, kills the"
            + " leader, and checks that no instance is lost.")
final class EurekaFaultsBench extends Workload {

  private static final RegistryProtocol EUREKA = RegistryProtocol.EUREKA;
  private static final int MEMBERS = 3;
  private static final int CONCURRENCY = 128;
  private static final int INTERVAL_MS = 30_000;
  private static final int TTL_SECONDS = 90;
  private static final int RETRY_MS = 100;

  @Option(names = "--instances", description = "Number of instances [100000]")
  private int instances = 100_000;

  @Option(
      names = "--seconds",
      description = "Time to keep running after the kill; should exceed the lease TTL [120s]")
  private double seconds = 120;

  private final Metric registration = metrics.time("Registration", "all instances");
  private final Metric notFoundHeartbeats = metrics.count("Heartbeats answered with 404", "");
  private final Metric missing =
      metrics.count("Missing in the end", "from the full registry listing");
  private final Metric memory = metrics.bytes("Memory", "the two remaining members");
  private final List<Integer> ports = new ArrayList<>();
  private final AtomicInteger registered = new AtomicInteger();
  private final AtomicInteger notFoundCount = new AtomicInteger();
  private volatile boolean stopped;

  EurekaFaultsBench(WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS_OF_ONE_ENGINE);
    schedule = Runner.Schedule.FIRST_TARGET;
  }

  @Override
  void measure(Turn turn) throws IOException {
    List<List<String>> flags = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      ports.add(RegistryServer.freePort());
      flags.add(List.of("--listen-eureka=127.0.0.1:" + ports.get(i)));
    }
    try (ConnectedTarget cluster = turn.target.startVariant(name(), flags);
        HttpCalls calls = new HttpCalls(2 * CONCURRENCY)) {
      run(turn, cluster, calls);
    }
  }

  @Override
  String describe() {
    return Text.format(
        "%,d Eureka instances renew every 30 s on three members, and the leader is killed.",
        instances);
  }

  private void run(Turn turn, ConnectedTarget cluster, HttpCalls calls) throws IOException {
    progress.startStep(name() + ": registering instances");
    long startNs = System.nanoTime();
    Future<Void> renewals =
        calls.start(() -> calls.repeat(1, round -> !stopped, round -> renewAll(calls)));
    calls.forAll(
        CONCURRENCY,
        instances,
        i ->
            sendWithFailover(calls, i, port -> EUREKA.register(port, i, TTL_SECONDS))
                .onSuccess(status -> registered.incrementAndGet()));
    turn.record(registration, (System.nanoTime() - startNs) / 1e3);
    progress.startStep(name() + ": killing the leader");
    int leader = cluster.leader();
    cluster.servers().kill(leader);
    Waits.pause((long) (1_000 * seconds));
    stopped = true;
    HttpCalls.await(renewals);
    double anonymousKib = cluster.target.usage().anonymousKib();
    Buffer list =
        calls
            .run(
                () -> calls.sendExpectingSuccess(EUREKA.list(ports.get((leader + 1) % MEMBERS), 0)))
            .body();
    turn.record(notFoundHeartbeats, notFoundCount.get());
    turn.record(missing, instances - EUREKA.countHealthy(list));
    turn.record(memory, anonymousKib * 1024.0);
  }

  /**
   * Sends one heartbeat per instance, spread over one interval. While registration is still in
   * progress, skips the newest instances, whose registrations may not have completed.
   */
  private Future<?> renewAll(HttpCalls calls) {
    int count = registered.get() == instances ? instances : registered.get() * 9 / 10;
    long startNs = System.nanoTime();
    IntFunction<Future<?>> renew =
        i -> {
          long dueMs = (long) INTERVAL_MS * i / count - (System.nanoTime() - startNs) / 1_000_000;
          Future<Void> due = dueMs > 0 ? calls.delay(dueMs) : Future.succeededFuture();
          return due.compose(
                  ignored -> sendWithFailover(calls, i, port -> EUREKA.heartbeat(port, i)))
              .onSuccess(status -> notFoundCount.addAndGet(status == 404 ? 1 : 0));
        };
    return count == 0
        ? calls.delay(INTERVAL_MS)
        : calls.repeat(CONCURRENCY, i -> i < count && !stopped, renew);
  }

  /** Sends a request, failing over from one member to the next as Eureka's client does. */
  private Future<Integer> sendWithFailover(
      HttpCalls calls, int memberIndex, IntFunction<HttpCall> call) {
    return calls
        .send(call.apply(ports.get(memberIndex % MEMBERS)))
        .map(HttpCalls.Reply::status)
        .otherwise(0)
        .compose(status -> {
          if (stopped || (status != 0 && status != 503)) {
            return Future.succeededFuture(status);
          }
          Future<Void> pause = status == 0 ? Future.succeededFuture() : calls.delay(RETRY_MS);
          return pause.compose(ignored -> sendWithFailover(calls, memberIndex + 1, call));
        });
  }
}
