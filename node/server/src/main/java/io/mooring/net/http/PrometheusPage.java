package io.mooring.net.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.EtcdError;
import io.mooring.eventloop.Loop;
import io.mooring.net.http.StatusPages.Page;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.function.Predicate;

/**
 * Renders all metrics in the Prometheus text format, or as OpenMetrics if the client accepts it.
 * Rendering reads /proc and takes about a millisecond, so it runs off the event loop. Each client
 * event loop has its own instance.
 */
public final class PrometheusPage implements StatusPages.MetricsPage {

  private static final String OPEN_METRICS = "application/openmetrics-text";
  private static final int INITIAL_PAGE_BYTES = 256 << 10;

  private final Loop loop;
  private final Source source;
  private final PrometheusRegistry registry;
  private final Predicate<Runnable> workers;
  private final ExpositionFormats formats = ExpositionFormats.init();

  /** Writes the member's own metrics. */
  @FunctionalInterface
  public interface Source {
    /** Appends complete metric families, in the text format or as OpenMetrics. */
    void writeTo(StringBuilder page, boolean openMetrics);
  }

  /**
   * Creates the page for one event loop.
   *
   * @param registry contains the JVM metrics, which end the page
   * @param workers runs a task on another thread; returns false if its queue is full
   */
  public PrometheusPage(
      Loop loop, Source source, PrometheusRegistry registry, Predicate<Runnable> workers) {
    this.loop = loop;
    this.source = source;
    this.registry = registry;
    this.workers = workers;
  }

  @Override
  public Future<Page> render(String accept) {
    boolean openMetrics = accept.contains(OPEN_METRICS);
    ExpositionFormatWriter writer =
        openMetrics
            ? formats.getOpenMetricsTextFormatWriter()
            : formats.getPrometheusTextFormatWriter();
    Promise<Page> promise = loop.promise();
    boolean accepted =
        workers.test(() -> {
          try {
            StringBuilder own = new StringBuilder(INITIAL_PAGE_BYTES);
            source.writeTo(own, openMetrics);
            ByteArrayOutputStream jvm = new ByteArrayOutputStream();
            writer.write(jvm, registry.scrape());
            byte[] text = own.toString().getBytes(UTF_8);
            Buffer body = Buffer.buffer(text.length + jvm.size());
            body.appendBytes(text).appendBytes(jvm.toByteArray());
            promise.complete(new Page(writer.getContentType(), body));
          } catch (IOException | RuntimeException e) {
            promise.fail(e);
          }
        });
    return accepted
        ? promise.future()
        : Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
  }
}
