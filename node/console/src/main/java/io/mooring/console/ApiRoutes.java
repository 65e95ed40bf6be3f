package io.mooring.console;

import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.mooring.machine.auth.Access.Need;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.WebApi;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.function.Function;

/** The routes below {@code /console/api/} of one client loop. */
final class ApiRoutes extends WebApi {

  /** Enough for two keys of the largest default size, in base64. */
  private static final int MAX_BODY_BYTES = 4 << 20;

  private static final WireError TOO_LARGE =
      error(Code.INVALID_ARGUMENT, "the request is too large");

  ApiRoutes(Console.Parts parts) {
    super("console", parts.loop(), parts.access(), MAX_BODY_BYTES, TOO_LARGE);
  }

  /** Adds a route that only reads; see {@link #add}. */
  void get(String path, Need need, Function<ApiCall, Future<JsonObject>> handler) {
    add("GET " + path, need, call -> handler.apply(call).map(JsonObject::toBuffer));
  }

  /** Adds a route that changes something, or whose arguments need a body; see {@link #add}. */
  void post(String path, Need need, Function<ApiCall, Future<JsonObject>> handler) {
    add("POST " + path, need, call -> handler.apply(call).map(JsonObject::toBuffer));
  }

  @Override
  protected void refuseUnknown(HttpServerRequest request) {
    String text = "no such route; the console has " + String.join(", ", routes());
    refuse(request.response(), error(Code.NOT_FOUND, text));
  }

  @Override
  protected Arguments arguments(HttpServerRequest request, Buffer body) {
    return Arguments.lenient(request, body);
  }
}
