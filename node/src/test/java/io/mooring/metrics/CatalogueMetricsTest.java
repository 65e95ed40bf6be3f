package io.mooring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Limits;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.ServiceProblem;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CatalogueMetricsTest {

  @SuppressWarnings("NullAway") // only the service and the kind are used
  private static ServiceProblem problemIn(String namespace) {
    ServiceName service = new ServiceName(Namespace.of(namespace), "pay");
    return new ServiceProblem(service, ServiceProblem.Kind.VANISHED, null, null, null);
  }

  @Test
  void namespacesBeyondTheLimitAreCountedTogether() {
    List<ServiceProblem> problems =
        IntStream.range(0, Limits.METRIC_NAMESPACES + 9)
            .mapToObj(i -> problemIn("a" + (10_000 + i)))
            .toList();
    var counts = CatalogueMetrics.countProblems(problems.reversed());
    assertThat(counts)
        .containsEntry(List.of("a10000", "vanished"), 1)
        .containsEntry(List.of("default", "vanished"), 0)
        .containsEntry(List.of("*", "vanished"), 10);
    assertThat(counts.keySet().stream().map(List::getFirst).distinct())
        .hasSize(Limits.METRIC_NAMESPACES + 1);
  }
}
