package io.mooring.testkit;

import static io.mooring.testkit.Jetcd.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("gate")
class ReadReplicasIT {

  @RegisterExtension
  static final MooringExtension MOORING =
      MooringExtension.of(MooringCluster.builder().readReplicas(1));

  @Test
  void aReplicaServesClientsButIsNotAMember(MooringCluster cluster) {
    ClusterMember replica = cluster.readReplicas().get(0);
    assertThat(cluster.clientUrls()).containsExactly(cluster.leader().clientUrl());
    assertThatIllegalStateException().isThrownBy(replica::id).withMessageContaining("r0 is a read");
    try (Jetcd client = new Jetcd(replica)) {
      client.putLeased("leased", Duration.ofMinutes(30));
      cluster.advance(Duration.ofHours(1));
      assertThat(client.getLocal("leased")).isNull();
    }

    replica.kill();

    assertThat(cluster.leader()).isSameAs(cluster.member(0));
    cluster.reset();
    assertThat(replica.isRunning()).isTrue();
  }

  @Test
  void aPartitionOutlastsARestart(MooringCluster cluster) {
    ClusterMember replica = cluster.readReplicas().get(0);
    try (Jetcd client = new Jetcd(replica)) {
      client.put("key", "old");
    }
    cluster.partition(replica);
    try (Jetcd client = new Jetcd(cluster.leader())) {
      client.put("key", "new");
    }

    replica.restart();

    try (Jetcd client = new Jetcd(replica)) {
      String stale = await().ignoreExceptions().until(() -> client.getLocal("key"), value -> true);
      assertThat(stale).isEqualTo("old");
      cluster.heal();
      await().until(() -> "new".equals(client.getLocal("key")));
    }
  }

  @Test
  void theMembersAcceptAReplicaWithAuthenticationEnabled() {
    try (MooringCluster cluster =
        MooringCluster.builder().user("app", "secret").readReplicas(1).start()) {
      assertThat(cluster.readReplicas().get(0).isRunning()).isTrue();
    }
  }
}
