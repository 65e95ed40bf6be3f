package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.member.control.ControlledMember;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(ConsoleExtension.class)
@Tag("gate")
class ReadReplicasPageIT {

  private static final String REPLICAS = "[aria-label='Read replicas']";

  @Test
  void membersAndReplicasShowAReplicaAndItsPartition(Browser browser, @TempDir Path directory) {
    browser.allowFailedRequests();
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.flags().put("region", "eu");
      cluster.found("a");
      cluster.flags().remove("region");
      cluster.start("r", "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
      String memberUrl = "http://127.0.0.1:" + cluster.clientPort("a");
      String replicaUrl = "http://127.0.0.1:" + cluster.clientPort("r");

      browser.open(memberUrl, "cluster");
      browser.awaitText(REPLICAS, "Up", replicaUrl, "memory");
      browser.checkAccessibility();
      assertThat(MetricsPage.get(cluster.clientPort("a"), "/console/api/members/traffic"))
          .contains(Long.toHexString(cluster.id("r")));
      browser.open(replicaUrl, "overview");
      browser.awaitText(".verdict", "Healthy", "a is the leader");
      browser.awaitText(REPLICAS, "r, serving this console");
      browser.awaitText("[aria-label=Regions]", "eu", "Connected");
      browser.awaitText(".foot .member strong", "r");

      ControlledMember replica = cluster.all().get(1);
      replica.partitionFrom(Set.of(cluster.id("a")));

      browser.awaitText("mc-overview-page", "This read replica has had no leader", "Stale for");
      browser.awaitNoText("mc-overview-page", "mooring recover");
      browser.awaitText(".verdict h2", "Unknown");
      browser.awaitText("[aria-label=Members]", "Unknown");
      assertThat(browser.text("main")).doesNotContain("No leader.", "Unreachable");
      browser.press("Cluster");
      browser.awaitText(".member-card", "Voting member", "Unknown", "may still be running");
      assertThat(browser.text(".member-card")).doesNotContain("Follower", "Down");
      browser.checkAccessibility();
      browser.open(memberUrl, "overview");
      browser.awaitText(REPLICAS, "Lost");
      browser.awaitText(".verdict", "Healthy", "1 of 1 voting member is up");
    }
  }
}
