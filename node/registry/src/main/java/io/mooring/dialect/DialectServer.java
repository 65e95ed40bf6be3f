package io.mooring.dialect;

import io.mooring.api.error.WireError;
import io.mooring.base.LogThrottle;
import io.mooring.registry.web.HttpPipeline;
import io.mooring.registry.web.WebApi;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves one compatibility API on one client event loop, and logs rejected writes. */
public final class DialectServer implements Handler<RoutingContext> {

  private static final Logger LOG = LoggerFactory.getLogger(DialectServer.class);

  private final String name;
  private final DialectLoop loop;
  private final HttpPipeline pipeline;
  private final LogThrottle warnings = new LogThrottle(TimeUnit.SECONDS.toNanos(10));

  public DialectServer(String name, DialectLoop loop, WebApi api, HttpPipeline.Components parts) {
    this.name = name;
    this.loop = loop;
    this.pipeline = new HttpPipeline(name, parts, api, this::logIfRejected);
  }

  @Override
  public void handle(RoutingContext routing) {
    pipeline.handle(routing);
  }

  /** Responds to waiting requests and stops all other work. Called when the member shuts down. */
  public void shutDown() {
    loop.stop();
  }

  /** Logs rejected writes, because some clients do not report a rejected registration. */
  private void logIfRejected(HttpServerRequest request, int status, @Nullable WireError error) {
    if (error != null
        && status < 500
        && !request.method().equals(HttpMethod.GET)
        && warnings.tryAcquire(loop.nowNs())) {
      LOG.warn(
          "{}: rejected a write from {} with status {}: {}",
          name,
          request.remoteAddress().hostAddress(),
          status,
          error.text().replaceAll("\\p{Cc}", " "));
    }
  }
}
