package io.mooring.registry.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.raft.RaftStatus;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** This member has the id 5, and the term is 7. */
class TaskAssignmentTest {

  private static final Set<String> OFFERS = Set.of("consul");
  private static final Set<String> LACKS = Set.of(TaskAssignment.PROBES);

  private static long termOf(long leaderId, boolean offers, Map<Long, Set<String>> others) {
    TaskAssignment duties = new TaskAssignment(5, () -> new RaftStatus(7, leaderId, 0, 0, 0, 0));
    if (offers) {
      duties.offer("consul");
    }
    duties.update(others);
    return duties.termIfResponsible("consul");
  }

  @Test
  void theLeaderIsResponsible() {
    assertThat(termOf(5, true, Map.of(1L, OFFERS))).isEqualTo(7);
    assertThat(termOf(9, true, Map.of(9L, OFFERS))).isEqualTo(LeaderTask.NOT_RESPONSIBLE);
    assertThat(termOf(9, true, Map.of())).as("not asked yet").isEqualTo(LeaderTask.NOT_RESPONSIBLE);
    assertThat(termOf(0, true, Map.of(9L, LACKS)))
        .as("no leader")
        .isEqualTo(LeaderTask.NOT_RESPONSIBLE);
  }

  @Test
  void theLowestMemberThatCanStandsInForALeaderThatCannot() {
    assertThat(termOf(9, true, Map.of(9L, LACKS, 6L, OFFERS, 1L, LACKS))).isEqualTo(7);
    assertThat(termOf(9, true, Map.of(9L, LACKS, 1L, OFFERS)))
        .isEqualTo(LeaderTask.NOT_RESPONSIBLE);
    assertThat(termOf(9, false, Map.of(9L, LACKS))).isEqualTo(LeaderTask.NOT_RESPONSIBLE);
  }
}
