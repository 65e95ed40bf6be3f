package io.mooring.bench.load;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.bench.load.GeneratedData.Values;
import io.mooring.bench.load.RegistryShape.Style;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.ConcurrentSteps;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Pacer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;

/**
 * The simulated clients of a service registry: instances that keep their leases alive and change
 * occasionally, and watchers that must receive every change to their service.
 *
 * <p>When a member fails, its clients fail over to another, retry failed requests, and resume their
 * watches after the last revision they saw. Everything runs on one event loop; the public methods
 * may be called from any thread.
 */
public final class RegistryClients implements AutoCloseable {

  private static final int WAVES_PER_SECOND = 4;
  private static final byte[] FIRST_EUREKA_FIELD = ",\"via\"".getBytes(StandardCharsets.US_ASCII);

  final EventLoop loop;
  final RegistryShape shape;
  private final List<ClientChannel> clients = new ArrayList<>();
  private final List<ClientChannel> allChannels = new ArrayList<>();
  private final List<Service> services = new ArrayList<>();
  private final List<ResumingWatcher> watchers = new ArrayList<>();
  private final Renewals renewals;
  private final Dataset values;
  private final SplittableRandom random = new SplittableRandom(1);

  /** For each instance, the number of delete events that watchers have yet to receive. */
  private final int[] unseenDeletes;

  private final BitSet lostInstances = new BitSet();
  private final BitSet reregistering = new BitSet();

  private final Histogram delaysToEachWatcher = Recorder.newHistogram();
  private final Histogram delaysToLastWatcher = Recorder.newHistogram();
  private CompletableFuture<Void> delivered = new CompletableFuture<>();
  private volatile boolean watching;
  private long unseenEvents;
  private long changes;
  private long reregistered;
  private boolean closed;

  /**
   * What the clients have observed so far.
   *
   * @param latencies microseconds from each change's scheduled time until the last watcher received
   *     it, since the previous outcome
   * @param missed events that a watcher never received
   * @param expired instances that expired although their leases were being renewed
   * @param replaced instances that have re-registered
   * @param rejected attempts that a member rejected, for lack of space or because of overload
   * @param reason the reason for one of those rejections
   */
  public record Outcome(
      Histogram latencies, long missed, long expired, long replaced, long rejected, String reason) {

    /** Returns warnings if anything was lost or rejected. */
    public List<String> warnings(String target) {
      List<String> all = new ArrayList<>();
      if (missed + expired != 0) {
        String format =
            "%s: watchers missed %,d events, and %,d instances expired despite being renewed.";
        all.add(Text.format(format, target, missed, expired));
      }
      if (rejected > 0) {
        all.add(Text.format("%s: %,d requests were rejected: %s", target, rejected, reason));
      }
      return all;
    }
  }

  /** Creates the clients, which connect lazily. */
  public RegistryClients(GrpcConnector connector, List<Endpoint> members, RegistryShape shape) {
    this.loop = connector.nextLoop();
    this.shape = shape;
    values =
        shape.hasRecords()
            ? new GeneratedData(shape.instances(), Values.RECORDS.defaultBytes(), Values.RECORDS)
            : new GeneratedData(shape.instances(), shape.valueBytes(), Values.RANDOM);
    unseenDeletes = new int[shape.instances()];
    IntFunction<ClientChannel> newChannel =
        number -> {
          ClientChannel channel =
              new ClientChannel(connector, loop, members, number, shape.style());
          allChannels.add(channel);
          return channel;
        };
    for (int i = 0; i < shape.clients(); i++) {
      clients.add(newChannel.apply(i));
    }
    List<ClientChannel> renewing =
        shape.style() == Style.BATCHED ? List.of(newChannel.apply(1)) : clients;
    renewals = new Renewals(loop, shape, renewing, lostInstances::set);
    for (int i = 0; i < shape.services(); i++) {
      services.add(new Service(shape.prefix(i)));
    }
    List<ClientChannel> watchChannels = new ArrayList<>();
    for (int i = 0; i < shape.watchConnections(); i++) {
      watchChannels.add(newChannel.apply(i));
    }
    addWatchers(watchChannels);
  }

  private void addWatchers(List<ClientChannel> dedicatedChannels) {
    int lastClient = -1;
    for (int i = 0; i < shape.watchers(); i++) {
      Service service = service(i);
      service.watcherCount++;
      int client = (int) ((long) i * clients.size() / shape.watchers());
      if (dedicatedChannels.isEmpty() && client == lastClient) {
        watchers.getLast().add(service.prefix, service);
      } else {
        ClientChannel channel =
            dedicatedChannels.isEmpty()
                ? clients.get(client)
                : dedicatedChannels.get(i % dedicatedChannels.size());
        watchers.add(new ResumingWatcher(channel, service.prefix, service));
      }
      lastClient = client;
    }
  }

