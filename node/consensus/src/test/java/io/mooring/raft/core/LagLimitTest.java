package io.mooring.raft.core;

import static io.mooring.raft.core.PaperCluster.DATA;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.simulated.ConfigBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The leader refuses a proposal that was checked against a state too far behind its log. */
class LagLimitTest {

  private static final long ENTRY_BYTES = Entry.sizeBytes(DATA.length);

  private PaperCluster c = new PaperCluster(1, 2, 3).lead(1);

  @Test
  @Covers("M16")
  void appliedAndUncommittedEntriesBothCount() {
    c.propose(1);
    c.settle();
    c.propose(1);

    assertThat(c.raft(1).propose(1, List.of(limited(1, 2 * ENTRY_BYTES - 1))))
        .isEqualTo(new ProposeResult(0, Rejection.STALE));
    assertThat(c.raft(1).propose(1, List.of(limited(1, 2 * ENTRY_BYTES))))
        .isEqualTo(new ProposeResult(1, null));
  }

  @Test
  @Covers("M16")
  void aStateFromBeforeTheEntriesInMemoryIsStale() {
    RaftLimits limits =
        ConfigBuilder.from(RaftLimits.DEFAULT).with(RaftLimits::retainedBytes, 0).build();
    c = new PaperCluster(Configuration.of(1, 2, 3), limits, false).lead(1);
    c.propose(1);
    c.settle();

    assertThat(c.raft(1).propose(1, List.of(limited(1, 1 << 30))).rejection())
        .isEqualTo(Rejection.STALE);
  }

  @Test
  @Covers({"M16", "R26"})
  void aFollowersOtherProposalsAreUnaffected() {
    ProposedEntry plain = new ProposedEntry(Entry.Kind.COMMAND, DATA);
    c.raft(2).propose(10, List.of(plain, limited(1, 0), plain));
    c.sent(2, Message.Propose.class).forEach(c.raft(1)::step);

    assertThat(c.sent(1, Message.ProposalsRejected.class))
        .containsExactly(new Message.ProposalsRejected(1, 2, 1, 11, 1, Rejection.STALE));
    assertThat(c.raft(1).lastIndex()).isEqualTo(3);
  }

  private static ProposedEntry limited(long appliedIndex, long maxBytes) {
    return new ProposedEntry(Entry.Kind.COMMAND, DATA, new LagLimit(appliedIndex, maxBytes));
  }
}
