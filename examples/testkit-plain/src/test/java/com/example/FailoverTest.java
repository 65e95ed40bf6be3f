package com.example;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.List;
import org.junit.jupiter.api.Test;

@MooringTest(members = 3)
class FailoverTest {

  @Test
  void aSessionSurvivesTheLeader(MooringCluster cluster) {
    ClusterMember follower = cluster.followers().get(0);
    try (Sessions sessions = new Sessions(List.of(follower.clientUrl()))) {
      sessions.open("ada");
      cluster.leader().kill();
      cluster.leader(); // waits for the election
      assertTrue(sessions.isOpen("ada"));
    }
  }
}