  /**
   * Opens all connections, for a limited number of channels at a time. The future fails if any
   * cannot be opened.
   */
  public CompletableFuture<Void> connect(int concurrency) {
    return new ConcurrentSteps(i -> i < allChannels.size(), i -> allChannels.get(i).connect())
        .start(concurrency, loop);
  }

  /** Closes all connections and immediately reopens them. */
  public void reconnect() {
    loop.execute(() -> allChannels.forEach(ClientChannel::reconnect));
  }

  /**
   * Grants each instance a lease and puts its key. The future completes when all have registered.
   */
  public CompletableFuture<Void> register() {
    loop.execute(renewals::start);
    return register(0, shape.instances());
  }

  /**
   * Registers only the instances from {@code from} up to {@code to}, exclusive. The shape must be
   * {@linkplain RegistryShape#unrenewed unrenewed}.
   */
  public CompletableFuture<Void> register(int from, int to) {
    return runForEach(to - from, i -> register(from + i));
  }

  private CompletableFuture<Void> register(int instance) {
    long id = renewals.assignNextLease(instance);
    var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(shape.ttlSeconds()).build();
    return client(instance)
        .send("/etcdserverpb.Lease/LeaseGrant", grant)
        .thenCompose(granted -> {
          renewals.startRenewing(instance);
          CompletableFuture<Void> put = put(instance, System.nanoTime());
          client(instance).flush();
          return put;
        });
  }

  /** Starts all watchers. The future completes when the server has accepted each of them. */
  public CompletableFuture<Void> watch() {
    return ResumingWatcher.startAll(watchers, loop, 0).thenRun(() -> watching = true);
  }

  /** Updates instances at a fixed rate. The future completes when the last update has been sent. */
  public CompletableFuture<Void> updateAtRate(int perSecond, double seconds) {
    return atRate(
        perSecond,
        seconds,
        intendedNs -> {
          int instance = nextInstance();
          var _ = put(instance, intendedNs);
          client(instance).flush();
        });
  }

  /** Updates {@code count} instances at the same time, as a deploy does. */
  public void deploy(int count) {
    loop.execute(() -> {
      for (int i = 0; i < count; i++) {
        var _ = put(nextInstance(), System.nanoTime());
      }
      clients.forEach(ClientChannel::flush);
    });
  }

  /**
   * Restarts instances at a fixed rate. Each deletes its key and registers with a new lease,
   * leaving the old lease to expire. An instance whose previous restart is still in progress is
   * skipped.
   */
  public CompletableFuture<Void> reregister(int perSecond, int seconds) {
    return atRate(perSecond, seconds, intendedNs -> reregisterIfIdle(nextInstance()));
  }

  /**
   * Like {@link #reregister(int, int)}, but in waves, and for only half of the instances. The other
   * half keep their leases, because an instance that is replaced within its TTL would never reveal
   * a lost renewal.
   */
  public CompletableFuture<Void> redeploy(int perSecond, BooleanSupplier ended) {
    int half = Math.max(1, shape.instances() / 2);
    AtomicLong waves = new AtomicLong();
    return Pacer.even(WAVES_PER_SECOND, System.nanoTime(), Long.MAX_VALUE)
        .forEach(
            loop,
            () -> closed || ended.getAsBoolean(),
            intendedNs -> {
              // Spread the remainder of the division across the waves of each second.
              long size =
                  (perSecond + waves.getAndIncrement() % WAVES_PER_SECOND) / WAVES_PER_SECOND;
              for (long i = 0; i < size; i++) {
                reregisterIfIdle(nextInstance() % half);
              }
            });
  }

  private void reregisterIfIdle(int instance) {
    if (!reregistering.get(instance)) {
      var _ = replace(instance, this::delete);
    }
  }

  /** Restarts instances as fast as the members respond, and returns how many were restarted. */
  public CompletableFuture<Integer> reregisterAtFullSpeed(IntPredicate shouldContinue) {
    return runAtFullSpeed(shouldContinue, number -> replace(nextIdle(), this::delete));
  }

  /** Like {@link #reregisterAtFullSpeed}, but each instance deregisters by revoking its lease. */
  public CompletableFuture<Integer> replaceAtFullSpeed(IntPredicate shouldContinue) {
    return runAtFullSpeed(shouldContinue, number -> replace(nextIdle(), this::revoke));
  }

  /** Lists services as fast as the members respond, and returns the number of lists. */
  public CompletableFuture<Integer> listAtFullSpeed(IntPredicate shouldContinue) {
    return runAtFullSpeed(
        shouldContinue,
        number -> client(number).list(service(random.nextInt(services.size())).prefix));
  }

