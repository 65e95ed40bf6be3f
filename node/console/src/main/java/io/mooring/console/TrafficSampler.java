package io.mooring.console;

import io.mooring.api.internalpb.Command.BodyCase;
import io.mooring.base.Check;
import io.mooring.base.DurationsByResult;
import io.mooring.base.Histogram;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.EtcdApi;
import io.mooring.net.grpc.GrpcMethod;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.registry.web.HttpTraffic;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Reads the member's cumulative request counts from its metric counters. The console's charts plot
 * the difference between consecutive samples. Thread-safe.
 */
public final class TrafficSampler {

  static final String TOPIC = "traffic";

  private static final long SAMPLE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
  private static final int MAX_SAMPLES = 60;

  private record Sample(long uptimeNs, String traffic) {}

  private static final Set<BodyCase> WRITES =
      Set.of(
          BodyCase.PUT,
          BodyCase.DELETE_RANGE,
          BodyCase.TXN,
          BodyCase.LEASE_GRANT,
          BodyCase.LEASE_REVOKE);

  private final ServiceStats services;
  private final GrpcStats calls;
  private final HttpTraffic http;
  private final LongSupplier uptimeNs;

  /** Samples from the last five minutes, oldest first. */
  private final Deque<Sample> samples = new ConcurrentLinkedDeque<>();

  public TrafficSampler(
      ServiceStats services, GrpcStats calls, HttpTraffic http, LongSupplier uptimeNs) {
    this.services = services;
    this.uptimeNs = uptimeNs;
    this.calls = calls;
    this.http = http;
  }

  /**
   * Starts sampling periodically, so that charts show the last few minutes as soon as a page opens.
   */
  public void startSampling(Loop loop) {
    var _ =
        loop.alignedTimer(
            SAMPLE_INTERVAL_NS,
            () -> {
              samples.add(new Sample(uptimeNs.getAsLong(), read().encode()));
              if (samples.size() > MAX_SAMPLES) {
                samples.remove();
              }
              startSampling(loop);
            });
  }

  /** Returns the retained samples. */
  JsonObject samples() {
    long nowNs = uptimeNs.getAsLong();
    JsonArray all = new JsonArray();
    for (Sample sample : samples) {
      all.add(
          JsonObject.of(
              "ageSeconds",
              (nowNs - sample.uptimeNs) / 1e9,
              "uptimeSeconds",
              sample.uptimeNs / 1e9,
              "traffic",
              new JsonObject(sample.traffic)));
    }
    return JsonObject.of("samples", all);
  }

  /**
   * Returns the current counts. Members exchange this object, so fields may be added but never
   * changed or removed.
   */
  public JsonObject read() {
    List<DurationsByResult> writes = new ArrayList<>();
    services.forEachWrite((kind, durations) -> {
      if (WRITES.contains(kind)) {
        writes.add(durations);
      }
    });
    GrpcMethod renew =
        Check.present(EtcdApi.byPath("/etcdserverpb.Lease/LeaseKeepAlive"), "unknown RPC path");
    // All other HTTP reads and writes go through the etcd services, which already count them.
    List<DurationsByResult> reads = new ArrayList<>(http.durations(HttpTraffic.Type.LIST));
    reads.addAll(List.of(services.rangeRequests, services.readOnlyTxns));
    long heartbeats = http.count(reply -> reply.kind().type() == HttpTraffic.Type.RENEWAL);
    return new JsonObject()
        .put("reads", sumSuccessHistograms(reads))
        .put("writes", sumSuccessHistograms(writes))
        .put("renewals", calls.method(renew).received.sum() + heartbeats)
        .put("failed", calls.failedCalls() + http.failures());
  }

  /**
   * Returns the number of HTTP watchers that follow the catalog, which the store's watcher count
   * does not include.
   */
  long catalogueWatchers() {
    return http.watchers()
        .filter(watcher -> watcher.kind().type() == HttpTraffic.Type.LIST)
        .count();
  }

  /**
   * Sums the histograms of successful requests, which all have the same buckets. The last bucket
   * has no upper bound.
   */
  private static JsonObject sumSuccessHistograms(List<DurationsByResult> all) {
    long[] boundsNs = all.get(0).succeeded.upperBounds();
    long[] counts = new long[boundsNs.length + 1];
    long sumNs = 0;
    for (DurationsByResult durations : all) {
      Histogram histogram = durations.succeeded;
      long[] bucketCounts = histogram.counts();
      Arrays.setAll(counts, i -> counts[i] + bucketCounts[i]);
      sumNs += histogram.sum();
    }
    return new JsonObject()
        .put("bounds", new JsonArray(Arrays.stream(boundsNs).mapToObj(ns -> ns / 1e9).toList()))
        .put("counts", new JsonArray(Arrays.stream(counts).boxed().toList()))
        .put("seconds", sumNs / 1e9);
  }
}
