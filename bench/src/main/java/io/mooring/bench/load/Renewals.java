package io.mooring.bench.load;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.bench.load.RegistryShape.Style;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.ResponseListener;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the leases of a {@link RegistryClients} alive, imitating the client {@link Style} of its
 * shape. Runs on the registry's event loop.
 */
final class Renewals {

  static final int RENEWALS_PER_TTL = 3;

  private static final String PATH = "/etcdserverpb.Lease/LeaseKeepAlive";

  /**
   * The Go client sleeps for 500 ms after each tick, and wakes slightly late. With a 15 s TTL, a
   * promptly confirmed renewal is therefore due again on the tenth tick, not the eleventh.
   */
  private static final long GO_TICK_NS = MILLISECONDS.toNanos(501);

  private static final long JAVA_RESEND_NS = SECONDS.toNanos(2);
  private static final int BATCH_MS = 50;
  private static final int BATCHED_LEASES_PER_STREAM = 50_000;

  private final EventLoop loop;
  private final Style style;
  private final long ttlNs;
  private final long periodNs;
  private final IntConsumer onExpired;
  private final List<Stream> streams = new ArrayList<>();
  private final ByteBuf request = Unpooled.buffer();
  private final LongAdder succeeded = new LongAdder();
  private final SplittableRandom phases = new SplittableRandom(1);
  private final long createdNs = System.nanoTime();

  /** Random, to avoid the IDs of leases that an earlier registry left to expire. */
  private final long firstLease = new SplittableRandom().nextLong(1, 1L << 62);

  // Indexed by instance.
  private final long[] leases;
  private final long[] sentNs;
  private final @Nullable Future<?>[] timers;
  private final BitSet renewing = new BitSet();

  private long batchCursor;
  private boolean stopped;

  /**
   * Creates the renewal state for instances that have no leases yet.
   *
   * @param channels the channels, to which instances are assigned round-robin
   * @param onExpired receives each instance whose renewal response says that its lease has expired
   */
  Renewals(
      EventLoop loop, RegistryShape shape, List<ClientChannel> channels, IntConsumer onExpired) {
    this.loop = loop;
    this.style = shape.style();
    this.ttlNs = SECONDS.toNanos(shape.ttlSeconds());
    this.periodNs = ttlNs / RENEWALS_PER_TTL;
    this.onExpired = onExpired;
    leases = new long[shape.instances()];
    sentNs = new long[leases.length];
    timers = new Future<?>[leases.length];
    int count =
        style == Style.BATCHED
            ? (leases.length - 1) / BATCHED_LEASES_PER_STREAM + 1
            : channels.size();
    for (int i = 0; i < count; i++) {
      streams.add(new Stream(channels.get(i % channels.size()), phases.nextLong(GO_TICK_NS)));
    }
  }

  /** Returns how many renewals have succeeded so far. May be called from any thread. */
  long succeeded() {
    return succeeded.sum();
  }

  long lease(int instance) {
    return leases[instance];
  }

  /** Returns whether an instance's lease has been granted, and should be kept alive. */
  boolean isRenewing(int instance) {
    return renewing.get(instance);
  }

  /**
   * Assigns an instance's next lease ID. An ID's offset from {@link #firstLease}, modulo the number
   * of instances, identifies its instance.
   */
  long assignNextLease(int instance) {
    leases[instance] += leases[instance] == 0 ? firstLease + instance : leases.length;
    return leases[instance];
  }

  /** Starts renewing a lease that has just been granted. */
  void startRenewing(int instance) {
    renewing.set(instance);
    long nowNs = System.nanoTime();
    sentNs[instance] = nowNs;
    if (style == Style.GO || style == Style.JAVA) {
      renewAt(instance, style == Style.GO ? nowNs : nowNs + periodNs);
    }
  }

  /** Stops renewing an instance's lease, leaving it to expire. */
  void stopRenewing(int instance) {
    renewing.clear(instance);
    cancelTimer(instance);
  }