  private CompletableFuture<Integer> runAtFullSpeed(
      IntPredicate shouldContinue, IntFunction<CompletionStage<?>> job) {
    ConcurrentSteps lanes =
        new ConcurrentSteps(number -> !closed && shouldContinue.test(number), job);
    return lanes
        .start(Math.min(shape.concurrency(), shape.instances()), loop)
        .thenApply(end -> lanes.startedCount());
  }

  private int nextIdle() {
    int instance = nextInstance();
    while (reregistering.get(instance)) {
      instance = nextInstance();
    }
    return instance;
  }

  private CompletableFuture<Void> delete(int instance) {
    var request = DeleteRangeRequest.newBuilder().setKey(key(instance)).build();
    return client(instance).send("/etcdserverpb.KV/DeleteRange", request);
  }

  private CompletableFuture<Void> revoke(int instance) {
    return revoke(instance, lease(instance));
  }

  private CompletableFuture<Void> revoke(int instance, long lease) {
    var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
    return client(instance).send("/etcdserverpb.Lease/LeaseRevoke", request);
  }

  /**
   * Replaces an instance as a rolling deploy does: registers the new one, then revokes the old
   * one's lease.
   */
  CompletableFuture<Void> replaceRolling(int instance) {
    long old = lease(instance);
    return trackReplacement(
        instance, () -> register(instance).thenCompose(up -> revoke(instance, old)));
  }

  private CompletableFuture<Void> replace(
      int instance, IntFunction<CompletableFuture<Void>> deregister) {
    return trackReplacement(
        instance, () -> deregister.apply(instance).thenCompose(left -> register(instance)));
  }

  private CompletableFuture<Void> trackReplacement(
      int instance, Supplier<CompletableFuture<Void>> calls) {
    reregistering.set(instance);
    renewals.stopRenewing(instance);
    unseenDeletes[instance] += service(instance).watcherCount;
    unseenEvents += service(instance).watcherCount;
    return calls
        .get()
        .thenRun(() -> {
          reregistering.clear(instance);
          reregistered++;
          checkDelivered();
        });
  }

  /** Returns how many renewals have succeeded so far. */
  public long renewalCount() {
    return renewals.succeeded();
  }

  /**
   * Returns the delays from each put to each of its watchers since the last call, in microseconds.
   */
  public CompletableFuture<Histogram> takeLatencies() {
    return CompletableFuture.supplyAsync(() -> take(delaysToEachWatcher), loop);
  }

  /**
   * Waits until every watcher has received every change.
   *
   * @param timeoutSeconds the timeout, after which undelivered events count as missed
   */
  public CompletableFuture<Outcome> outcome(int timeoutSeconds) {
    return onLoop(() -> awaitDelivery(timeoutSeconds).thenApply(end -> outcome()));
  }

  private Outcome outcome() {
    long rejected = clients.stream().mapToLong(ClientChannel::rejections).sum();
    String reason =
        clients.stream().map(ClientChannel::lastRejection).max(String::compareTo).orElse("");
    return new Outcome(
        take(delaysToLastWatcher),
        unseenEvents,
        lostInstances.cardinality(),
        reregistered,
        rejected,
        reason);
  }

  /** Revokes all leases and closes the connections. */
  public CompletableFuture<Void> finish() {
    loop.execute(renewals::stop);
    return runForEach(shape.instances(), this::revoke).thenRun(this::close);
  }

