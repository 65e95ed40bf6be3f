package io.mooring.bench.load;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.Pacer;
import io.mooring.loadclient.ResponseListener;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Sends open-loop requests from the clients of a {@link RegistryClients}. A mix of requests arrives
 * as a Poisson process, and each instance can also renew its lease periodically. Latency is
 * measured from the scheduled time, so a slow server cannot reduce its own load. Failed requests
 * are retried. It runs on the registry's event loop; the public methods may be called from any
 * thread.
 */
public final class OpenLoopTraffic {

  /** The kinds of requests. */
  public enum Request {
    GET(5),
    LIST(12),
    REPLACE(3),
    RENEW(80);

    /** This kind's share of all requests. */
    public final int percent;

    Request(int percent) {
      this.percent = percent;
    }
  }

  /**
   * How far the periodic renewals are behind their schedule, in seconds' worth of renewals.
   *
   * @param unsentSeconds those that the load generator has yet to send
   * @param unansweredSeconds those that await a response
   */
  public record Backlog(double unsentSeconds, double unansweredSeconds) {
    public double seconds() {
      return unsentSeconds + unansweredSeconds;
    }
  }

  /** Makes a load generator that is behind schedule read responses between its sends. */
  private static final int MAX_RENEWALS_PER_POLL = 1_000;

  private static final List<Request> REQUESTS = List.of(Request.values());

  private final RegistryClients registry;
  private final EventLoop loop;
  private final RegistryShape shape;
  private final List<KeepAliveStream> streams = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private final ByteBuf encoded = Unpooled.buffer();
  private CompletableFuture<Void> drained = new CompletableFuture<>();
  private Map<Request, Histogram> latencies = newHistograms();
  private int inFlight;
  private boolean stopped;
  private int startCount;
  private boolean streamsOpened;

  // The periodic renewals.
  private Pacer renewalSchedule = Pacer.even(0, 0, 0);
  private int renewingInstances;
  private int nextToRenew;
  private int unansweredRenewals;

  /** The registry's instances must have registered before {@link #start} is called. */
  public OpenLoopTraffic(RegistryClients registry) {
    this.registry = registry;
    this.loop = registry.loop;
    this.shape = registry.shape;
    for (int i = 0; i < shape.clients(); i++) {
      streams.add(new KeepAliveStream(registry.client(i)));
    }
  }

  /**
   * Starts sending the mix, or resumes after {@link #stop}. While {@linkplain #renewPeriodically
   * periodic renewals} are running, they take the place of the mix's renewals.
   *
   * @param maxInFlight arrivals are skipped while this many requests await a response
   */
  public void start(int perSecond, int maxInFlight) {
    loop.execute(() -> {
      int run = ++startCount;
      openStreams();
      stopped = false;
      var _ =
          Pacer.poisson(perSecond, random)
              .forEach(
                  loop,
                  () -> stopped || run != startCount || registry.isClosed(),
                  dueNs -> {
                    Request request = nextRequest();
                    if (inFlight < maxInFlight
                        && (request != Request.RENEW || renewingInstances == 0)) {
                      send(request, dueNs);
                    }
                  });
    });
  }

  /**
   * Renews the leases of the first {@code instances} instances three times per TTL, until the next
   * call or until the registry is closed. Call it before they register, because registration may
   * take longer than the TTL. An instance is skipped while it has no lease.
   */
  public void renewPeriodically(int instances) {
    Pacer schedule =
        Pacer.periodic(instances, shape.renewalPeriodSeconds(), new SplittableRandom(1));
    loop.execute(() -> {
      openStreams();
      renewalSchedule = schedule;
      renewingInstances = instances;
      schedule.poll(
          loop,
          () -> !schedule.equals(renewalSchedule) || registry.isClosed(),
          this::sendDueRenewals);
    });
  }

  private void sendDueRenewals() {
    long nowNs = System.nanoTime();
    for (int i = 0; i < MAX_RENEWALS_PER_POLL && renewalSchedule.isDue(nowNs); i++) {
      long dueNs = renewalSchedule.take();
      int instance = nextToRenew % renewingInstances;
      nextToRenew = instance + 1;
      if (registry.isRenewing(instance)) {
        unansweredRenewals++;
        var _ =
            renew(instance)
                .thenRun(() -> {
                  unansweredRenewals--;
                  recordLatency(Request.RENEW, dueNs);
                });
      }
    }
  }

  /** Returns the current backlog. Periodic renewals must be running. */
  public CompletableFuture<Backlog> backlog() {
    return CompletableFuture.supplyAsync(
        () ->
            new Backlog(
                renewalSchedule.lagNs(System.nanoTime()) / 1e9,
                unansweredRenewals * shape.renewalPeriodSeconds() / renewingInstances),
        loop);
  }

  private void openStreams() {
    if (!streamsOpened) {
      streamsOpened = true;
      streams.forEach(KeepAliveStream::open);
    }
  }

