package io.mooring.net.gateway;

import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;

/** Formats errors for HTTP as etcd's gateway does. */
public final class JsonErrors {

  private JsonErrors() {}

  /** Returns the HTTP status for a gRPC status code. */
  public static int httpStatus(Code code) {
    return switch (code) {
      case CANCELLED -> 499;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }

  /** Returns the error body for a unary call. */
  public static Buffer ofUnary(WireError error) {
    return status(error).toBuffer();
  }

  /** Returns an error as one line of a response stream. */
  public static Buffer ofStream(WireError error) {
    return new JsonObject().put("error", status(error)).toBuffer().appendByte((byte) '\n');
  }

  private static JsonObject status(WireError error) {
    return new JsonObject().put("code", error.code().number()).put("message", error.text());
  }
}
