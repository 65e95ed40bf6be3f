package io.mooring.bench.load;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One watcher of all keys of the benchmark that begins in the past, on a connection of its own. */
public final class HistoryWatch implements AutoCloseable {
  private static final int CONNECT_SECONDS = 10;

  private final EventLoop loop;
  private final Link link;
  private final Watcher watcher;

  private HistoryWatch(Connector connector, List<Endpoint> endpoints) {
    loop = connector.nextLoop();
    link = new Link(connector, loop, endpoints, 0);
    Watcher.Observer anyValues =
        new Watcher.Observer() {
          @Override
          public boolean valuesAreNumbered() {
            return false;
          }
        };
    watcher = new Watcher(link, KeySpace.PREFIX, anyValues);
  }

  /**
   * Begins to watch.
   *
   * @param revision of the first event, 1 or more
   * @throws IOException when the target cannot be reached
   */
  public static HistoryWatch open(Connector connector, List<Endpoint> endpoints, long revision)
      throws IOException {
    HistoryWatch watch = new HistoryWatch(connector, endpoints);
    Load.await(watch.link.connect(), CONNECT_SECONDS);
    watch.loop.execute(
        () -> {
          watch.watcher.startAt(revision);
          watch.link.flush();
        });
    return watch;
  }

  /** Returns how many events have arrived. */
  public long events() {
    return CompletableFuture.supplyAsync(watcher::eventCount, loop).join();
  }

  @Override
  public void close() {
    loop.execute(link::close);
  }
}
