package io.mooring.service;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.health.HealthCheckRequest;
import io.mooring.api.health.HealthCheckResponse;
import io.mooring.api.health.HealthCheckResponse.ServingStatus;
import io.mooring.api.health.HealthListRequest;
import io.mooring.api.health.HealthListResponse;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import io.vertx.core.Future;

/**
 * The standard gRPC health service, as etcd serves it: the only known service name is the empty
 * string, and its status is SERVING as soon as the listener accepts connections. May be used from
 * any client event loop.
 */
public final class HealthService {

  private static final HealthCheckResponse SERVING = status(ServingStatus.SERVING);

  /** Serves Health.Check. */
  public Future<ReplyBuffer> check(CallContext context, HealthCheckRequest request) {
    return request.getService().isEmpty()
        ? Future.succeededFuture(ReplyBuffer.of(SERVING))
        : Future.failedFuture(new TransportError(Code.NOT_FOUND, "unknown service").exception());
  }

  /**
   * Serves Health.Watch: sends the status once, because it never changes, and leaves the stream
   * open.
   */
  public void watch(CallContext context, HealthCheckRequest request, ReplyStream replies) {
    replies.send(
        ReplyBuffer.of(
            request.getService().isEmpty() ? SERVING : status(ServingStatus.SERVICE_UNKNOWN)));
  }

  /** Serves Health.List. */
  public Future<ReplyBuffer> list(CallContext context, HealthListRequest request) {
    return Future.succeededFuture(
        ReplyBuffer.of(HealthListResponse.newBuilder().putStatuses("", SERVING).build()));
  }

  private static HealthCheckResponse status(ServingStatus status) {
    return HealthCheckResponse.newBuilder().setStatus(status).build();
  }
}
