package io.mooring.bench.load;

import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Pacer;
import io.mooring.loadclient.Waits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A writer that changes keys under one prefix, and watchers that must all receive every change.
 *
 * <p>Under full load, {@value #WINDOW} changes are in flight, and a new one starts when one has
 * reached all watchers. With only one change in flight, servers could not batch writes or events as
 * they do in real use. Without a limit, the writer would outrun the watchers: etcd queues 128
 * responses per stream and serves a slower stream from history, which would measure something else.
 *
 * <p>The writer's state is confined to its event loop. The public methods may block, and must be
 * called from a single thread.
 */
@SuppressWarnings("FutureReturnValueIgnored") // fire-and-forget timers and callbacks
public final class FanOut implements AutoCloseable {

  /** Number of changes in flight under full load. */
  public static final int WINDOW = 64;

  static final String PREFIX = "bench-watch/";

  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);
  private static final int WATCHERS_PER_CONNECTION = 10;
  private static final int MAX_CONNECTIONS = 200;
  private static final int START_TIMEOUT_SECONDS = 60;
  private static final long DELIVERY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
  private static final int TICK_MS = 5;

  private final EventLoop loop;
  private final ClientChannel writerChannel;
  private final KeySpace space;
  private final List<WatcherGroup> groups = new ArrayList<>();

  /** All changes so far, indexed by change number. Each change's value starts with that number. */
  private final List<Change> changes = new ArrayList<>();

  private @Nullable Phase phase;
  private int inFlight;
  private boolean flushScheduled;

  /**
   * The results of one phase.
   *
   * @param events the total number of events that the watchers received before the phase ended
   * @param toFirstWatcher microseconds from each change's scheduled time until the first watcher
   *     received it
   * @param toLastWatcher the same for the last watcher
   * @param missed events that were still undelivered ten seconds after the phase ended
   * @param failure the most recent error of a put, which was then retried; empty if none has failed
   */
  public record Outcome(
      long events,
      Histogram toFirstWatcher,
      Histogram toLastWatcher,
      long missed,
      String failure) {}

  private static final class Change {
    final long intendedNs;
    int deliveredGroups;
    long firstNs;
    long lastNs;

    Change(long intendedNs) {
      this.intendedNs = intendedNs;
    }
  }

  private static final class Phase {
    final boolean hasFixedRate;
    final long startNs = System.nanoTime();
    final Pacer arrivals;
    final int firstChange;
    final long eventsBefore;
    final Histogram toFirstWatcher = Recorder.newHistogram();
    final Histogram toLastWatcher = Recorder.newHistogram();
    final CompletableFuture<Outcome> done = new CompletableFuture<>();
    boolean ended;

    Phase(double ratePerSecond, double seconds, int firstChange, long eventsBefore) {
      this.hasFixedRate = ratePerSecond > 0;
      this.arrivals = Pacer.even(ratePerSecond, startNs, (long) (seconds * 1e9));
      this.firstChange = firstChange;
      this.eventsBefore = eventsBefore;
    }
  }

  private FanOut(EventLoop loop, ClientChannel writerChannel, KeySpace space) {
    this.loop = loop;
    this.writerChannel = writerChannel;
    this.space = space;
  }

  /** Returns the number of connections for this many watchers: one per ten, up to a limit. */
  public static int connections(int watchers) {
    return Math.min(MAX_CONNECTIONS, (watchers - 1) / WATCHERS_PER_CONNECTION + 1);
  }

  /**
   * Connects the writer and the watchers, and waits until the server has accepted all watches.
   *
   * @param space supplies the number of keys to change, and their values
   * @param loops the number of event loops to spread the watchers across
   */
  public static FanOut open(
      GrpcConnector connector, List<Endpoint> endpoints, KeySpace space, int watchers, int loops)
      throws IOException {
    EventLoop loop = connector.nextLoop();
    FanOut fanOut = new FanOut(loop, new ClientChannel(connector, loop, endpoints, 0), space);
    int connections = connections(watchers);
    int groupCount = Math.min(loops, connections);
    List<CompletableFuture<Void>> accepted = new ArrayList<>();
    for (int i = 0; i < groupCount; i++) {
      WatcherGroup group =
          new WatcherGroup(
              connector,
              i == 0 ? loop : connector.nextLoop(),
              endpoints,
              PREFIX,
              watchers * (i + 1) / groupCount - watchers * i / groupCount,
              connections * (i + 1) / groupCount - connections * i / groupCount,
              fanOut::onGroupDelivery);
      fanOut.groups.add(group);
      accepted.add(group.start());
    }
    try {
      Waits.await(Waits.all(accepted), START_TIMEOUT_SECONDS);
    } catch (IOException e) {
      fanOut.close();
      throw e;
    }
    return fanOut;
  }

  /**
   * Runs one phase, and waits for all watchers to receive all changes.
   *
   * @param ratePerSecond changes per second, or 0 for full load
   * @param seconds the maximum duration
   * @param listener called about every 100 ms with the event count; returning true ends the phase
   *     early
   */
  public Outcome run(double ratePerSecond, double seconds, ClientPool.PhaseListener listener)
      throws IOException {
    long before = events();
    Phase next = new Phase(ratePerSecond, seconds, changes.size(), before);
    loop.execute(() -> {
      phase = next;
      inFlight = 0;
      loop.schedule(() -> end(next), (long) (seconds * 1e9), TimeUnit.NANOSECONDS);
      next.arrivals.poll(loop, () -> next.ended, () -> sendDue(next));
      fillWindow(next);
    });
    ClientPool.awaitPhase(
        next.done,
        next.startNs,
        () -> events() - before,
        listener,
        () -> loop.execute(() -> end(next)));
    return next.done.join();
  }

  private long events() {
    return groups.stream().mapToLong(WatcherGroup::events).sum();
  }

  private void sendDue(Phase currentPhase) {
    while (currentPhase.arrivals.isDue(System.nanoTime())) {
      sendChange(currentPhase.arrivals.take());
    }
  }

  private void fillWindow(Phase currentPhase) {
    while (!currentPhase.hasFixedRate && !currentPhase.ended && inFlight < WINDOW) {
      sendChange(System.nanoTime());
    }
  }

  private void sendChange(long intendedNs) {
    int number = changes.size();
    changes.add(new Change(intendedNs));
    inFlight++;
    ByteBuf put =
        Unpooled.buffer(
            space.data().valueBytes(number % space.count()) + 2 * GeneratedData.KEY_BYTES);
    Protobuf.writeBytesHeader(put, 1, PREFIX_BYTES.length + GeneratedData.DIGITS);
    put.writeBytes(PREFIX_BYTES);
    GeneratedData.writeDigits(put, number % space.count());
    space.writeNumberedValue(put, number, number * 0x9E3779B97F4A7C15L);
    writerChannel.callUntilSuccess("/etcdserverpb.KV/Put", put, () -> {});
    if (!flushScheduled) {
      // Flush after the event loop has processed this iteration's reads, so that many puts share
      // one write.
      flushScheduled = true;
      loop.execute(() -> {
        flushScheduled = false;
        writerChannel.flush();
      });
    }
  }

  private void onGroupDelivery(int number, long firstNs, long lastNs) {
    if (!loop.inEventLoop()) {
      loop.execute(() -> onGroupDelivery(number, firstNs, lastNs));
      return;
    }
    if (number >= changes.size()) {
      // A late put that an earlier writer had abandoned.
      return;
    }
    Change change = changes.get(number);
    boolean earliest = change.deliveredGroups == 0 || firstNs - change.firstNs < 0;
    boolean latest = change.deliveredGroups == 0 || lastNs - change.lastNs > 0;
    change.firstNs = earliest ? firstNs : change.firstNs;
    change.lastNs = latest ? lastNs : change.lastNs;
    change.deliveredGroups++;
    @Nullable Phase currentPhase = phase;
    if (change.deliveredGroups == groups.size()
        && currentPhase != null
        && number >= currentPhase.firstChange) {
      Recorder.record(currentPhase.toFirstWatcher, change.intendedNs, change.firstNs);
      Recorder.record(currentPhase.toLastWatcher, change.intendedNs, change.lastNs);
      inFlight--;
      fillWindow(currentPhase);
    }
  }

  private void end(Phase currentPhase) {
    if (!currentPhase.ended) {
      sendDue(currentPhase); // the event loop may be late in sending the last changes
      currentPhase.ended = true;
      long events = events() - currentPhase.eventsBefore;
      awaitWatchers(currentPhase, events, System.nanoTime() + DELIVERY_TIMEOUT_NS);
    }
  }

  private void awaitWatchers(Phase currentPhase, long events, long deadlineNs) {
    if (inFlight > 0 && System.nanoTime() - deadlineNs < 0) {
      loop.schedule(
          () -> awaitWatchers(currentPhase, events, deadlineNs), TICK_MS, TimeUnit.MILLISECONDS);
      return;
    }
    CompletableFuture<Long> missed = CompletableFuture.completedFuture(0L);
    for (WatcherGroup group : groups) {
      missed =
          missed.thenCombine(
              group.countMissing(currentPhase.firstChange, changes.size()), Long::sum);
    }
    missed.thenAccept(sum ->
        currentPhase.done.complete(
            new Outcome(
                events,
                currentPhase.toFirstWatcher,
                currentPhase.toLastWatcher,
                sum,
                writerChannel.lastFailure())));
  }

  @Override
  public void close() {
    loop.execute(writerChannel::close);
    groups.forEach(WatcherGroup::close);
  }
}
