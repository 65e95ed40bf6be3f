package io.mooring.it.cluster;

import io.mooring.client.MooringClient;
import io.mooring.testing.TestCluster;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.awaitility.Awaitility;

/** Chooses the leader of a cluster of the test kit, and keeps it. */
public final class Leaders {

  private Leaders() {}

  /** Describes a cluster in which no stall of a busy machine causes an election. */
  public static MooringCluster.Builder steady(int members) {
    return MooringCluster.builder()
        .members(members)
        .flag("election-timeout", TestCluster.STEADY_ELECTION_TIMEOUT_MS);
  }

  /** Moves the leadership to a member, and again if an election gets in the way. */
  public static void moveTo(MooringCluster cluster, ClusterMember member) {
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      Awaitility.await("the chosen member leads")
          .atMost(Duration.ofMinutes(1))
          .ignoreException(CompletionException.class)
          .until(() -> {
            String leaderUrl = cluster.leader().clientUrl().toString();
            client.cluster().moveLeader(leaderUrl, member.id()).join();
            return cluster.leader().equals(member);
          });
    }
  }
}
