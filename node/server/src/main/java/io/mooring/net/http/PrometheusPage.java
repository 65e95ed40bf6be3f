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
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Renders all metrics in the Prometheus text format, or as OpenMetrics if the client accepts it.
 * Rendering takes milliseconds, so it runs off the event loop. Each client event loop has its own
 * instance.
 */
public final class PrometheusPage implements StatusPages.MetricsPage {

  private static final String OPEN_METRICS = "application/openmetrics-text";
  private static final String BOUND_LABEL = "le=\"";

  /** Go uses exponent notation from this power of ten upward. */
  private static final int FIRST_LARGE_EXPONENT = 6;

  /** Go uses exponent notation below this power of ten. */
  private static final int MIN_PLAIN_EXPONENT = -4;

  private final Loop loop;
  private final PrometheusRegistry registry;
  private final Set<String> countersWithoutTotal;
  private final Predicate<Runnable> workers;
  private final ExpositionFormats formats = ExpositionFormats.init();

  /**
   * Creates the page for one event loop.
   *
   * @param countersWithoutTotal the names of counters that are registered as gauges
   * @param workers runs a task on another thread; returns false if its queue is full
   */
  public PrometheusPage(
      Loop loop,
      PrometheusRegistry registry,
      Set<String> countersWithoutTotal,
      Predicate<Runnable> workers) {
    this.loop = loop;
    this.registry = registry;
    this.countersWithoutTotal = countersWithoutTotal;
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
            ByteArrayOutputStream out = new ByteArrayOutputStream(64 << 10);
            writer.write(out, registry.scrape());
            String text = withGoBounds(out.toString(UTF_8), openMetrics);
            if (!openMetrics) { // OpenMetrics counters must end in _total.
              text = withCounterTypes(text, countersWithoutTotal);
            }
            promise.complete(new Page(writer.getContentType(), Buffer.buffer(text)));
          } catch (IOException | RuntimeException e) {
            promise.fail(e);
          }
        });
    return accepted
        ? promise.future()
        : Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
  }

  /** Changes the declared type from gauge to counter for the given metrics. */
  static String withCounterTypes(String page, Set<String> counters) {
    StringBuilder out = new StringBuilder(page);
    for (String counter : counters) {
      String type = "# TYPE " + counter + " ";
      int at = out.indexOf(type + "gauge\n");
      if (at >= 0) {
        int from = at + type.length();
        out.replace(from, from + "gauge".length(), "counter");
      }
    }
    return out.toString();
  }

  /**
   * Rewrites histogram bucket bounds as Go's Prometheus client formats them: {@code le="0.0001"}
   * instead of Java's {@code le="1.0E-4"}. A bound is a label, and Prometheus compares labels as
   * text, so mixing the two forms would break sums across etcd and Mooring members.
   *
   * @param openMetrics whether the page is OpenMetrics, which uses {@code 2.0} instead of {@code 2}
   */
  static String withGoBounds(String page, boolean openMetrics) {
    StringBuilder out = new StringBuilder(page.length());
    Map<String, String> converted = new HashMap<>(); // Most histograms share their bounds.
    int copied = 0;
    int at = page.indexOf(BOUND_LABEL);
    while (at >= 0) {
      int from = at + BOUND_LABEL.length();
      int to = page.indexOf('"', from);
      boolean wholeName = page.charAt(at - 1) == ',' || page.charAt(at - 1) == '{';
      if (wholeName && page.charAt(from) != '+') { // +Inf needs no conversion.
        out.append(page, copied, from);
        out.append(
            converted.computeIfAbsent(
                page.substring(from, to),
                bound -> formatLikeGo(Double.parseDouble(bound), openMetrics)));
        copied = to;
      }
      at = page.indexOf(BOUND_LABEL, to);
    }
    return out.append(page, copied, page.length()).toString();
  }

  /** Formats a number like Go's {@code strconv.FormatFloat(value, 'g', -1, 64)}. */
  private static String formatLikeGo(double value, boolean openMetrics) {
    BigDecimal shortest = shortestDecimal(value);
    int exponent = shortest.precision() - shortest.scale() - 1;
    if (value != 0 && (exponent < MIN_PLAIN_EXPONENT || exponent >= FIRST_LARGE_EXPONENT)) {
      String mantissa = shortest.movePointLeft(exponent).toPlainString();
      return mantissa
          + (exponent < 0 ? "e-" : "e+")
          + String.format(Locale.ROOT, "%02d", Math.abs(exponent));
    }
    String plain = shortest.toPlainString();
    return openMetrics && plain.indexOf('.') < 0 ? plain + ".0" : plain;
  }

  /** Returns the shortest decimal that parses back to this value. */
  private static BigDecimal shortestDecimal(double value) {
    BigDecimal exact = new BigDecimal(value);
    int digits = 1;
    while (exact.round(new MathContext(digits)).doubleValue() != value) {
      digits++;
    }
    return exact.round(new MathContext(digits)).stripTrailingZeros();
  }
}
