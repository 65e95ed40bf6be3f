package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
@Covers("O24")
class LeaderlessCapacityTest {

  /** Longer than a member that lags goes on lending memory. */
  private static final Duration OUTAGE = Duration.ofSeconds(11);

  @Test
  void theSurvivorOfAnOutageTakesAsManyClientsAsWithALeader() {
    try (TestCluster cluster = TestCluster.of(2, TestCluster.QUICK)) {
      int port = cluster.clientPort("m0");
      double usualBytes = capacityBytes(port);

      cluster.kill(cluster.all().get(1));
      TestCluster.until(() -> MetricsPage.of(port).value("etcd_server_has_leader") == 0);

      Awaitility.await()
          .pollInterval(Duration.ofSeconds(1))
          .during(OUTAGE)
          .atMost(OUTAGE.multipliedBy(5))
          .untilAsserted(() -> assertThat(capacityBytes(port)).isGreaterThan(0.95 * usualBytes));
    }
  }

  private static double capacityBytes(int port) {
    return MetricsPage.of(port).value("mooring_client_share_capacity{resource=\"memory\"}");
  }
}
