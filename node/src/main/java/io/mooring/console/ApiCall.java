package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.service.call.CallContext;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * A request to a route of the console. Its arguments are in the query or, for a POST, in a JSON
 * object as the body. The methods that read them throw {@link #invalid} errors.
 */
final class ApiCall {

  private final HttpServerRequest request;
  private final CallContext context;
  private final JsonObject body;

  ApiCall(HttpServerRequest request, Buffer body, CallContext context) {
    this.request = request;
    this.body = parse(body);
    this.context = context;
  }

  private static JsonObject parse(Buffer body) {
    try {
      return body.length() == 0 ? new JsonObject() : new JsonObject(body);
    } catch (DecodeException e) {
      throw invalid("the body must be a JSON object");
    }
  }

  /** Returns the error for a bad argument. */
  static EtcdException invalid(String text) {
    return new TransportError(Code.INVALID_ARGUMENT, "mooring: " + text).exception();
  }

  /** The caller's token and deadline, for the services and the access control. */
  CallContext context() {
    return context;
  }

  /** Returns an argument, or null. */
  @Nullable String param(String name) {
    try {
      Object inBody = body.getValue(name);
      return inBody == null ? request.getParam(name) : inBody.toString();
    } catch (IllegalArgumentException badEscape) {
      throw invalid("the query is malformed");
    }
  }

  /** Returns an argument that must be there. */
  String required(String name) {
    String value = param(name);
    if (value == null) {
      throw invalid(name + " is missing");
    }
    return value;
  }

  /** Returns an argument in base64; empty if it is absent. */
  ByteString bytes(String name) {
    String value = param(name);
    try {
      return value == null
          ? ByteString.EMPTY
          : ByteString.copyFrom(Base64.getDecoder().decode(value));
    } catch (IllegalArgumentException e) {
      throw invalid(name + " must be in base64");
    }
  }

  /** Returns a decimal argument, which may be negative. */
  long number(String name, long absent) {
    String value = param(name);
    try {
      return value == null ? absent : Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw invalid(name + " must be a whole number");
    }
  }
}
