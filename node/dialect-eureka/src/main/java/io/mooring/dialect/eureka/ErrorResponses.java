package io.mooring.dialect.eureka;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.control.InstanceOwnership;
import io.mooring.registry.web.HttpReply;

/**
 * Maps errors to Eureka HTTP responses.
 *
 * <p>Netflix's Jersey client parses any heartbeat response body as an instance, and never
 * re-registers if that fails. An error response therefore has a body only if a real client's
 * heartbeat cannot cause that error.
 */
final class ErrorResponses {

  private ErrorResponses() {}

  static HttpReply replyFor(WireError error) {
    if (error == EtcdError.AUTH_FAILED || error == EtcdError.USER_EMPTY) {
      return HttpReply.empty(401).with("WWW-Authenticate", "Basic realm=\"Mooring\"");
    }
    if (InstanceOperations.VIP_TAKEN.equals(error)) {
      return HttpReply.text(403, error.text() + "\n");
    }
    if (error.code() == Code.PERMISSION_DENIED) {
      return HttpReply.empty(403);
    }
    if (isConflict(error)) {
      return HttpReply.text(409, error.text() + "\n");
    }
    if (isMalformed(error)) {
      return HttpReply.text(400, error.text() + "\n");
    }
    if (error instanceof TransportError && error.code() == Code.OUT_OF_RANGE) {
      return HttpReply.empty(413);
    }
    // A 503 makes a client fail over to its next URL, and a peer retry its batch.
    return HttpReply.empty(503).withText("X-Mooring-Error", error.text());
  }

  /**
   * Returns whether the error is specific to one instance, so that an immediate retry would not
   * help.
   */
  static boolean isInstanceSpecific(WireError error) {
    boolean catalogueIsFull =
        error instanceof TransportError && error.code() == Code.RESOURCE_EXHAUSTED;
    return isMalformed(error) || catalogueIsFull || isConflict(error);
  }

  /**
   * Returns whether the error means that another application maintains the instance or keeps it
   * drained.
   */
  private static boolean isConflict(WireError error) {
    return InstanceOwnership.OWNED_BY_APPLICATION.equals(error)
        || (error instanceof TransportError && error.code() == Code.FAILED_PRECONDITION);
  }

  /**
   * Returns whether the request was malformed. Excludes etcd's own invalid-argument errors, which
   * are not the request's fault.
   */
  private static boolean isMalformed(WireError error) {
    return error instanceof TransportError && error.code() == Code.INVALID_ARGUMENT;
  }
}
