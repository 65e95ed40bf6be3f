package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.List;

/**
 * The log in memory: recent entries, and how far each stage has processed them. It reads nothing
 * from disk.
 *
 * <pre>
 *   base &lt;= applied &lt;= applying &lt;= min(committed, persisted)
 *                                  persisted &lt;= appending &lt;= last
 * </pre>
 *
 * <p>Stages: {@code appending} was handed out to be written, {@code applying} to be applied.
 *
 * <p>A follower may have to replace entries while an append that contains them is still being
 * written. {@code keptIndex} is the last index of that append that is still valid, so that its
 * completion does not mark the replacements as durable (R11).
 */
final class RaftLog {

  /** Bounds the applied entries that one {@link LagLimit} check has to add up. */
  private static final int MAX_LAG_ENTRIES = 2_048;

  private final RaftLimits limits;
  private EntryWindow window;
  private long appliedIndex;
  private long applyingIndex;
  private long committedIndex;
  private long persistedIndex;
  private long appendingIndex;
  private long keptIndex;

  /** The configuration change that was handed out and has not taken effect; 0 for none (R18). */
  private long pendingConfigIndex;

  /** The commit index that a restart would find on disk. */
  private long storedCommitIndex;

  /** The last committed configuration change; its commit is stored without further entries. */
  private long requiredCommitIndex;

  private long retainedBytes;
  private long applyingBytes;
  private long uncommittedBytes;
  private long unappliedBytes;

