package io.mooring.raft;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The latest terms whose leader this member has known since its start, for operators. The raft loop
 * writes it after an election; any thread reads it.
 */
public final class TermHistory {

  private static final int MAX_TERMS = 20;

  /**
   * A term as this member has seen it.
   *
   * @param ageNs time since this member learned of its leader
   * @param leaderlessNs how long it had known no leader before that
   */
  public record Term(long term, long leaderId, long ageNs, long leaderlessNs) {}

  private record Seen(long term, long leaderId, long atNs, long leaderlessNs) {}

  private final LongSupplier clockNs;
  private final ArrayDeque<Seen> newestFirst = new ArrayDeque<>();
  private volatile List<Seen> published = List.of();

  TermHistory(LongSupplier clockNs) {
    this.clockNs = clockNs;
  }

  /** Notes the leader of a term. One that was lost and is found again begins no new term. */
  void leaderFound(long term, long leaderId, long leaderlessNs) {
    if (!newestFirst.isEmpty() && newestFirst.getFirst().term == term) {
      return;
    }
    newestFirst.addFirst(new Seen(term, leaderId, clockNs.getAsLong(), leaderlessNs));
    if (newestFirst.size() > MAX_TERMS) {
      newestFirst.removeLast();
    }
    published = List.copyOf(newestFirst);
  }

  /** Returns the terms, the newest first. */
  List<Term> list() {
    List<Seen> terms = published;
    long nowNs = clockNs.getAsLong();
    return terms.stream()
        .map(seen -> new Term(seen.term, seen.leaderId, nowNs - seen.atNs, seen.leaderlessNs))
        .toList();
  }
}
