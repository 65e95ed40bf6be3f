package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.bench.client.Connection;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.client.Replies;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The clients of a service registry: instances that keep their leases alive and change now and
 * then, and watchers that must see every change of every instance.
 *
 * <p>All clients go on when a member dies: they connect to the next one, repeat what failed, and
 * watch on from the revision behind the last that they saw. Everything runs on one event loop; the
 * public methods may be called from any thread.
 */
public final class Registry {

  private static final String PREFIX = "bench-registry/";
  private static final long FIRST_LEASE = 7_587_870_000_000L;
  private static final int MIN_TTL_SECONDS = 10;
  private static final int RENEWALS_PER_TTL = 3;
  private static final int MAX_RENEWALS_PER_SECOND = 200_000;
  private static final int INSTANCES_PER_STREAM = 50_000;
  private static final int TICK_MS = 50;
  private static final int CALLS_AT_ONCE = 100;
  private static final int WATCH_LINKS = 8;

  private final EventLoop loop;
  private final int instances;
  private final Link writing;
  private final Link renewing;
  private final WatcherGroup watchers;

  /** The intended times of the changes. The number of a change is its index, and its value. */
  private final List<Long> startsNs = new ArrayList<>();

  private final Histogram latencies = Recorder.newHistogram();
  private final List<RenewalStream> renewals = new ArrayList<>();
  private final BitSet granted = new BitSet();

  /** Instances whose renewal was answered with the end of their lease. */
  private final BitSet lost = new BitSet();

  /** When each lease was granted, or its last renewal was sent. */
  private final long[] renewedNs;

  /** Instances that have stopped renewing, and whose keys are still there. */
  private final BitSet dying = new BitSet();

  private final Histogram expiries = Recorder.newHistogram();
  private final LongAdder renewed = new LongAdder();
  private final long createdNs = System.nanoTime();
  private int open;
  private long renewalCount;
  private boolean stopped;

  /**
   * What the watchers saw.
   *
   * @param latencies microseconds from the intended time of each change until the last watcher has
   *     it
   * @param missed events that a watcher never got
   * @param expired instances that vanished although their leases were renewed
   */
  public record Outcome(Histogram latencies, long missed, long expired) {}

  /** Creates clients that are not connected yet. */
  public Registry(Connector connector, List<Endpoint> endpoints, int instances, int watcherCount) {
    this.loop = connector.nextLoop();
    this.instances = instances;
    this.renewedNs = new long[instances];
    this.writing = new Link(connector, loop, endpoints, 0);
    this.renewing = new Link(connector, loop, endpoints, 1);
    this.watchers =
        new WatcherGroup(
            connector, loop, endpoints, PREFIX, watcherCount, WATCH_LINKS, new Sightings());
    for (int i = 0; i < instances; i += INSTANCES_PER_STREAM) {
      renewals.add(new RenewalStream());
    }
  }

  /**
   * Returns the TTL of the leases. It is longer for very many, which limits the renewals a second.
   */
  public static int ttlSeconds(int instances) {
    return Math.max(MIN_TTL_SECONDS, instances * RENEWALS_PER_TTL / MAX_RENEWALS_PER_SECOND);
  }

  /** Returns how many renewals have succeeded so far. Any thread. */
  public long renewed() {
    return renewed.sum();
  }

  /** Grants every instance a lease and puts its key. The future completes behind the last. */
  public CompletableFuture<Void> register() {
    loop.execute(this::renew);
    return each(
            instances,
            "/etcdserverpb.Lease/LeaseGrant",
            i ->
                LeaseGrantRequest.newBuilder()
                    .setID(FIRST_LEASE + i)
                    .setTTL(ttlSeconds(instances))
                    .build(),
            i -> {
              granted.set(i);
              renewedNs[i] = System.nanoTime();
            })
        .thenCompose(all -> each(instances, "/etcdserverpb.KV/Put", i -> put(i, ""), i -> {}));
  }

  /** Starts all watchers. The future completes when the server has accepted each of them. */
  public CompletableFuture<Void> watch() {
    return watchers.start();
  }

