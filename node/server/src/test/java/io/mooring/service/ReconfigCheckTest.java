package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.testing.Covers;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.net.http.FakePeers;
import org.junit.jupiter.api.Test;

/** Checks all clusters of up to five voters, with every set of started and connected members. */
@Covers("B48")
class ReconfigCheckTest {

  private static final long LEARNER = 9;

  /** One cluster, as seen by member 1. Bit i-1 of a mask stands for member i. */
  private record World(int voters, int started, int connected) {

    MemberTable table() {
      MemberTable table = MemberTable.EMPTY;
      for (int id = 1; id <= voters; id++) {
        String name = has(started, id) ? "m" + id : "";
        table = table.with(Member.newBuilder().setID(id).setName(name).build());
      }
      return table;
    }

    ReconfigCheck check(boolean strict) {
      FakePeers peers = new FakePeers();
      for (int id = 2; id <= voters; id++) {
        if (has(connected, id)) {
          peers.connected(id, 5);
        }
      }
      peers.matchIndex.put(LEARNER, 100L);
      StatusOnly consensus = new StatusOnly();
      consensus.lastIndex = 100;
      return new ReconfigCheck(new ReconfigCheck.Rules(strict, 1), 1, consensus, peers);
    }

    int startedCount() {
      return Integer.bitCount(started);
    }

    int connectedCount() {
      return Integer.bitCount(connected | 1);
    }

    static boolean has(int mask, int id) {
      return (mask & 1 << (id - 1)) != 0;
    }
  }

  private interface Assertion {
    void check(World world);
  }

  private static void forAllClusters(Assertion assertion) {
    for (int voters = 1; voters <= 5; voters++) {
      for (int started = 0; started < 1 << voters; started++) {
        for (int connected = 0; connected < 1 << voters; connected++) {
          assertion.check(new World(voters, started, connected));
        }
      }
    }
  }

  private static int quorum(int voters) {
    return voters / 2 + 1;
  }

  @Test
  void aVoterIsAddedOnlyIfTheNewQuorumIsStartedAndConnected() {
    forAllClusters(world -> {
      EtcdError refusal = world.check(true).checkAdd(world.table(), false);
      boolean enough =
          world.startedCount() >= quorum(world.voters() + 1)
              || (world.voters() == 1 && world.startedCount() == 1);
      boolean healthy = world.voters() == 1 || world.connectedCount() >= quorum(world.voters() + 1);
      assertThat(refusal)
          .as("%s", world)
          .isEqualTo(
              !enough
                  ? EtcdError.NOT_ENOUGH_STARTED
                  : healthy ? null : EtcdError.UNHEALTHY_CLUSTER);
      assertThat(world.check(true).checkAdd(world.table(), true))
          .as("learner, %s", world)
          .isEqualTo(healthy ? null : EtcdError.UNHEALTHY_CLUSTER);
    });
  }

  @Test
  void aRemovalLeavesAQuorum() {
    forAllClusters(world -> {
      for (int target = 1; target <= world.voters(); target++) {
        EtcdError refusal = world.check(true).checkRemove(world.table(), target);
        int remaining = world.voters() - 1;
        int remainingStarted = world.startedCount() - (World.has(world.started(), target) ? 1 : 0);
        boolean up = target == 1 || World.has(world.connected(), target);
        EtcdError expected = null;
        if (remainingStarted < quorum(remaining)) {
          expected = EtcdError.NOT_ENOUGH_STARTED;
        } else if (up && world.connectedCount() - 1 < quorum(remaining)) {
          expected = EtcdError.UNHEALTHY_CLUSTER;
        }
        assertThat(refusal).as("%d of %s", target, world).isEqualTo(expected);
      }
    });
  }

  @Test
  void aLearnerIsPromotedOnlyIntoAQuorumThatHasStarted() {
    forAllClusters(world ->
        assertThat(world.check(true).checkPromote(world.table(), LEARNER))
            .as("%s", world)
            .isEqualTo(
                world.startedCount() + 1 >= quorum(world.voters() + 1)
                    ? null
                    : EtcdError.NOT_ENOUGH_STARTED));
  }

  @Test
  void withoutTheCheckEveryChangeIsAccepted() {
    forAllClusters(world -> {
      ReconfigCheck lenient = world.check(false);
      assertThat(lenient.checkAdd(world.table(), false)).isNull();
      assertThat(lenient.checkRemove(world.table(), 1)).isNull();
      assertThat(lenient.checkPromote(world.table(), LEARNER)).isNull();
    });
  }

  @Test
  void aLearnerMayAlwaysBeRemoved() {
    MemberTable table =
        new World(1, 0, 0).table().with(Member.newBuilder().setID(9).setIsLearner(true).build());
    assertThat(new World(1, 0, 0).check(true).checkRemove(table, 9)).isNull();
  }
}
