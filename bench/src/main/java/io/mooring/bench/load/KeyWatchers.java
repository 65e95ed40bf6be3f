package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.support.Waits;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Watchers that divide the keys of the benchmark among them, and count their events. */
public final class KeyWatchers implements AutoCloseable {
  private static final int MOST_CONNECTIONS = 10;
  private static final int WAIT_SECONDS = 60;

  private final EventLoop loop;
  private final List<Link> links = new ArrayList<>();
  private final List<Watcher> watchers = new ArrayList<>();

  /**
   * Begins to watch, and waits until the server has accepted all watches.
   *
   * @param revision of the first event; 0 for the next change
   */
  public KeyWatchers(
      Connector connector, List<Endpoint> members, KeySpace space, int count, long revision)
      throws IOException {
    loop = connector.nextLoop();
    for (int i = 0; i < Math.min(count, MOST_CONNECTIONS); i++) {
      links.add(new Link(connector, loop, members, i));
    }
    Accepted[] accepted = new Accepted[count];
    for (int i = 0; i < count; i++) {
      accepted[i] = new Accepted();
      ByteString from = space.key((int) ((long) space.count() * i / count));
      ByteString to = space.key((int) ((long) space.count() * (i + 1) / count));
      watchers.add(new Watcher(links.get(i % links.size()), from, to, accepted[i]));
    }
    loop.execute(() -> watchers.forEach(watcher -> watcher.startAt(revision)));
    try {
      Waits.await(CompletableFuture.allOf(accepted), WAIT_SECONDS);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private static final class Accepted extends CompletableFuture<Boolean>
      implements Watcher.Observer {
    @Override
    public void accepted() {
      complete(true);
    }

    @Override
    public boolean valuesAreNumbered() {
      return false;
    }
  }

  /** Returns how many events have arrived. */
  public long events() {
    return CompletableFuture.supplyAsync(
            () -> watchers.stream().mapToLong(Watcher::eventCount).sum(), loop)
        .join();
  }

  @Override
  public void close() {
    loop.execute(() -> links.forEach(Link::close));
  }
}
