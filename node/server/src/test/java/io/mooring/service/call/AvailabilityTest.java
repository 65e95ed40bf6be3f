package io.mooring.service.call;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.raft.Availability;
import io.mooring.service.StatusOnly;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvailabilityTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "healthy,         0,    0, 1, false, false, false",
    "in an election, 2900,  0, 0, false, false, false",
    "partitioned,    3000,  0, 0, false, true,  true",
    "lagging,        0,  8000, 0, true,  true,  false"
  })
  void whatAMemberRejects(
      String state,
      long leaderlessMs,
      long lagMs,
      long reportedLeader,
      boolean watches,
      boolean reads,
      boolean writes) {
    StatusOnly member = new StatusOnly();
    member.leader = leaderlessMs > 0 ? 0 : 1;
    member.leaderlessNs = () -> MILLISECONDS.toNanos(leaderlessMs);
    member.lagNs = MILLISECONDS.toNanos(lagMs);

    assertThat(Availability.leaderIdForReads(member)).as(state).isEqualTo(reportedLeader);
    assertThat(Availability.rejectsWatches(member)).isEqualTo(watches);
    assertThat(Availability.rejectsReads(member)).isEqualTo(reads);
    assertThat(Availability.rejectsWrites(member)).isEqualTo(writes);
  }
}
