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

/** Serves one dialect on one client loop, and logs refused writes. */
public final class DialectServer implements Handler<RoutingContext> {

  private static final Logger LOG = LoggerFactory.getLogger(DialectServer.class);

  private final String name;
  private final DialectLoop loop;
  private final HttpPipeline pipeline;
  private final LogThrottle warnings = new LogThrottle(TimeUnit.SECONDS.toNanos(10));

  public DialectServer(String name, DialectLoop loop, WebApi api, HttpPipeline.Parts parts) {
    this.name = name;
    this.loop = loop;
    this.pipeline = new HttpPipeline(name, parts, api, this::replied);
  }

  @Override
  public void handle(RoutingContext routing) {
    pipeline.handle(routing);
  }

  /** Answers the requests that wait, and ends all other work: the member stops. */
  public void drain() {
    loop.stop();
  }

  /** Some clients say nothing about a refused registration, so the member does. */
  private void replied(HttpServerRequest request, int status, @Nullable WireError error) {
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