  /** Closes the connections, leaving the leases to expire. */
  @Override
  public void close() {
    loop.execute(() -> {
      closed = true;
      renewals.stop();
      allChannels.forEach(ClientChannel::close);
    });
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * Returns the first instance at or after this one, wrapping around, that is not being replaced;
   * -1 if there is none.
   */
  int firstIdleFrom(int instance) {
    int idle = reregistering.nextClearBit(instance);
    idle = idle < shape.instances() ? idle : reregistering.nextClearBit(0);
    return idle < shape.instances() ? idle : -1;
  }

  long lease(int instance) {
    return renewals.lease(instance);
  }

  boolean isRenewing(int instance) {
    return renewals.isRenewing(instance);
  }

  /** Counts an instance as lost, unless it had already given up the lease that has ended. */
  void onLeaseEnded(int instance, long lease) {
    if (isRenewing(instance) && lease(instance) == lease) {
      lostInstances.set(instance);
    }
  }

  String prefix(int instance) {
    return service(instance).prefix;
  }

  private int nextInstance() {
    return (int) (changes++ % shape.instances());
  }

  ClientChannel client(int instance) {
    return clients.get(instance % clients.size());
  }

  private Service service(int instanceOrWatcher) {
    return services.get(instanceOrWatcher % services.size());
  }

  /**
   * Returns an instance's key. If values are records, the key changes with each lease, like a pod's
   * name.
   */
  ByteString key(int instance) {
    String suffix = shape.hasRecords() ? "-" + Long.toHexString(renewals.lease(instance)) : "";
    return ByteString.copyFromUtf8(service(instance).prefix + instance + suffix);
  }

  private CompletableFuture<Void> put(int instance, long intendedNs) {
    int number = watching ? service(instance).expect(intendedNs) : Service.UNWATCHED;
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(key(instance)).setLease(renewals.lease(instance));
    if (shape.valueBytes() == 0) {
      put.setValue(ByteString.copyFromUtf8(Integer.toString(number)));
    } else {
      ByteBuf value = Unpooled.buffer(shape.valueBytes());
      if (shape.hasRecords()) {
        value.writeCharSequence(RegistryShape.RECORD_START, StandardCharsets.US_ASCII);
        values.writeValue(value, number, random.nextLong());
        value.setByte(
            RegistryShape.RECORD_START.length() + GeneratedData.DIGITS,
            ','); // replaces the record's opening brace
        if (shape.hasJavaClientRecords()) {
          blankEurekaFields(value);
        }
      } else {
        values.writeValue(value, number, random.nextLong());
      }
      put.setValue(ByteString.copyFrom(value.nioBuffer()));
    }
    return client(instance).call("/etcdserverpb.KV/Put", put.build());
  }

  /**
   * Replaces the fields that follow the Java client's with spaces, so that the size is the same.
   */
  private static void blankEurekaFields(ByteBuf record) {
    int end = ByteBufUtil.indexOf(Unpooled.wrappedBuffer(FIRST_EUREKA_FIELD), record);
    String padding = " ".repeat(record.writerIndex() - end - 1);
    record.setCharSequence(end, "}" + padding, StandardCharsets.US_ASCII);
  }

  /** Runs a task for each number below {@code count}, with bounded concurrency. */
  private CompletableFuture<Void> runForEach(int count, IntFunction<CompletionStage<?>> task) {
    return new ConcurrentSteps(number -> number < count, task).start(shape.concurrency(), loop);
  }

  /** Runs an action at even intervals, passing it each scheduled time. */
  private CompletableFuture<Void> atRate(int perSecond, double seconds, LongConsumer action) {
    return Pacer.even(perSecond, System.nanoTime(), (long) (seconds * 1e9))
        .forEach(loop, () -> closed, action);
  }

  private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> step) {
    return CompletableFuture.completedFuture(step).thenComposeAsync(Supplier::get, loop);
  }

  /**
   * Returns a future that completes when the watchers have received all expected events, or after
   * the timeout.
   */
  private CompletableFuture<Void> awaitDelivery(int seconds) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    delivered = end;
    var _ = loop.schedule(() -> end.complete(null), seconds, SECONDS);
    checkDelivered();
    return end;
  }

  private void checkDelivered() {
    if (unseenEvents <= 0 && reregistering.isEmpty()) {
      delivered.complete(null);
    }
  }

  private static Histogram take(Histogram recorded) {
    Histogram copy = recorded.copy();
    recorded.reset();
    return copy;
  }

  private static final class Change {
    final long intendedNs;
    int deliveries;

    Change(long intendedNs) {
      this.intendedNs = intendedNs;
    }
  }

  /**
   * Tracks the events that one service's watchers receive. The service's changes are numbered from
   * 1.
   */
  private final class Service implements ResumingWatcher.Observer {

    /**
     * The change number of puts made before the watchers started. Watchers on a lagging member may
     * still receive those.
     */
    static final int UNWATCHED = 0;

    final String prefix;
    int watcherCount;
    private final List<Change> expected = new ArrayList<>();

    Service(String prefix) {
      this.prefix = prefix;
    }

    int expect(long intendedNs) {
      expected.add(new Change(intendedNs));
      unseenEvents += watcherCount;
      return expected.size();
    }

    @Override
    public int numberOffset() {
      return shape.hasRecords() ? RegistryShape.RECORD_START.length() : 0;
    }

    @Override
    public void onChange(int number) {
      if (number == UNWATCHED) {
        return;
      }
      Change change = expected.get(number - 1);
      long nowNs = System.nanoTime();
      Recorder.record(delaysToEachWatcher, change.intendedNs, nowNs);
      if (++change.deliveries == watcherCount) {
        Recorder.record(delaysToLastWatcher, change.intendedNs, nowNs);
      }
      unseenEvents--;
      checkDelivered();
    }

    @Override
    public void onDelete(int instance) {
      if (unseenDeletes[instance] > 0) {
        unseenDeletes[instance]--;
        unseenEvents--;
      } else {
        lostInstances.set(instance);
      }
      checkDelivered();
    }
  }
}
