package io.mooring.net.grpc;

import com.google.protobuf.Message;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.net.grpc.GrpcRoutes.Route;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Creates the calls of one client event loop, for both gRPC and the JSON gateway. It checks their
 * metadata, routes them to the service methods in {@link GrpcRoutes}, and ends them at shutdown.
 * Confined to that event loop.
 */
public final class CallDispatcher {

  private final Loop loop;
  private final int maxMessageBytes;
  private final RequestMemoryLimiter requestMemoryLimiter;
  private final GrpcRoutes routes;
  private final GrpcStats stats;
  private final LeaderGate leaderGate;
  private final SlowReaders slowReaders;
  private final Deadlines deadlines;

  /** Open calls that run until the client ends them, such as watches. */
  private final Set<Call<?>> longLivedCalls = new HashSet<>();

  /** The number of open calls that complete on their own. */
  private int finiteCallCount;

  private final List<Runnable> drainListeners = new ArrayList<>();
  private boolean draining;

  CallDispatcher(
      Loop loop,
      int maxMessageBytes,
      RequestMemoryLimiter requestMemoryLimiter,
      GrpcRoutes routes,
      GrpcStats stats,
      LeaderGate leaderGate) {
    this.loop = loop;
    this.maxMessageBytes = maxMessageBytes;
    this.requestMemoryLimiter = requestMemoryLimiter;
    this.routes = routes;
    this.stats = stats;
    this.leaderGate = leaderGate;
    this.slowReaders = new SlowReaders(loop);
    this.deadlines = new Deadlines(loop);
  }

  public boolean serves(GrpcMethod method) {
    return routes.byPath().containsKey(method.path());
  }

  /** Returns the error for an RPC that is part of the API but is not served. */
  public static WireError notServedError(GrpcMethod method) {
    String service = method.service().substring(method.service().lastIndexOf('.') + 1);
    return new TransportError(
        Code.UNIMPLEMENTED, "mooring: " + service + "/" + method.name() + " is not available yet");
  }

  /**
   * Creates a call. The transport then sets up request delivery and calls {@link Call#start}.
   *
   * @param method an RPC that is {@linkplain #serves served}
   * @param credentials the client's credentials
   */
  public Call<?> create(
      GrpcMethod method, CallMetadata metadata, Credentials credentials, CallTransport transport) {
    Route<?> route = Check.present(routes.byPath().get(method.path()), "the RPC is not served");
    stats.countClientCall(metadata.clientVersion(), method.kind() == GrpcMethod.Kind.UNARY);
    long deadlineNs =
        metadata.timeoutNs() < 0 ? CallContext.NO_DEADLINE : loop.nowNs() + metadata.timeoutNs();
    CallContext context = new CallContext(loop, deadlineNs, credentials, metadata.requireLeader());
    Call<?> call = create(route, transport, context, checkMetadata(metadata));
    call.setGoClient(metadata.clientVersion() != null);
    return call;
  }

  private <Q extends Message> Call<Q> create(
      Route<Q> route, CallTransport transport, CallContext context, @Nullable WireError rejection) {
    return route.unary() != null
        ? new UnaryCall<>(this, route, transport, context, rejection)
        : new StreamCall<>(this, route, transport, context, rejection);
  }

  /** Returns the error with which to reject a call because of its metadata, or null. */
  private static @Nullable WireError checkMetadata(CallMetadata metadata) {
    if (metadata.timeoutNs() == 0) {
      // The timer would fire only after the request had been executed.
      return EtcdError.DEADLINE_EXCEEDED;
    }
    return metadata.clientVersionValid() ? null : EtcdError.INVALID_CLIENT_VERSION;
  }

  /**
   * Waits for the finite calls to complete, then ends the long-lived ones. Finite calls are not
   * interrupted, because a client could not tell whether its write was applied. Called on the event
   * loop at shutdown.
   */
  void drain() {
    draining = true;
    drainListeners.forEach(Runnable::run);
    endStreamsIfDrained();
  }

  /** Ends the long-lived calls of the connections with these IDs, ahead of {@link #drain}. */
  public void endStreams(Set<Long> connectionIds) {
    longLivedCalls.stream()
        .filter(call -> connectionIds.contains(call.clientIdentity().connectionId()))
        .toList()
        .forEach(Call::endAtShutdown);
  }

  /**
   * Runs a listener at shutdown, or immediately if shutdown has begun. For streams that are not
   * {@link Call}s.
   */
  public void whenDraining(Runnable listener) {
    drainListeners.add(listener);
    if (draining) {
      listener.run();
    }
  }

  void onCallOpened(Call<?> call) {
    if (call.isLongLived()) {
      longLivedCalls.add(call);
      endStreamsIfDrained();
    } else {
      finiteCallCount++;
    }
  }

  void onCallClosed(Call<?> call) {
    if (call.isLongLived()) {
      longLivedCalls.remove(call);
    } else {
      finiteCallCount--;
      endStreamsIfDrained();
    }
  }

  private void endStreamsIfDrained() {
    if (draining && finiteCallCount == 0 && !longLivedCalls.isEmpty()) {
      List.copyOf(longLivedCalls).forEach(Call::endAtShutdown);
    }
  }

  /** Returns the maximum size of a request message in bytes, after decompression. */
  public int maxMessageBytes() {
    return maxMessageBytes;
  }

  /**
   * Returns the monitor that disconnects this event loop's clients if they use memory without
   * making progress.
   */
  public SlowReaders slowReaders() {
    return slowReaders;
  }

  RequestMemoryLimiter requestMemoryLimiter() {
    return requestMemoryLimiter;
  }

  Deadlines deadlines() {
    return deadlines;
  }

  LeaderGate leaderGate() {
    return leaderGate;
  }

  LearnerGuard learnerGuard() {
    return routes.learnerGuard();
  }

  Loop loop() {
    return loop;
  }

  GrpcStats stats() {
    return stats;
  }
}
