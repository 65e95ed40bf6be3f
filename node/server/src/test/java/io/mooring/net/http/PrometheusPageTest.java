package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrometheusPageTest {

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
    "1048576.0, 1.048576e+06, 1.048576e+06",
    "+Inf, +Inf, +Inf"
  })
  void bucketBoundsAreFormattedAsInGo(String java, String text, String openMetrics) {
    String page = "a_bucket{x=\"1\",le=\"%s\"} 7\nb_bucket{le=\"%s\"} 1.0E-4\nc{title=\"2.0\"} 1\n";
    assertThat(PrometheusPage.withGoBounds(page.formatted(java, java), false))
        .isEqualTo(page.formatted(text, text));
    assertThat(PrometheusPage.withGoBounds(page.formatted(java, java), true))
        .isEqualTo(page.formatted(openMetrics, openMetrics));
  }
}
