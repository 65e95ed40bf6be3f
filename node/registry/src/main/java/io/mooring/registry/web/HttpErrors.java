package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.net.gateway.JsonErrors;

/** Creates errors for HTTP requests, and maps errors to status codes. */
public final class HttpErrors {

  private HttpErrors() {}

  /** Returns a Mooring-specific error, whose text has the {@code mooring:} prefix. */
  public static WireError of(Code code, String text) {
    return new TransportError(code, "mooring: " + text);
  }

  /** Returns the default status code for an error, for APIs that have no mapping of their own. */
  public static int status(WireError error) {
    if (error == EtcdError.TOO_MANY_REQUESTS) {
      return 429; // etcd's code is UNKNOWN, which would look like a server bug
    }
    // etcd reports these as invalid arguments, but the client needs to know that it must
    // authenticate.
    boolean needsLogin =
        error == EtcdError.USER_EMPTY
            || error == EtcdError.AUTH_FAILED
            || error == EtcdError.OLD_AUTH_REVISION;
    return needsLogin ? 401 : JsonErrors.httpStatus(error.code());
  }
}
