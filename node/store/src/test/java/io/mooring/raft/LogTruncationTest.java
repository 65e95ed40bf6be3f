package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftStart;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LogTruncationTest {

  private final List<Long> needed = new ArrayList<>();
  private final List<Long> held = new ArrayList<>();
  private final LogTruncation truncation =
      new LogTruncation(
          (index, heldIndex) -> {
            needed.add(index);
            held.add(heldIndex);
          },
          100);

  /** A core that knows of 1,000 applied entries. */
  private final Raft core =
      new Raft(
          RaftConfig.of(1),
          new RaftStart(
              new HardState(1, 0),
              new EntryId(1_000, 1),
              Configuration.of(1, 2, 3),
              new EntryId(1_000, 1),
              List.of(),
              List.of(),
              1_000),
          new SplittableRandom(1));

  @Test
  void truncatesDurableEntriesAndHoldsTheRetainedOnes() {
    truncation.run(core, 600);
    truncation.run(core, 600);
    truncation.run(core, 700);
    assertThat(needed).containsExactly(600L, 700L);
    assertThat(held).containsExactly(501L, 601L);
  }

  /** The apply thread may be ahead of the raft loop. */
  @Test
  void keepsEntriesThatTheCoreDoesNotKnowToBeApplied() {
    truncation.run(core, 5_000);
    assertThat(needed).containsExactly(1_000L);
  }

  @Test
  void truncatesNothingBeforeTheCoreRuns() {
    truncation.run(null, 600);
    assertThat(needed).isEmpty();
  }
}
