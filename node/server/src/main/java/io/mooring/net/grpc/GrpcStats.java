package io.mooring.net.grpc;

import io.mooring.base.Check;
import io.vertx.grpc.common.GrpcStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts gRPC calls, messages and bytes across all of a member's client event loops. Requests
 * increment the counters directly, without a label lookup. Thread-safe.
 */
public final class GrpcStats {

  private static final int MAX_CLIENT_VERSIONS = 32;
  private static final int MAX_VERSION_LENGTH = 16;
  private static final String UNKNOWN_VERSION = "unknown";

  private final Map<String, MethodStats> methods = new HashMap<>();
  private final Map<String, RequestsByClient> clients = new ConcurrentHashMap<>();
  private final RequestsByClient unknownClient = new RequestsByClient();
  private final boolean recordsDurations;

  /** The total size of all request messages. */
  public final LongAdder receivedBytes = new LongAdder();

  /** The total size of all response messages. */
  public final LongAdder sentBytes = new LongAdder();

  /** Counts the calls from clients that report one API version. */
  public static final class RequestsByClient {

    /** The number of unary calls started. */
    public final LongAdder unary = new LongAdder();

    /** The number of streams started. */
    public final LongAdder stream = new LongAdder();
  }

  /**
   * Creates counters for every RPC in the API.
   *
   * @param recordsDurations whether to also record call durations
   */
  public GrpcStats(boolean recordsDurations) {
    this.recordsDurations = recordsDurations;
    for (GrpcMethod method : EtcdApi.METHODS) {
      methods.put(method.path(), new MethodStats());
    }
    clients.put(UNKNOWN_VERSION, unknownClient);
  }

  /** Returns the counters of an RPC. */
  public MethodStats method(GrpcMethod method) {
    return Check.present(methods.get(method.path()), "missing counters for the RPC");
  }

  /**
   * Returns the number of calls that failed because the server was unavailable, overloaded or too
   * slow. Streams that the client canceled do not count.
   */
  public long failedCalls() {
    long failed = 0;
    for (GrpcMethod method : EtcdApi.METHODS) {
      MethodStats stats = method(method);
      failed += stats.handled(GrpcStatus.UNAVAILABLE);
      failed += stats.handled(GrpcStatus.DEADLINE_EXCEEDED);
      failed += stats.handled(GrpcStatus.RESOURCE_EXHAUSTED);
      if (method.kind() == GrpcMethod.Kind.UNARY) {
        failed += stats.handled(GrpcStatus.CANCELLED);
      }
    }
    return failed;
  }

  /** Passes each client API version and its counts to the visitor. */
  public void forEachClient(BiConsumer<String, RequestsByClient> visitor) {
    clients.forEach(visitor);
  }

  /** Returns whether call durations are recorded. */
  public boolean recordsDurations() {
    return recordsDurations;
  }

  /**
   * Counts a call under its client's API version. Clients can send arbitrary text as the version,
   * so only up to 32 short versions are counted separately.
   */
  void countClientCall(@Nullable String version, boolean unary) {
    RequestsByClient client = unknownClient;
    if (version != null) {
      RequestsByClient counters = clients.get(version);
      if (counters == null
          && clients.size() < MAX_CLIENT_VERSIONS
          && version.length() <= MAX_VERSION_LENGTH) {
        counters = clients.computeIfAbsent(version, v -> new RequestsByClient());
      }
      client = counters == null ? unknownClient : counters;
    }
    (unary ? client.unary : client.stream).increment();
  }
}
