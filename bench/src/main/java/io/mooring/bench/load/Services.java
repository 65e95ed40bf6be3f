package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * The clients of many services, each with instances and watchers of its own. Unlike in {@link
 * Registry}, the watchers are there first, and see the instances register. Everything runs on one
 * event loop; the public methods may be called from any thread.
 */
public final class Services implements AutoCloseable {

  private static final int MAX_SERVICES = 100;
  private static final int CALLS_AT_ONCE = 100;
  private static final long FIRST_LEASE = 7_587_880_000_000L;

  /** Longer than a measurement, so that no lease needs a renewal. */
  private static final int TTL_SECONDS = 600;

  private final EventLoop loop;
  private final int instances;
  private final List<Link> links = new ArrayList<>();
  private final List<WatcherGroup> groups = new ArrayList<>();

  /** The puts that some watcher lacks, by their numbers, with the times at which they were sent. */
  private final Map<Integer, Long> unseen = new HashMap<>();

  private final Histogram latencies = Recorder.newHistogram();
  private CompletableFuture<Void> phase = new CompletableFuture<>();
  private int leftInPhase;
  private int nextInstance;
  private int puts;

  /** Creates clients that are not connected yet. */
  public Services(Connector connector, List<Endpoint> members, int instances, int watchers) {
    this.loop = connector.nextLoop();
    this.instances = instances;
    for (int i = 0; i < members.size(); i++) {
      links.add(new Link(connector, loop, members, i));
    }
    int services = count(instances, watchers);
    for (int i = 0; i < services; i++) {
      List<Endpoint> member = List.of(members.get(i % members.size()));
      int own = (watchers + i) / services;
      groups.add(
          new WatcherGroup(
              connector,
              loop,
              member,
              prefix(i),
              own,
              1,
              (put, firstNs, lastNs) -> seen(put, lastNs)));
    }
  }

  /** Returns the number of services among which instances and watchers are divided. */
  public static int count(int instances, int watchers) {
    return Math.min(MAX_SERVICES, Math.min(instances, watchers));
  }

  private static String prefix(int service) {
    return "bench-service-" + service + "/";
  }

  /** Starts all watchers. The future completes when the server has accepted each of them. */
  public CompletableFuture<Void> watch() {
    loop.execute(() -> links.forEach(Link::usable));
    return CompletableFuture.allOf(
        groups.stream().map(WatcherGroup::start).toArray(CompletableFuture<?>[]::new));
  }

  /** Gives each instance a lease and a key. The future completes when all watchers have them. */
  public CompletableFuture<Void> register() {
    return begin(
        instances,
        () -> {
          for (int i = 0; i < CALLS_AT_ONCE; i++) {
            registerNext();
          }
        });
  }

  /** Changes instances at a fixed rate; returns the microseconds to the last watcher of each. */
  public CompletableFuture<Histogram> change(int perSecond, int seconds) {
    int changes = perSecond * seconds;
    return begin(
            changes,
            () -> {
              for (int i = 0; i < changes; i++) {
                int instance = i % instances;
                loop.schedule(
                    () -> {
                      put(instance, () -> {});
                      links.forEach(Link::flush);
                    },
                    i * 1_000_000L / perSecond,
                    TimeUnit.MICROSECONDS);
              }
            })
        .thenApply(done -> latencies);
  }

  private CompletableFuture<Void> begin(int putCount, Runnable sending) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    loop.execute(
        () -> {
          phase = done;
          leftInPhase = putCount;
          latencies.reset();
          sending.run();
          links.forEach(Link::flush);
        });
    return done;
  }

  private void registerNext() {
    if (nextInstance < instances) {
      int instance = nextInstance++;
      LeaseGrantRequest grant =
          LeaseGrantRequest.newBuilder().setID(FIRST_LEASE + instance).setTTL(TTL_SECONDS).build();
      call(
          instance,
          "/etcdserverpb.Lease/LeaseGrant",
          grant,
          () -> put(instance, this::registerNext));
      link(instance).flush(); // a connection flushes by itself only after its own replies
    }
  }

  private void put(int instance, Runnable answered) {
    int number = puts++;
    unseen.put(number, System.nanoTime());
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix(instance % groups.size()) + instance))
            .setValue(ByteString.copyFromUtf8(Integer.toString(number)))
            .setLease(FIRST_LEASE + instance)
            .build();
    call(instance, "/etcdserverpb.KV/Put", put, answered);
  }

  private void call(int instance, String path, MessageLite request, Runnable answered) {
    link(instance).callUntilDone(path, Unpooled.wrappedBuffer(request.toByteArray()), answered);
  }

  private Link link(int instance) {
    return links.get(instance % links.size());
  }

  private void seen(int put, long nowNs) {
    Recorder.record(latencies, Objects.requireNonNull(unseen.remove(put)), nowNs);
    if (--leftInPhase == 0) {
      phase.complete(null);
    }
  }

  @Override
  public void close() {
    groups.forEach(WatcherGroup::close);
    loop.execute(() -> links.forEach(Link::close));
  }
}
