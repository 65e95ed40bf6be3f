package io.mooring.cli.training;

import io.mooring.loadclient.ConcurrentSteps;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.GrpcConnector.Credentials;
import io.mooring.loadclient.Pacer;
import io.mooring.loadclient.Waits;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * Runs {@link Client}s on one event loop, and counts their responses. It measures nothing and
 * retries nothing: a failed request has still exercised the server. Closing the driver stops all of
 * its traffic.
 */
final class Driver implements AutoCloseable {

  private static final int CONNECT_TIMEOUT_SECONDS = 60;

  final GrpcConnector connector;
  final EventLoop loop;
  private final List<Endpoint> members;
  private final AtomicLong responses = new AtomicLong();
  private final Map<String, Long> failures = new ConcurrentHashMap<>();
  private volatile boolean closed;

  Driver(List<Endpoint> members, Credentials credentials) throws IOException {
    this.connector = new GrpcConnector(1, credentials);
    this.loop = connector.nextLoop();
    this.members = members;
  }

  /** Connects one client. Clients are spread across the members by their number. */
  CompletableFuture<Client> connectOne(GrpcConnector via, int number) {
    return via.connect(loop, members.get(number % members.size()))
        .thenApplyAsync(connection -> new Client(this, connection), loop);
  }

  /** Connects clients, and waits for them. */
  List<Client> connect(GrpcConnector via, int count) throws IOException {
    List<CompletableFuture<Client>> clients = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      clients.add(connectOne(via, i));
    }
    Waits.await(Waits.all(clients), CONNECT_TIMEOUT_SECONDS);
    return clients.stream().map(CompletableFuture::join).toList();
  }

  /** Runs numbered steps in a closed loop, and returns how many ran. */
  CompletableFuture<Integer> repeat(
      int concurrency, IntPredicate shouldContinue, IntFunction<CompletionStage<?>> step) {
    ConcurrentSteps steps = new ConcurrentSteps(shouldContinue, step);
    return steps.start(concurrency, loop).thenApplyAsync(end -> steps.startedCount(), loop);
  }

  /** Runs an action at each arrival, in the background. */
  void pace(Pacer arrivals, Runnable action) {
    var _ = arrivals.forEach(loop, () -> closed, dueNs -> action.run());
  }

  void countResponse() {
    responses.incrementAndGet();
  }

  void countFailure(String reason) {
    failures.merge(reason, 1L, Long::sum);
  }

  String summary() {
    return "received %s responses; failures: %s".formatted(responses, failures);
  }

  @Override
  public void close() {
    closed = true;
    connector.close();
  }
}