  void start() {
    if (style == Style.BATCHED) {
      sendBatch();
    }
  }

  void stop() {
    stopped = true;
    for (int instance = 0; instance < leases.length; instance++) {
      stopRenewing(instance);
    }
  }

  private void sendBatch() {
    if (stopped) {
      return;
    }
    ClientChannel channel = streams.get(0).channel;
    if (channel.nextConnection() != null) {
      long due =
          (long)
              ((double) (System.nanoTime() - createdNs) / ttlNs * RENEWALS_PER_TTL * leases.length);
      for (batchCursor = Math.max(batchCursor, due - leases.length);
          batchCursor < due;
          batchCursor++) {
        int instance = (int) (batchCursor % leases.length);
        if (renewing.get(instance)) {
          stream(instance).send(instance);
        }
      }
      channel.flush();
    }
    var _ = loop.schedule(this::sendBatch, BATCH_MS, MILLISECONDS);
  }

  /**
   * Schedules a renewal. For a Go client the time is rounded up to its next tick, so ticks with
   * nothing due need no timer.
   */
  private void renewAt(int instance, long dueNs) {
    long untilTickNs =
        style == Style.GO ? Math.floorMod(stream(instance).phaseNs - dueNs, GO_TICK_NS) : 0;
    cancelTimer(instance);
    timers[instance] =
        loop.schedule(() -> renew(instance), dueNs + untilTickNs - System.nanoTime(), NANOSECONDS);
  }

  private void renew(int instance) {
    Stream stream = stream(instance);
    stream.send(instance);
    loop.execute(stream.channel::flush); // after this client's other renewals in the same tick
    // Both client libraries resend a renewal that gets no response.
    renewAt(instance, System.nanoTime() + (style == Style.GO ? 1 : JAVA_RESEND_NS));
  }

  private void cancelTimer(int instance) {
    @Nullable Future<?> timer = timers[instance];
    if (timer != null) {
      timer.cancel(false);
    }
  }

  private Stream stream(int instance) {
    return streams.get(instance % streams.size());
  }

  /**
   * A keepalive stream that is opened on demand. A Java client opens a new one for each renewal.
   */
  private final class Stream implements ResponseListener {
    final ClientChannel channel;
    final long phaseNs;
    private GrpcConnection.@Nullable Call openCall;

    Stream(ClientChannel channel, long phaseNs) {
      this.channel = channel;
      this.phaseNs = phaseNs;
    }

    void send(int instance) {
      GrpcConnection.@Nullable Call call = openCall;
      if (call == null) {
        @Nullable GrpcConnection connection = channel.nextConnection();
        if (connection == null) {
          return;
        }
        call = connection.open(PATH, this);
        openCall = style == Style.JAVA ? null : call;
      }
      Protobuf.writeNumber(request.clear(), LeaseKeepAliveRequest.ID_FIELD_NUMBER, lease(instance));
      call.send(request, style == Style.JAVA);
      sentNs[instance] = System.nanoTime();
    }

    @Override
    public void onMessage(ByteBuf message) {
      long id = Protobuf.peekNumber(message, LeaseKeepAliveResponse.ID_FIELD_NUMBER);
      int instance = Math.floorMod(id - firstLease, leases.length);
      if (!renewing.get(instance) || lease(instance) != id) {
        return;
      }
      if (Protobuf.peekNumber(message, LeaseKeepAliveResponse.TTL_FIELD_NUMBER) <= 0) {
        stopRenewing(instance);
        onExpired.accept(instance);
        return;
      }
      succeeded.increment();
      if (style != Style.BATCHED) {
        long fromNs = style == Style.GO ? System.nanoTime() : sentNs[instance];
        renewAt(instance, fromNs + periodNs);
      }
    }

    @Override
    public void onEnd(int status, String reason) {
      openCall = null;
    }
  }
}
