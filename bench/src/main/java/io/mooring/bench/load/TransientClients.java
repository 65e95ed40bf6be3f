package io.mooring.bench.load;

import io.mooring.loadclient.ConcurrentSteps;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Waits;
import io.netty.channel.EventLoop;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Short-lived clients. Each opens its own connection, watches a few services of a {@link
 * RegistryClients}, and disconnects. They run on one event loop; the public methods may be called
 * from any thread.
 */
public final class TransientClients implements AutoCloseable {
  /** Number of services that each client watches. */
  public static final int SERVICES_PER_CLIENT = 5;

  /** What a client does once it has connected. */
  private interface Job {
    CompletableFuture<Void> run(ClientChannel channel, List<String> prefixes);
  }

  private final GrpcConnector connector;
  private final EventLoop loop;
  private final List<Endpoint> members;
  private final RegistryShape shape;
  private final int concurrency;
  private final Set<ClientChannel> running = new HashSet<>();
  private boolean closed;

  public TransientClients(
      GrpcConnector connector, List<Endpoint> members, RegistryShape shape, int concurrency) {
    this.connector = connector;
    this.loop = connector.nextLoop();
    this.members = members;
    this.shape = shape;
    this.concurrency = concurrency;
  }

  /**
   * Runs clients that already have a token, and only connect and watch.
   *
   * @param shouldContinue whether to run the client with a given number
   * @return the number of clients that ran
   */
  public CompletableFuture<Integer> runConnections(IntPredicate shouldContinue) {
    return run(shouldContinue, this::watch);
  }

  /** Like {@link #runConnections}, but each client first authenticates and lists its services. */
  public CompletableFuture<Integer> runStartups(IntPredicate shouldContinue) {
    return run(shouldContinue, this::startUp);
  }

  private CompletableFuture<Integer> run(IntPredicate shouldContinue, Job job) {
    ConcurrentSteps lanes =
        new ConcurrentSteps(
            number -> !closed && shouldContinue.test(number), number -> runOne(number, job));
    return lanes.start(concurrency, loop).thenApply(end -> lanes.startedCount());
  }

  private CompletableFuture<Void> runOne(int number, Job job) {
    ClientChannel channel = new ClientChannel(connector, loop, members, number);
    running.add(channel);
    return channel
        .connect()
        .thenCompose(open -> job.run(channel, prefixes(number)))
        .whenCompleteAsync(
            (done, failure) -> {
              running.remove(channel);
              channel.close();
            },
            loop);
  }

  private List<String> prefixes(int client) {
    return IntStream.range(client * SERVICES_PER_CLIENT, (client + 1) * SERVICES_PER_CLIENT)
        .mapToObj(service -> shape.prefix(service % shape.services()))
        .toList();
  }

  private CompletableFuture<Void> startUp(ClientChannel channel, List<String> prefixes) {
    return connector
        .logIn(Objects.requireNonNull(channel.nextConnection(), "the member closed a connection"))
        .thenCompose(in -> Waits.all(prefixes.stream().map(channel::list).toList()))
        .thenCompose(listed -> watch(channel, prefixes));
  }

  private CompletableFuture<Void> watch(ClientChannel channel, List<String> prefixes) {
    ResumingWatcher watcher = new ResumingWatcher(channel, prefixes.get(0), null);
    prefixes.stream().skip(1).forEach(prefix -> watcher.add(prefix, null));
    return ResumingWatcher.startAll(List.of(watcher), Runnable::run, 0);
  }

  /** Closes the clients that are still running. Their futures never complete. */
  @Override
  public void close() {
    loop.execute(() -> {
      closed = true;
      running.forEach(ClientChannel::close);
    });
  }
}
