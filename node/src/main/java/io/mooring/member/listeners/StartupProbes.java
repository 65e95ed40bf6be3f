package io.mooring.member.listeners;

import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.function.Supplier;

/**
 * Serves the metrics URLs during a long startup step, before the member has its own endpoints. A
 * restart wouldn't help such a member, so it passes liveness probes. It fails all other probes and
 * reports the reason.
 *
 * @param check the name of the failed check in {@code /readyz}
 * @param reason what the member is doing or waiting for; called on the listener's event loop
 * @param metrics the body of {@code /metrics}; empty for none
 */
public record StartupProbes(String check, Supplier<String> reason, String metrics)
    implements Handler<HttpServerRequest> {

  /** Creates a handler that serves no metrics. */
  public StartupProbes(String check, Supplier<String> reason) {
    this(check, reason, "");
  }

  @Override
  public void handle(HttpServerRequest request) {
    String path = String.valueOf(request.path());
    if (path.equals("/livez") || path.startsWith("/livez/")) {
      respond(request, 200, "ok");
    } else if (path.equals("/metrics") && !metrics.isEmpty()) {
      respond(request, 200, metrics);
    } else if (path.equals("/health")) {
      boolean isLivenessProbe = String.valueOf(request.query()).contains("serializable=true");
      JsonObject health =
          new JsonObject()
              .put("health", String.valueOf(isLivenessProbe))
              .put("reason", isLivenessProbe ? "" : reason.get());
      respond(request, isLivenessProbe ? 200 : 503, health.encode());
    } else {
      respond(request, 503, "[-]" + check + " failed: " + reason.get());
    }
  }

  private static void respond(HttpServerRequest request, int status, String line) {
    request
        .response()
        .setStatusCode(status)
        .putHeader("Content-Type", "text/plain; charset=utf-8")
        .putHeader("X-Content-Type-Options", "nosniff")
        .end(line + "\n");
  }
}
