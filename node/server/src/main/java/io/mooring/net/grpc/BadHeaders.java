package io.mooring.net.grpc;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;

/**
 * The reason that a request's headers do not form a valid gRPC call, with grpc-go's statuses and
 * messages.
 *
 * @param httpStatus 200 if the request is valid gRPC but asks for something unknown
 */
record BadHeaders(int httpStatus, WireError error) {

  static BadHeaders contentType(CharSequence type) {
    return of(415, Code.INVALID_ARGUMENT, "invalid gRPC request content-type " + quote(type));
  }

  static BadHeaders method(CharSequence method) {
    return of(
        405,
        Code.INTERNAL,
        "Received a HEADERS frame with :method " + quote(method) + " which should be POST");
  }

  /** Describes a {@code grpc-timeout} that {@link CallMetadata} could not parse. */
  static BadHeaders timeout(CharSequence timeout) {
    int digits = timeout.length() - 1;
    String reason;
    if (digits < 1) {
      reason = "transport: timeout string is too short: " + quote(timeout);
    } else if (digits > CallMetadata.MAX_TIMEOUT_DIGITS) {
      reason = "transport: timeout string is too long: " + quote(timeout);
    } else if ("HMSmun".indexOf(timeout.charAt(digits)) < 0) {
      reason = "transport: timeout unit is not recognized: " + quote(timeout);
    } else {
      String number = quote(timeout.subSequence(0, digits));
      reason = "strconv.ParseUint: parsing " + number + ": invalid syntax";
    }
    return of(400, Code.INTERNAL, "malformed grpc-timeout: " + reason);
  }

  static BadHeaders encoding(String encoding) {
    return unimplemented(
        "grpc: Decompressor is not installed for grpc-encoding " + quote(encoding));
  }

  /** Describes a path that has no route, including a known RPC that is not available yet. */
  static BadHeaders path(String path) {
    GrpcMethod known = EtcdApi.byPath(path);
    if (known != null) {
      return new BadHeaders(200, CallDispatcher.notServedError(known));
    }
    int slash = path.lastIndexOf('/');
    if (path.isEmpty() || path.charAt(0) != '/' || slash <= 0) {
      return unimplemented("malformed method name: " + quote(path));
    }
    String service = path.substring(1, slash);
    return unimplemented(
        EtcdApi.hasService(service)
            ? "unknown method " + path.substring(slash + 1) + " for service " + service
            : "unknown service " + service);
  }

  private static BadHeaders unimplemented(String text) {
    return of(200, Code.UNIMPLEMENTED, text);
  }

  private static BadHeaders of(int httpStatus, Code code, String text) {
    return new BadHeaders(httpStatus, new TransportError(code, text));
  }

  private static String quote(CharSequence text) {
    return '"' + text.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
