package io.mooring.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link MembershipRun}. {@code -Dmembership.seed} and {@code .seeds} choose other seeds. */
@Tag("gate")
class MembershipSimTest {

  private static final long FIRST_SEED = Long.getLong("membership.seed", 1);
  private static final int SEEDS = Integer.getInteger("membership.seeds", Volume.of(4, 12));
  private static final int MOST_SEEDS = 60;

  /** Further seeds run until all of these have occurred. */
  private static final List<String> DEMANDED =
      List.of(
          "disk emptied",
          "lost disk recognized",
          "newcomer started",
          "newcomer dropped",
          "asks to vote",
          "all founders lost",
          "founder recovered",
          "newcomer recovered",
          "force flag ignored",
          "init refused",
          "empty copy started",
          "full copy started",
          "installed",
          "partition",
          "power cut");

  @Test
  @Covers({"P5", "R30", "R31", "R32", "R33"})
  void emptiedAndNewMembersFindTheirPlaceAndNoWriteIsLost() throws IOException {
    Map<String, Integer> counts = new TreeMap<>();
    for (long seed = FIRST_SEED;
        seed < FIRST_SEED + SEEDS
            || (seed < FIRST_SEED + MOST_SEEDS && !counts.keySet().containsAll(DEMANDED));
        seed++) {
      MembershipRun.of(seed).forEach((event, count) -> counts.merge(event, count, Integer::sum));
    }
    assertThat(counts.keySet()).containsAll(DEMANDED);
  }

  /** In this run a sole voter commits its term's first entry before it sends or applies it. */
  @Test
  @Covers("R10")
  void aSoleVoterMayCommitRightAfterItsRestart() throws IOException {
    assertThat(MembershipRun.of(930_173)).containsKey("leader");
  }
}
