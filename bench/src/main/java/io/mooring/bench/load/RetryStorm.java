package io.mooring.bench.load;

import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Pacer;
import io.mooring.loadclient.ResponseListener;
import io.mooring.loadclient.Waits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends puts at a given rate, regardless of how many are in flight. A put that gets no response
 * within a second is canceled and retried, up to twice. There is one instance per event loop of the
 * connector.
 */
public final class RetryStorm {

  private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_ATTEMPTS = 3;
  private static final int TICK_MS = 4;

  /**
   * Limits the new puts, and separately the timeouts, that one tick handles; the rest stay due. An
   * unbounded tick would keep the event loop from reading responses, so completed puts would time
   * out, and their retries would make the next tick even longer.
   */
  private static final int MAX_PER_TICK = 1_000;

  private final EventLoop loop;
  private final Operation put;
  private final List<ClientChannel> channels = new ArrayList<>();
  private final OperationState state = new OperationState(0);
  private final ByteBuf request = Unpooled.buffer();
  private final SplittableRandom random;

  /** Attempts from the last second, in timeout order. */
  private final ArrayDeque<Put> sent = new ArrayDeque<>();

  private final double[] rates;
  private final Outcome outcome;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private long startNs;
  private int second = -1;
  private Pacer arrivals = Pacer.even(0, 0, 0);

  /**
   * Attempt counts, indexed by second. {@code succeeded} counts an attempt in the second in which
   * it completed; {@code failed} counts it in the second in which it was sent.
   */
  @SuppressWarnings("ArrayRecordComponent") // counters
  public record Outcome(long[] succeeded, long[] failed) {
    private Outcome plus(Outcome other) {
      return new Outcome(sum(succeeded, other.succeeded), sum(failed, other.failed));
    }

    private static long[] sum(long[] one, long[] other) {
      return IntStream.range(0, one.length).mapToLong(i -> one[i] + other[i]).toArray();
    }
  }

  private RetryStorm(
      GrpcConnector connector, List<Endpoint> members, Mix write, double[] rates, int seed) {
    this.random = new SplittableRandom(seed);
    this.loop = connector.nextLoop();
    this.put = write.operation(0);
    this.rates = rates;
    this.outcome = new Outcome(new long[rates.length], new long[rates.length]);
    for (int i = 0; i < members.size(); i++) {
      channels.add(new ClientChannel(connector, loop, members, i));
    }
  }

  /**
   * Runs for one second at each rate, and blocks until finished.
   *
   * @param write a mix with one operation, which must be a single call
   */
  public static Outcome run(
      GrpcConnector connector, List<Endpoint> members, Mix write, double[] rates)
      throws IOException {
    double[] shares = Arrays.stream(rates).map(rate -> rate / connector.threads()).toArray();
    List<RetryStorm> storms = new ArrayList<>();
    for (int i = 0; i < connector.threads(); i++) {
      storms.add(new RetryStorm(connector, members, write, shares, i));
      for (ClientChannel channel : storms.get(i).channels) {
        Waits.await(channel.connect(), 60);
      }
    }
    var all =
        CompletableFuture.allOf(
            storms.stream().map(RetryStorm::start).toArray(CompletableFuture[]::new));
    ClientPool.awaitPhase(all, System.nanoTime(), () -> 0, ClientPool.PhaseListener.NONE, () -> {});
    return storms.stream().map(storm -> storm.outcome).reduce(Outcome::plus).orElseThrow();
  }

  private CompletableFuture<?> start() {
    startNs = System.nanoTime();
    Future<?> ticks = loop.scheduleWithFixedDelay(this::tick, 0, TICK_MS, TimeUnit.MILLISECONDS);
    return done.orTimeout(rates.length + 60, TimeUnit.SECONDS)
        .whenCompleteAsync(
            (ended, failure) -> {
              ticks.cancel(false);
              channels.forEach(ClientChannel::close);
            },
            loop);
  }

  private void tick() {
    long nowNs = System.nanoTime() - startNs;
    if (secondOf(nowNs) >= rates.length) {
      done.complete(null);
      return;
    }
    for (int i = 0; i < MAX_PER_TICK && isOldestDue(nowNs); i++) {
      sent.remove().timeOut(nowNs);
    }
    if (secondOf(nowNs) != second) {
      // Drop the arrivals that could not be sent, since they would prolong the overload.
      second = secondOf(nowNs);
      arrivals = Pacer.even(rates[second], second * SECOND_NS, SECOND_NS);
    }
    for (int i = 0; i < MAX_PER_TICK && arrivals.isDue(nowNs); i++) {
      arrivals.take();
      new Put().send(nowNs);
    }
    channels.forEach(ClientChannel::flush);
  }

  private boolean isOldestDue(long nowNs) {
    return !sent.isEmpty() && nowNs - sent.element().sentNs >= SECOND_NS;
  }

  private static int secondOf(long elapsedNs) {
    return (int) (elapsedNs / SECOND_NS);
  }

  private final class Put implements ResponseListener {
    private int attempts;
    private long sentNs;
    private boolean succeeded;
    private GrpcConnection.@Nullable Call call;

    void send(long nowNs) {
      attempts++;
      sentNs = nowNs;
      sent.add(this);
      GrpcConnection connection = channels.get(random.nextInt(channels.size())).nextConnection();
      if (connection != null) {
        connection.setTimeout(1);
        state.begin(random.nextLong());
        put.write(request.clear(), state);
        call = connection.call(put.path(state), request, this);
      }
    }

    void timeOut(long nowNs) {
      if (succeeded) {
        return;
      }
      outcome.failed[secondOf(sentNs)]++;
      if (call != null) {
        call.cancel();
      }
      if (attempts < MAX_ATTEMPTS && call != null) {
        send(nowNs);
      }
    }

    @Override
    public void onMessage(ByteBuf message) {
      // Only the status matters.
    }

    @Override
    public void onEnd(int status, String reason) {
      call = null;
      long nowNs = System.nanoTime() - startNs;
      succeeded = status == OK && nowNs - sentNs < SECOND_NS;
      if (succeeded && secondOf(nowNs) < rates.length) {
        outcome.succeeded[secondOf(nowNs)]++;
      }
    }
  }
}
