package io.mooring.bench.load;

import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Watchers that all receive the same numbered changes. They share connections, like the watches of
 * one process, and are confined to one event loop.
 */
final class WatcherGroup implements ResumingWatcher.Observer {

  /**
   * Receives a callback on the group's event loop when all of the group's watchers have received a
   * change.
   */
  @FunctionalInterface
  interface Observer {
    /**
     * Called once per change.
     *
     * @param firstNs when the first watcher received it
     * @param lastNs when the last watcher received it
     */
    void onSeenByAll(int change, long firstNs, long lastNs);
  }

  private final EventLoop loop;
  private final Observer observer;
  private final List<ClientChannel> channels = new ArrayList<>();
  private final List<ResumingWatcher> watchers = new ArrayList<>();

  /** The number of watchers that have received each change, indexed by change number. */
  private int[] deliveries = new int[1 << 10];

  /** When the first watcher received each change. */
  private long[] firstDeliveryNs = new long[deliveries.length];

  private final AtomicLong events = new AtomicLong();

  /**
   * Creates a group without starting it.
   *
   * @param connections the number of connections that the watchers share
   */
  WatcherGroup(
      GrpcConnector connector,
      EventLoop loop,
      List<Endpoint> endpoints,
      String prefix,
      int watcherCount,
      int connections,
      Observer observer) {
    this.loop = loop;
    this.observer = observer;
    for (int i = 0; i < connections; i++) {
      channels.add(new ClientChannel(connector, loop, endpoints, i));
    }
    for (int i = 0; i < watcherCount; i++) {
      watchers.add(new ResumingWatcher(channels.get(i % connections), prefix, this));
    }
  }

  /** Starts all watchers. The future completes when the server has accepted each of them. */
  CompletableFuture<Void> start() {
    return ResumingWatcher.startAll(watchers, loop, 0);
  }

  /** Returns the total number of events received so far. May be called from any thread. */
  long events() {
    return events.get();
  }

  /**
   * Returns the number of undelivered events for a range of changes.
   *
   * @param first the first change number
   * @param end the change number after the last
   */
  CompletableFuture<Long> countMissing(int first, int end) {
    return CompletableFuture.supplyAsync(
        () -> {
          long missing = 0;
          for (int i = first; i < end; i++) {
            missing += watchers.size() - (i < deliveries.length ? deliveries[i] : 0);
          }
          return missing;
        },
        loop);
  }

  /** Stops all watchers and closes their connections. */
  void close() {
    loop.execute(() -> channels.forEach(ClientChannel::close));
  }

  @Override
  public void onChange(int change) {
    events.lazySet(events.get() + 1);
    if (change >= deliveries.length) {
      int length = Math.max(change + 1, 2 * deliveries.length);
      deliveries = Arrays.copyOf(deliveries, length);
      firstDeliveryNs = Arrays.copyOf(firstDeliveryNs, length);
    }
    deliveries[change]++;
    if (deliveries[change] == 1) {
      firstDeliveryNs[change] = System.nanoTime();
    }
    if (deliveries[change] == watchers.size()) {
      observer.onSeenByAll(change, firstDeliveryNs[change], System.nanoTime());
    }
  }
}
