package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.base.Resources;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftStart;
import io.mooring.raft.core.Role;
import io.mooring.raft.core.SoftState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class WriteTimeoutReasonTest {

  private static final long SECOND_NS = 1_000_000_000;
  private static final long NOW_NS = 100 * SECOND_NS;
  private static final long BEGAN_NS = NOW_NS - 7 * SECOND_NS;

  /** Age of each member's connection; absent while it is down. */
  private final Map<Long, Long> connectedNs = new HashMap<>();

  private final WriteTimeoutReason timeoutReason =
      new WriteTimeoutReason(
          DriverConfig.of(Resources.PROCESS, RaftConfig.of(1), 0, 1_000, SECOND_NS / 10, SECOND_NS),
          new RaftTransport() {
            @Override
            public void send(List<Message> messages) {}

            @Override
            public long connectedNs(long memberId) {
              return connectedNs.getOrDefault(memberId, -1L);
            }
          });

  private final Raft core =
      new Raft(
          RaftConfig.of(1),
          new RaftStart(
              new HardState(1, 0),
              new EntryId(0, 0),
              Configuration.of(1, 2, 3),
              new EntryId(0, 0),
              List.of(),
              List.of(),
              0),
          new SplittableRandom(1));

  private EtcdError reason(long leaderId) {
    return timeoutReason.reason(BEGAN_NS, NOW_NS, leaderId, core);
  }

  private void electedAt(long nowNs) {
    timeoutReason.onSoftStateChange(
        new SoftState(Role.Kind.CANDIDATE, 2, 0), new SoftState(Role.Kind.LEADER, 2, 1), nowNs);
  }

  @Test
  void aFollowerNeedsItsConnectionToTheLeader() {
    connectedNs.put(2L, 8 * SECOND_NS);
    assertThat(reason(2)).isEqualTo(EtcdError.TIMEOUT);
    connectedNs.put(2L, 6 * SECOND_NS);
    assertThat(reason(2)).isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
    connectedNs.remove(2L);
    assertThat(reason(2)).isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
    assertThat(reason(0)).as("no leader").isEqualTo(EtcdError.TIMEOUT);
  }

  @Test
  void aLeaderNeedsConnectionsToAQuorum() {
    assertThat(reason(1)).isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
    connectedNs.put(3L, 8 * SECOND_NS);
    assertThat(reason(1)).isEqualTo(EtcdError.TIMEOUT);
  }

  @Test
  void aNewLeaderReportsTheFailureOfThePreviousOne() {
    electedAt(BEGAN_NS + SECOND_NS);
    assertThat(reason(1)).isEqualTo(EtcdError.TIMEOUT_LEADER_FAIL);
    electedAt(BEGAN_NS + 3 * SECOND_NS);
    assertThat(reason(1))
        .as("elected too long after the write")
        .isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
    electedAt(BEGAN_NS - SECOND_NS);
    assertThat(reason(1))
        .as("elected before the write")
        .isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
  }
}
