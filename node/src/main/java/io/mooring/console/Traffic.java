package io.mooring.console;

import io.mooring.api.internalpb.Command.BodyCase;
import io.mooring.base.Check;
import io.mooring.base.DurationsByResult;
import io.mooring.base.Histogram;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.net.grpc.EtcdApi;
import io.mooring.net.grpc.GrpcMethod;
import io.mooring.net.grpc.GrpcStats;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * The requests that a member has served since its start, from the counters of its metrics. The
 * charts of the console show the differences between two readings. Any thread.
 */
public final class Traffic {

  private static final Set<BodyCase> WRITES =
      Set.of(
          BodyCase.PUT,
          BodyCase.DELETE_RANGE,
          BodyCase.TXN,
          BodyCase.LEASE_GRANT,
          BodyCase.LEASE_REVOKE);

  private final ServiceStats services;
  private final GrpcStats calls;

  /** Creates the reader of a member's counters. */
  public Traffic(ServiceStats services, GrpcStats calls) {
    this.services = services;
    this.calls = calls;
  }

  /** Returns the present counts. Members pass this on to each other, so fields are only added. */
  public JsonObject read() {
    List<DurationsByResult> writes = new ArrayList<>();
    services.forEachWrite(
        (kind, durations) -> {
          if (WRITES.contains(kind)) {
            writes.add(durations);
          }
        });
    GrpcMethod renew =
        Check.present(EtcdApi.byPath("/etcdserverpb.Lease/LeaseKeepAlive"), "an RPC of the API");
    return new JsonObject()
        .put("reads", succeeded(List.of(services.rangeRequests(), services.readOnlyTxns())))
        .put("writes", succeeded(writes))
        .put("renewals", calls.method(renew).received())
        .put("failed", calls.failedCalls());
  }

  /** Adds histograms with equal buckets; the last bucket has no bound. */
  private static JsonObject succeeded(List<DurationsByResult> all) {
    long[] boundsNs = all.get(0).succeeded().upperBounds();
    long[] counts = new long[boundsNs.length + 1];
    long sumNs = 0;
    for (DurationsByResult durations : all) {
      Histogram histogram = durations.succeeded();
      long[] more = histogram.counts();
      Arrays.setAll(counts, i -> counts[i] + more[i]);
      sumNs += histogram.sum();
    }
    return new JsonObject()
        .put("bounds", new JsonArray(Arrays.stream(boundsNs).mapToObj(ns -> ns / 1e9).toList()))
        .put("counts", new JsonArray(Arrays.stream(counts).boxed().toList()))
        .put("seconds", sumNs / 1e9);
  }
}