  RaftLog(RaftLimits limits, RaftStart start) {
    this.limits = limits;
    this.window = new EntryWindow(start.base());
    for (Entry entry : start.retained()) {
      window.append(entry);
      retainedBytes += entry.sizeBytes();
    }
    appliedIndex = start.applied().index();
    applyingIndex = appliedIndex;
    committedIndex = start.commitIndex();
    storedCommitIndex = committedIndex;
    for (Entry entry : start.entries()) {
      append(entry);
    }
    persistedIndex = lastIndex();
    appendingIndex = persistedIndex;
    keptIndex = persistedIndex;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  long committedIndex() {
    return committedIndex;
  }

  long persistedIndex() {
    return persistedIndex;
  }

  long lastIndex() {
    return window.lastIndex();
  }

  /** The last entry. */
  EntryId last() {
    return new EntryId(lastIndex(), term(lastIndex()));
  }

  /** The entry right before the oldest one in memory; the first whose term is known. */
  EntryId base() {
    return window.base();
  }

  long uncommittedBytes() {
    return uncommittedBytes;
  }

  /**
   * Committed entries that the machine has not applied. They become fewer without messages from
   * other members, so a follower may drop appends because of this bound and still make progress.
   * With uncommitted entries it would block itself.
   */
  long backlogBytes() {
    return unappliedBytes - uncommittedBytes;
  }

  /** Whether the entries after the limit's index are known to fit it. */
  boolean isWithin(LagLimit limit) {
    long index = limit.appliedIndex();
    if (index < window.base().index() || appliedIndex - index > MAX_LAG_ENTRIES) {
      return false;
    }
    long bytes = unappliedBytes;
    for (long i = appliedIndex; i > index; i--) {
      bytes += window.get(i).sizeBytes();
    }
    return bytes <= limit.maxBytes();
  }

  /** Term of an entry in memory, or of the one right before them. */
  long term(long index) {
    return index == window.base().index() ? window.base().term() : window.get(index).term();
  }

  Entry get(long index) {
    return window.get(index);
  }

  // Entries.

  void append(Entry entry) {
    long before = term(lastIndex());
    Check.that(entry.term() >= before, "term fell along the log (R6)", entry.term(), before);
    window.append(entry);
    unappliedBytes += entry.sizeBytes();
    if (entry.index() > committedIndex) {
      uncommittedBytes += entry.sizeBytes();
    }
  }

  /** Whether the log in memory has an entry, or begins right behind it. */
  boolean holds(EntryId id) {
    long base = window.base().index();
    return id.index() >= base && id.index() <= lastIndex() && term(id.index()) == id.term();
  }

  /**
   * Adds a leader's entries behind one on which both logs agree. Entries that are here already
   * stay; the first that differs is replaced, with all that follow it (section 5.3).
   */
  void merge(List<Entry> entries) {
    for (Entry entry : entries) {
      if (entry.index() <= lastIndex()) {
        if (entry.index() <= window.base().index() || term(entry.index()) == entry.term()) {
          continue;
        }
        truncateAfter(entry.index() - 1);
      }
      append(entry);
    }
  }

  private void truncateAfter(long index) {
    LostEntriesException.checkLeader(
        index >= committedIndex, "truncation of a committed entry (R9)", index);
    while (lastIndex() > index) {
      long size = window.dropLast().sizeBytes();
      uncommittedBytes -= size;
      unappliedBytes -= size;
    }
    persistedIndex = Math.min(persistedIndex, index);
    appendingIndex = Math.min(appendingIndex, index);
    keptIndex = Math.min(keptIndex, index);
    Check.that(uncommittedBytes >= 0, "uncommitted bytes (R28)", uncommittedBytes);
  }

  /**
   * Finds where this log may agree with another one that has an entry of the given term at the
   * given index. Terms never fall along a log, so all entries of higher terms up to there differ,
   * and one probe skips a whole term.
   *
   * @return the last entry at or below the index whose term is at most the given one
   */
  EntryId lastNotAbove(long index, long term) {
    long at = Math.min(index, lastIndex());
    while (at > window.base().index() && term(at) > term) {
      at--;
    }
    // Entries before the window are committed, and so part of every later leader's log.
    return at < window.base().index() ? new EntryId(Math.max(at, 0), 0) : idAt(at);
  }

  EntryId idAt(long index) {
    return new EntryId(index, term(index));
  }

  /** Entries that begin at an index, up to a number of bytes, but at least one if there is any. */
  List<Entry> from(long index, long maxBytes) {
    long bytes = 0;
    long to = index - 1;
    while (to < lastIndex()) {
      bytes += window.get(to + 1).sizeBytes();
      if (bytes > maxBytes && to >= index) {
        break;
      }
      to++;
    }
    return window.slice(index, to);
  }

  List<Entry> unappliedUpTo(long index) {
    return window.slice(appliedIndex() + 1, index);
  }

  // Written to disk.

  /** Whether an append is due, for entries or for the commit index alone. */
  boolean hasUnwritten() {
    return appendingIndex < lastIndex() || storedCommitIndex < requiredCommitIndex;
  }

  /** An append with this commit index is durable. */
  void commitStored(long index) {
    storedCommitIndex = index;
  }

  /** Hands out the next entries to write, at least one if there is any. */
  List<Entry> takeUnwritten() {
    List<Entry> entries = from(appendingIndex + 1, limits.maxAppendBytes());
    appendingIndex += entries.size();
    keptIndex = appendingIndex;
    return entries;
  }

  EntryId lastTaken() {
    return idAt(appendingIndex);
  }

  /**
   * Everything up to an entry that was handed out is durable; some of it may be replaced by now.
   */
  void persisted(EntryId last) {
    Check.that(
        keptIndex <= last.index(), "persisted what was not written (R11)", last.index(), keptIndex);
    Check.that(
        keptIndex < last.index() || term(keptIndex) == last.term(),
        "persisted another entry (R11)",
        last.index(),
        last.term());
    Check.that(keptIndex >= persistedIndex, "persisted index fell (R9)", keptIndex, persistedIndex);
    persistedIndex = keptIndex;
  }

  // Committed and applied.

  /** Everything up to an index is durable on a quorum. */
  void commit(long index) {
    Check.that(index >= committedIndex, "commit index fell (R9)", index, committedIndex);
    Check.that(index <= lastIndex(), "commit index beyond the log (R9)", index, lastIndex());
    for (long i = committedIndex + 1; i <= index; i++) {
      Entry entry = window.get(i);
      uncommittedBytes -= entry.sizeBytes();
      if (entry.kind() == Entry.Kind.CONFIG) {
        requiredCommitIndex = i;
      }
    }
    committedIndex = index;
    Check.that(uncommittedBytes >= 0, "uncommitted bytes (R28)", uncommittedBytes);
  }

  /**
   * Hands out the next entries to apply: committed, durable here, within the bound of the apply
   * queue, and none behind a configuration change that has not taken effect.
   *
   * <p>A configuration change also waits until its commit is stored. Otherwise a restart could undo
   * it, and this member would wait for the vote of one that has left (R18).
   */
  List<Entry> takeCommitted() {
    long from = applyingIndex + 1;
    long limit = Math.min(committedIndex, persistedIndex);
    while (applyingIndex < limit && pendingConfigIndex == 0) {
      Entry next = window.get(applyingIndex + 1);
      if (next.kind() == Entry.Kind.CONFIG && next.index() > storedCommitIndex) {
        break;
      }
      long size = next.sizeBytes();
      if (applyingBytes > 0 && applyingBytes + size > limits.maxApplyingBytes()) {
        break;
      }
      applyingBytes += size;
      applyingIndex++;
      pendingConfigIndex = next.kind() == Entry.Kind.CONFIG ? applyingIndex : 0;
    }
    return window.slice(from, applyingIndex);
  }

  /** Whether more entries can be handed out once apply has made progress. */
  boolean holdsBack() {
    return pendingConfigIndex != 0 || applyingIndex < Math.min(committedIndex, persistedIndex);
  }

  /** A configuration change has taken effect, or the machine has refused it. */
  void configApplied(long index) {
    Check.that(
        index == pendingConfigIndex,
        "another configuration change (R18)",
        index,
        pendingConfigIndex);
    pendingConfigIndex = 0;
  }

  /**
   * The machine has applied everything up to an index.
   *
   * @param maxRetainedBytes applied entries to keep in memory for members that are behind
   */
  void applied(long index, long maxRetainedBytes) {
    Check.that(index >= appliedIndex, "applied index fell (R9)", index, appliedIndex);
    Check.that(
        index <= applyingIndex, "applied what was not handed out (R26)", index, applyingIndex);
    Check.that(
        pendingConfigIndex == 0 || index < pendingConfigIndex,
        "a change was applied unseen (R21)",
        pendingConfigIndex);
    for (long i = appliedIndex + 1; i <= index; i++) {
      long size = window.get(i).sizeBytes();
      applyingBytes -= size;
      unappliedBytes -= size;
      retainedBytes += size;
    }
    appliedIndex = index;
    Check.that(
        appliedIndex <= committedIndex, "applied beyond the commit index (R9)", appliedIndex);
    Check.that(applyingBytes >= 0, "applying bytes (R28)", applyingBytes);
    // Only applied entries may go: a new leader may still have to commit entries of an earlier one.
    while (retainedBytes > maxRetainedBytes) {
      retainedBytes -= window.dropFirst().sizeBytes();
    }
    Check.that(window.base().index() <= appliedIndex, "dropped what is not applied (R25)");
  }

  /** Whether a configuration change is committed here and not applied. */
  boolean hasUnappliedConfig() {
    for (long i = appliedIndex + 1; i <= committedIndex; i++) {
      if (window.get(i).kind() == Entry.Kind.CONFIG) {
        return true;
      }
    }
    return false;
  }

  /** Restarts behind an installed snapshot, which replaces everything that was here. */
  void restart(EntryId installed) {
    Check.that(installed.index() > committedIndex, "old snapshot (R24)", installed.index());
    window = new EntryWindow(installed);
    appliedIndex = installed.index();
    applyingIndex = appliedIndex;
    committedIndex = appliedIndex;
    storedCommitIndex = appliedIndex;
    persistedIndex = appliedIndex;
    appendingIndex = appliedIndex;
    keptIndex = appliedIndex;
    pendingConfigIndex = 0;
    retainedBytes = 0;
    applyingBytes = 0;
    uncommittedBytes = 0;
    unappliedBytes = 0;
  }
}
