package io.mooring.bench.load;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.support.Waits;
import io.netty.channel.EventLoop;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Programs that come and go. Each opens a connection of its own, follows a few services of a {@link
 * Registry}, and leaves. They run on one event loop; the public methods are for any thread.
 */
public final class Programs implements AutoCloseable {
  /** That each program follows. */
  public static final int SERVICES = 5;

  private final Connector connector;
  private final EventLoop loop;
  private final List<Endpoint> members;
  private final RegistryShape shape;
  private final int atOnce;
  private final Set<Link> running = new HashSet<>();
  private boolean closed;

  public Programs(Connector connector, List<Endpoint> members, RegistryShape shape, int atOnce) {
    this.connector = connector;
    this.loop = connector.nextLoop();
    this.members = members;
    this.shape = shape;
    this.atOnce = atOnce;
  }

  /**
   * Programs that have a token connect and watch.
   *
   * @param more whether the program with a number is to run
   * @return how many have
   */
  public CompletableFuture<Integer> connect(IntPredicate more) {
    return run(more, this::watch);
  }

  /** Like {@link #connect}, but each program first logs in, and lists its services. */
  public CompletableFuture<Integer> start(IntPredicate more) {
    return run(
        more,
        (link, prefixes) ->
            connector
                .logIn(Objects.requireNonNull(link.usable(), "the member closed a connection"))
                .thenCompose(in -> Waits.all(prefixes.stream().map(link::list).toList()))
                .thenCompose(listed -> watch(link, prefixes)));
  }

  private CompletableFuture<Integer> run(
      IntPredicate more, BiFunction<Link, List<String>, CompletableFuture<Void>> job) {
    Lanes lanes =
        new Lanes(
            number -> !closed && more.test(number),
            number -> {
              Link link = new Link(connector, loop, members, number);
              running.add(link);
              return link.connect()
                  .thenCompose(open -> job.apply(link, prefixes(number)))
                  .whenCompleteAsync(
                      (done, failure) -> {
                        running.remove(link);
                        link.close();
                      },
                      loop);
            });
    return lanes.start(atOnce, loop).thenApply(end -> lanes.started());
  }

  private List<String> prefixes(int program) {
    return IntStream.range(program * SERVICES, (program + 1) * SERVICES)
        .mapToObj(service -> shape.prefix(service % shape.services()))
        .toList();
  }

  private CompletableFuture<Void> watch(Link link, List<String> prefixes) {
    Watcher watcher = new Watcher(link, prefixes.get(0), null);
    prefixes.stream().skip(1).forEach(prefix -> watcher.add(prefix, null));
    return Watcher.startAll(List.of(watcher), Runnable::run, 0);
  }

  /** Ends the programs that still run, whose futures then never complete. */
  @Override
  public void close() {
    loop.execute(
        () -> {
          closed = true;
          running.forEach(Link::close);
        });
  }
}
