package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Waits;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Watchers that divide the benchmark's keys among them, and count the events they receive. */
public final class KeyWatchers implements AutoCloseable {
  private static final int MAX_CONNECTIONS = 10;
  private static final int START_TIMEOUT_SECONDS = 60;

  private final EventLoop loop;
  private final List<ClientChannel> channels = new ArrayList<>();
  private final List<ResumingWatcher> watchers = new ArrayList<>();

  /**
   * Starts the watchers, and waits until the server has accepted all watches.
   *
   * @param revision the start revision; 0 to start at the next change
   */
  public KeyWatchers(
      GrpcConnector connector, List<Endpoint> members, KeySpace space, int count, long revision)
      throws IOException {
    loop = connector.nextLoop();
    for (int i = 0; i < Math.min(count, MAX_CONNECTIONS); i++) {
      channels.add(new ClientChannel(connector, loop, members, i));
    }
    for (int i = 0; i < count; i++) {
      ByteString from = space.key((int) ((long) space.count() * i / count));
      ByteString to = space.key((int) ((long) space.count() * (i + 1) / count));
      watchers.add(new ResumingWatcher(channels.get(i % channels.size()), from, to, null));
    }
    try {
      Waits.await(ResumingWatcher.startAll(watchers, loop, revision), START_TIMEOUT_SECONDS);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Returns how many events have arrived. */
  public long events() {
    return CompletableFuture.supplyAsync(
            () -> watchers.stream().mapToLong(ResumingWatcher::eventCount).sum(), loop)
        .join();
  }

  @Override
  public void close() {
    loop.execute(() -> channels.forEach(ClientChannel::close));
  }
}
