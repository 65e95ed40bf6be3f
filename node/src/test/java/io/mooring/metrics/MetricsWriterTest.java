package io.mooring.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.Histogram;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MetricsWriterTest {

  private final MetricsRegistrar metrics = new MetricsRegistrar();

  @ParameterizedTest
  @CsvSource({
    "1.0E-4, 0.0001, 0.0001",
    "5.0E-5, 5e-05, 5e-05",
    "1.6E-5, 1.6e-05, 1.6e-05",
    "0.0016, 0.0016, 0.0016",
    "2.0, 2, 2.0",
    "8.192, 8.192, 8.192",
    "0.0, 0, 0.0",
    "524288.0, 524288, 524288.0",
    "1000000.0, 1e+06, 1e+06",
    "1048576.0, 1.048576e+06, 1.048576e+06"
  })
  void bucketBoundsAreFormattedAsInGo(double bound, String text, String openMetrics) {
    assertThat(MetricsWriter.formatLikeGo(bound, false)).isEqualTo(text);
    assertThat(MetricsWriter.formatLikeGo(bound, true)).isEqualTo(openMetrics);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void countersAndGaugesMatchThePrometheusLibrary(boolean openMetrics) throws IOException {
    String special = "a \"quote\", \\, é and\na second line";
    String[] labels = {"type", "API", "code"};
    metrics.gauge("b_total", special, () -> Double.POSITIVE_INFINITY);
    metrics.counters("a_total", special, labels, series -> series.add(1e10, special, "", "OK"));
    metrics.gauges("without_series", special, labels, series -> {});
    PrometheusRegistry library = new PrometheusRegistry();
    GaugeWithCallback.builder()
        .name("b_total")
        .help(special)
        .callback(series -> series.call(Double.POSITIVE_INFINITY))
        .register(library);
    CounterWithCallback.builder()
        .name("a_total")
        .help(special)
        .labelNames(labels)
        .callback(series -> series.call(1e10, special, "", "OK"))
        .register(library);

    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    ExpositionFormats.init()
        .findWriter(openMetrics ? "application/openmetrics-text" : "text/plain")
        .write(expected, library.scrape());

    assertThat(page(openMetrics)).isEqualTo(expected.toString(UTF_8).replace("# EOF\n", ""));
  }

  @Test
  void aCounterWithoutTotalIsAGaugeOnlyInOpenMetrics() {
    metrics.counter("failures", "Help.", () -> 1);

    assertThat(page(false)).contains("# TYPE failures counter\n").endsWith("\nfailures 1.0\n");
    assertThat(page(true)).contains("# TYPE failures gauge\n").endsWith("\nfailures 1.0\n");
  }

  @Test
  void histogramsAreSummedAndCumulative() {
    Histogram ms = Histogram.of(500, 2_000);
    ms.record(250);
    ms.record(3_000);
    metrics.histogram("a", "Help.", 1e3, ms);
    metrics.histograms(
        "b", "Help.", 1e3, new String[] {"z", "y"}, all -> all.add(List.of(ms, ms), "1", "2"));

    assertThat(page(false))
        .isEqualTo(
            """
            # HELP a Help.
            # TYPE a histogram
            a_bucket{le="0.5"} 1
            a_bucket{le="2"} 1
            a_bucket{le="+Inf"} 2
            a_count 2
            a_sum 3.25
            # HELP b Help.
            # TYPE b histogram
            b_bucket{y="2",z="1",le="0.5"} 2
            b_bucket{y="2",z="1",le="2"} 2
            b_bucket{y="2",z="1",le="+Inf"} 4
            b_count{y="2",z="1"} 4
            b_sum{y="2",z="1"} 6.5
            """);
    assertThat(page(true)).contains("a_bucket{le=\"2.0\"} 1\n");
  }

  @Test
  void aDuplicateNameIsRejected() {
    metrics.gauge("a", "Help.", () -> 0);

    assertThatThrownBy(() -> metrics.counter("a", "Help.", () -> 0))
        .hasMessageContaining("duplicate metric a");
  }

  private String page(boolean openMetrics) {
    StringBuilder page = new StringBuilder();
    metrics.writeTo(page, openMetrics);
    return page.toString();
  }
}
