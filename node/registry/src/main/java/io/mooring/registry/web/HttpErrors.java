package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.net.gateway.JsonErrors;

/** The errors of requests over HTTP, and their status codes. */
public final class HttpErrors {

  private HttpErrors() {}

  /** Returns an error that etcd does not have, with the prefix of Mooring's own errors. */
  public static WireError of(Code code, String text) {
    return new TransportError(code, "mooring: " + text);
  }

  /** Returns the status code of an error, for an API that has no rule of its own about it. */
  public static int status(WireError error) {
    if (error == EtcdError.TOO_MANY_REQUESTS) {
      return 429; // in etcd its code is UNKNOWN, which would look like a defect
    }
    // etcd calls these invalid arguments, but a client must know to log in.
    boolean needsLogin =
        error == EtcdError.USER_EMPTY
            || error == EtcdError.AUTH_FAILED
            || error == EtcdError.OLD_AUTH_REVISION;
    return needsLogin ? 401 : JsonErrors.httpStatus(error.code());
  }
}