  /** Changes instances at a fixed rate for some time; the future completes at its end. */
  public CompletableFuture<Void> change(int perSecond, int seconds) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    long startNs = System.nanoTime();
    later(0, () -> changeDue(startNs, 1e9 / perSecond, 0, perSecond * seconds, done));
    return done;
  }

  private void changeDue(
      long startNs, double gapNs, int first, int count, CompletableFuture<Void> done) {
    int next = first;
    while (next < count && startNs + (long) (next * gapNs) - System.nanoTime() <= 0) {
      change(startNs + (long) (next * gapNs));
      next++;
    }
    int from = next;
    if (from < count) {
      later(1, () -> changeDue(startNs, gapNs, from, count, done));
    } else {
      done.complete(null);
    }
  }

  /** Changes a number of instances at once, as a new release does. */
  public void deploy(int count) {
    later(
        0,
        () -> {
          for (int i = 0; i < count; i++) {
            change(System.nanoTime());
          }
        });
  }

  private void change(long intendedNs) {
    int number = startsNs.size();
    startsNs.add(intendedNs);
    open++;
    PutRequest put = put(number % instances, Integer.toString(number));
    writing.callUntilDone("/etcdserverpb.KV/Put", encoded(put), () -> {});
  }

  /**
   * Waits until every watcher has every change.
   *
   * @param patienceSeconds after this time, what has not arrived counts as missed
   */
  public CompletableFuture<Outcome> outcome(int patienceSeconds) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(patienceSeconds);
    later(0, () -> awaitViews(deadlineNs, outcome));
    return outcome;
  }

  /**
   * Lets instances die without a word, while the others go on renewing.
   *
   * @param patienceSeconds an instance that outlives its TTL by so long counts as this late
   * @return microseconds from the end of each TTL until the first watcher sees the key go
   */
  public CompletableFuture<Histogram> die(int count, int patienceSeconds) {
    CompletableFuture<Histogram> done = new CompletableFuture<>();
    long deadlineNs =
        System.nanoTime() + TimeUnit.SECONDS.toNanos(ttlSeconds(instances) + patienceSeconds);
    later(
        0,
        () -> {
          for (int i = 0; i < count; i++) {
            int instance = (int) ((long) i * instances / count);
            dying.set(instance, !lost.get(instance));
            granted.clear(instance);
          }
          awaitExpiries(deadlineNs, done);
        });
    return done;
  }

  private void awaitExpiries(long deadlineNs, CompletableFuture<Histogram> done) {
    if (!dying.isEmpty() && System.nanoTime() - deadlineNs < 0) {
      later(TICK_MS, () -> awaitExpiries(deadlineNs, done));
      return;
    }
    dying.stream().forEach(this::recordExpiry);
    dying.clear();
    done.complete(expiries);
  }

  /** Revokes all leases and closes the connections. */
  public CompletableFuture<Void> finish() {
    loop.execute(() -> stopped = true);
    return each(
            instances,
            "/etcdserverpb.Lease/LeaseRevoke",
            i -> LeaseRevokeRequest.newBuilder().setID(FIRST_LEASE + i).build(),
            granted::clear)
        .thenRun(
            () -> {
              writing.close();
              renewing.close();
              watchers.close();
            });
  }

  private void awaitViews(long deadlineNs, CompletableFuture<Outcome> outcome) {
    if (open > 0 && System.nanoTime() - deadlineNs < 0) {
      later(TICK_MS, () -> awaitViews(deadlineNs, outcome));
      return;
    }
    long expired = Math.max(watchers.deletedKeys(), lost.cardinality());
    watchers
        .missing(0, startsNs.size())
        .thenAccept(missed -> outcome.complete(new Outcome(latencies, missed, expired)));
  }

  /** Takes what the watchers see. */
  private final class Sightings implements WatcherGroup.Observer {
    @Override
    public void seenByAll(int change, long firstNs, long lastNs) {
      open--;
      Recorder.record(latencies, startsNs.get(change), lastNs);
    }

    @Override
    public void deleted(int instance) {
      if (dying.get(instance)) {
        dying.clear(instance);
        recordExpiry(instance);
      }
    }
  }

  private void recordExpiry(int instance) {
    long dueNs = renewedNs[instance] + TimeUnit.SECONDS.toNanos(ttlSeconds(instances));
    Recorder.record(expiries, dueNs, System.nanoTime());
  }

  private static PutRequest put(int instance, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(PREFIX + instance))
        .setValue(ByteString.copyFromUtf8(value))
        .setLease(FIRST_LEASE + instance)
        .build();
  }

  private static ByteBuf encoded(MessageLite message) {
    return Unpooled.wrappedBuffer(message.toByteArray());
  }

  /** Renews each lease three times in its life, a few with every tick. */
  private void renew() {
    if (stopped) {
      return;
    }
    @Nullable Connection connection = renewing.usable();
    if (connection != null) {
      double perSecond = (double) instances * RENEWALS_PER_TTL / ttlSeconds(instances);
      long due = (long) ((System.nanoTime() - createdNs) / 1e9 * perSecond);
      for (renewalCount = Math.max(renewalCount, due - instances);
          renewalCount < due;
          renewalCount++) {
        int instance = (int) (renewalCount % instances);
        if (granted.get(instance)) {
          renewals.get(instance % renewals.size()).send(connection, instance);
        }
      }
    }
    later(TICK_MS, this::renew);
  }

  /** Makes a call for each number, a bounded number at a time. */
  private CompletableFuture<Void> each(
      int count, String path, IntFunction<MessageLite> request, IntConsumer answered) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    int[] state = {0, 0};
    Runnable[] next = new Runnable[1];
    next[0] =
        () -> {
          if (state[0] < count) {
            int number = state[0]++;
            writing.callUntilDone(
                path,
                encoded(request.apply(number)),
                () -> {
                  answered.accept(number);
                  state[1]++;
                  if (state[1] == count) {
                    done.complete(null);
                  }
                  next[0].run();
                });
          }
        };
    later(
        0,
        () -> {
          for (int i = 0; i < CALLS_AT_ONCE; i++) {
            next[0].run();
          }
        });
    return done;
  }

  private void later(int ms, Runnable task) {
    loop.schedule(
        () -> {
          task.run();
          writing.flush();
          renewing.flush();
        },
        ms,
        TimeUnit.MILLISECONDS);
  }

  private final class RenewalStream implements Replies {
    private final ByteBuf request = Unpooled.buffer();
    private Connection.@Nullable Call call;

    void send(Connection connection, int instance) {
      if (call == null) {
        call = connection.open("/etcdserverpb.Lease/LeaseKeepAlive", this);
      }
      Protobuf.writeNumber(
          request.clear(), LeaseKeepAliveRequest.ID_FIELD_NUMBER, FIRST_LEASE + instance);
      call.send(request, false);
      renewedNs[instance] = System.nanoTime();
    }

    @Override
    public void message(ByteBuf message) {
      if (Protobuf.number(message, LeaseKeepAliveResponse.TTL_FIELD_NUMBER) == 0) {
        lost.set(
            (int) (Protobuf.number(message, LeaseKeepAliveResponse.ID_FIELD_NUMBER) - FIRST_LEASE));
      } else {
        renewed.increment();
      }
    }

    @Override
    public void end(int status, String reason) {
      call = null;
    }
  }
}
