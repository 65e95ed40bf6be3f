package io.mooring.dialect.eureka;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.control.Ownership;
import io.mooring.registry.web.HttpReply;

/**
 * The replies to requests that have failed.
 *
 * <p>Netflix's Jersey client reads any body of a heartbeat's reply as an instance, fails, and never
 * registers again. So only the errors that no heartbeat of a real client gets have a body.
 */
final class Refusals {

  private Refusals() {}

  static HttpReply replyFor(WireError error) {
    if (error == EtcdError.AUTH_FAILED || error == EtcdError.USER_EMPTY) {
      return HttpReply.empty(401).with("WWW-Authenticate", "Basic realm=\"Mooring\"");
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
    // 503 sends a client to its next URL, and makes a peer repeat its batch.
    return HttpReply.empty(503).withText("X-Mooring-Error", error.text());
  }

  /** Returns whether an error concerns one instance, so that a repetition would not help now. */
  static boolean isAboutInstance(WireError error) {
    boolean catalogueIsFull =
        error instanceof TransportError && error.code() == Code.RESOURCE_EXHAUSTED;
    return isMalformed(error) || catalogueIsFull || isConflict(error);
  }

  /** Returns whether another program keeps the instance, or keeps it drained. */
  private static boolean isConflict(WireError error) {
    return Ownership.KEPT_BY_PROGRAM.equals(error)
        || (error instanceof TransportError && error.code() == Code.FAILED_PRECONDITION);
  }

  /** Some of etcd's errors are invalid arguments, too, but are not the fault of the request. */
  private static boolean isMalformed(WireError error) {
    return error instanceof TransportError && error.code() == Code.INVALID_ARGUMENT;
  }
}
