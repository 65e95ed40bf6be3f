package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.raft.TermHistory.Term;
import org.junit.jupiter.api.Test;

class TermHistoryTest {

  private long nowNs;
  private final TermHistory history = new TermHistory(() -> nowNs);

  @Test
  void aLeaderThatIsFoundAgainBeginsNoTerm() {
    history.recordLeader(2, 7, 5);
    nowNs = 100;
    history.recordLeader(2, 7, 50);
    history.recordLeader(4, 8, 30);
    nowNs = 110;
    assertThat(history.list()).containsExactly(new Term(4, 8, 10, 30), new Term(2, 7, 110, 5));
  }

  @Test
  void onlyTheLatestTermsAreKept() {
    for (int term = 1; term <= 100; term++) {
      history.recordLeader(term, 7, 0);
    }
    assertThat(history.list()).extracting(Term::term).startsWith(100L).endsWith(81L).hasSize(20);
  }
}
