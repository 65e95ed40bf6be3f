package io.mooring.raft;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The most recent terms whose leader this member has known since startup, for display to operators.
 * Written on the Raft event loop after an election, and readable from any thread.
 */
public final class TermHistory {

  private static final int MAX_TERMS = 20;

  /**
   * A term as seen by this member.
   *
   * @param ageNs the time since this member learned of the term's leader
   * @param leaderlessNs how long it had been without a leader before that
   */
  public record Term(long term, long leaderId, long ageNs, long leaderlessNs) {}

  private record Seen(long term, long leaderId, long atNs, long leaderlessNs) {}

  private final LongSupplier clockNs;
  private final ArrayDeque<Seen> newestFirst = new ArrayDeque<>();
  private volatile List<Seen> published = List.of();

  TermHistory(LongSupplier clockNs) {
    this.clockNs = clockNs;
  }

  /** Records a term's leader. Regaining contact with the same term's leader adds nothing. */
  void recordLeader(long term, long leaderId, long leaderlessNs) {
    if (!newestFirst.isEmpty() && newestFirst.getFirst().term == term) {
      return;
    }
    newestFirst.addFirst(new Seen(term, leaderId, clockNs.getAsLong(), leaderlessNs));
    if (newestFirst.size() > MAX_TERMS) {
      newestFirst.removeLast();
    }
    published = List.copyOf(newestFirst);
  }

  /** Returns the terms, newest first. */
  List<Term> list() {
    List<Seen> terms = published;
    long nowNs = clockNs.getAsLong();
    return terms.stream()
        .map(seen -> new Term(seen.term, seen.leaderId, nowNs - seen.atNs, seen.leaderlessNs))
        .toList();
  }
}