  private CompletableFuture<Void> renew(int instance) {
    return streams.get(instance % streams.size()).renew(instance);
  }

  private void recordLatency(Request request, long dueNs) {
    Recorder.record(Objects.requireNonNull(latencies.get(request)), dueNs, System.nanoTime());
  }

  private void send(Request request, long dueNs) {
    int instance = registry.firstIdleFrom(random.nextInt(shape.instances()));
    inFlight++;
    if (instance < 0) {
      // Every instance is being replaced, so the request waits for one.
      Runnable again =
          () -> {
            inFlight--;
            send(request, dueNs);
          };
      registry.client(0).retry(again);
      return;
    }
    int client = random.nextInt(shape.clients());
    CompletableFuture<Void> response =
        switch (request) {
          case GET -> registry.client(client).get(registry.key(instance));
          case LIST -> registry.client(client).list(registry.prefix(instance));
          case REPLACE -> registry.replaceRolling(instance);
          case RENEW -> renew(instance);
        };
    var _ =
        response.thenRun(() -> {
          recordLatency(request, dueNs);
          if (--inFlight == 0 && stopped) {
            drained.complete(null);
          }
        });
  }

  private Request nextRequest() {
    int rest = random.nextInt(100);
    int i = 0;
    while (rest >= REQUESTS.get(i).percent) {
      rest -= REQUESTS.get(i++).percent;
    }
    return REQUESTS.get(i);
  }

  /** Returns the latencies, in microseconds, of the responses since the last call. */
  public CompletableFuture<Map<Request, Histogram>> takeLatencies() {
    Map<Request, Histogram> next = newHistograms();
    return CompletableFuture.supplyAsync(
        () -> {
          Map<Request, Histogram> taken = latencies;
          latencies = next;
          return taken;
        },
        loop);
  }

  /** Moves the clients that started on a member back to it, spread evenly over {@code seconds}. */
  public void moveClientsBack(int member, int members, double seconds) {
    for (int i = member; i < streams.size(); i += members) {
      ClientChannel channel = streams.get(i).channel;
      long delayNs = (long) (seconds * 1e9 * i / streams.size());
      var _ = loop.schedule(() -> channel.moveTo(member), delayNs, NANOSECONDS);
    }
  }

  /**
   * Stops sending the mix, waits for the responses, and returns how many did not arrive in time.
   */
  public CompletableFuture<Integer> stop(int timeoutSeconds) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    loop.execute(() -> {
      stopped = true;
      drained = done;
      long waitSeconds = inFlight == 0 ? 0 : timeoutSeconds;
      var _ = loop.schedule(() -> done.complete(null), waitSeconds, SECONDS);
    });
    return done.thenApplyAsync(end -> inFlight, loop);
  }

  private static Map<Request, Histogram> newHistograms() {
    Map<Request, Histogram> all = new EnumMap<>(Request.class);
    REQUESTS.forEach(request -> all.put(request, Recorder.newHistogram()));
    return all;
  }

  private record Renewal(int instance, long lease, CompletableFuture<Void> response) {}

  /** One client's keepalive stream. If it ends, it is reopened and pending renewals are resent. */
  private final class KeepAliveStream implements ResponseListener {
    final ClientChannel channel;
    private final List<Renewal> pending = new ArrayList<>();
    private GrpcConnection.@Nullable Call stream;

    KeepAliveStream(ClientChannel channel) {
      this.channel = channel;
    }

    void open() {
      @Nullable GrpcConnection connection = channel.nextConnection();
      if (connection == null) {
        channel.retry(this::open);
        return;
      }
      stream = connection.open("/etcdserverpb.Lease/LeaseKeepAlive", this);
      pending.forEach(this::write);
      channel.flush();
    }

    CompletableFuture<Void> renew(int instance) {
      Renewal renewal = new Renewal(instance, registry.lease(instance), new CompletableFuture<>());
      pending.add(renewal);
      write(renewal);
      channel.flush();
      return renewal.response;
    }

    private void write(Renewal renewal) {
      GrpcConnection.@Nullable Call open = stream;
      if (open != null) {
        Protobuf.writeNumber(encoded.clear(), LeaseKeepAliveRequest.ID_FIELD_NUMBER, renewal.lease);
        open.send(encoded, false);
      }
    }

    @Override
    public void onMessage(ByteBuf message) {
      long lease = Protobuf.peekNumber(message, LeaseKeepAliveResponse.ID_FIELD_NUMBER);
      for (int i = 0; i < pending.size(); i++) {
        if (pending.get(i).lease == lease) {
          Renewal renewal = pending.remove(i);
          if (Protobuf.peekNumber(message, LeaseKeepAliveResponse.TTL_FIELD_NUMBER) <= 0) {
            registry.onLeaseEnded(renewal.instance, lease);
          }
          renewal.response.complete(null);
          return;
        }
      }
    }

    @Override
    public void onEnd(int status, String reason) {
      stream = null;
      channel.retry(this::open);
    }
  }
}
