package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.member.control.ControlledMember;
import io.mooring.testing.Calls;
import io.mooring.testing.Leftovers;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clusters one after another in one JVM; {@code -Dclusters=500} runs more of them. */
@Tag("gate")
class ManyClustersTest {

  private static final int CLUSTERS = Integer.getInteger("clusters", 20);

  /** What classes and pools may still grow by. */
  private static final long SLACK_BYTES = 3 << 20;

  @Test
  void nothingIsLeftOfThem() throws Exception {
    useClusters(5);
    Set<Thread> threads = Thread.getAllStackTraces().keySet();
    int files = Leftovers.openFiles().size();
    long bytes = Leftovers.memoryBytes();

    useClusters(CLUSTERS);

    await()
        .pollInSameThread()
        .untilAsserted(() -> {
          assertThat(Thread.getAllStackTraces().keySet())
              .filteredOn(thread -> !thread.getName().startsWith("awaitility"))
              .isSubsetOf(threads);
          assertThat(Leftovers.openFiles()).hasSizeLessThanOrEqualTo(files);
          assertThat(Leftovers.memoryBytes()).isLessThan(bytes + SLACK_BYTES);
        });
  }

  private static void useClusters(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      try (TestCluster cluster = TestCluster.of(3, Map.of("election-timeout", "50000"))) {
        for (ControlledMember member : cluster.all()) {
          RawClient client = cluster.client(member);
          Calls.put(client, "k", "x".repeat(100_000), Calls.grant(client, 60)).value();
        }
        cluster.advance(Duration.ofMinutes(1));
      }
    }
  }
}
