package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.List;

/**
 * The in-memory log: the recent entries, and how far each stage has processed them. It never reads
 * from disk.
 *
 * <pre>
 *   base &lt;= applied &lt;= applying &lt;= min(committed, persisted)
 *                                  persisted &lt;= appending &lt;= last
 * </pre>
 *
 * <p>{@code appending} is the last index handed to the driver to be written, and {@code applying}
 * is the last one handed over to be applied.
 *
 * <p>A follower may have to replace entries while an append that contains them is still being
 * written. {@code lastValidAppendingIndex} is the last index of that append that is still valid. It
 * keeps the append's completion from marking the replacements as durable (R11).
 */
final class RaftLog {

  /** Limits the number of applied entries that one {@link LagLimit} check has to sum. */
  private static final int MAX_LAG_ENTRIES = 2_048;

  private final RaftLimits limits;
  private EntryWindow window;
  private long appliedIndex;
  private long applyingIndex;
  private long committedIndex;
  private long persistedIndex;
  private long appendingIndex;
  private long lastValidAppendingIndex;

  /**
   * Index of the configuration change that was handed out but has not taken effect, or 0 for none
   * (R18).
   */
  private long pendingConfigIndex;

  /** The commit index that a restart would find on disk. */
  private long storedCommitIndex;

  /**
   * Index of the last committed configuration change. Its commit is persisted even if there are no
   * new entries to write.
   */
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
    lastValidAppendingIndex = persistedIndex;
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

  EntryId last() {
    return new EntryId(lastIndex(), term(lastIndex()));
  }

  /**
   * The entry immediately before the oldest one in memory. It is the earliest entry whose term is
   * known.
   */
  EntryId base() {
    return window.base();
  }

  long uncommittedBytes() {
    return uncommittedBytes;
  }

  /**
   * The size of the committed entries that have not been applied. This backlog drains without any
   * message from other members, so a follower can drop appends while it is too large and still make
   * progress. A limit that included uncommitted entries could block the follower forever.
   */
  long backlogBytes() {
    return unappliedBytes - uncommittedBytes;
  }

  /** Whether the entries after the limit's applied index are known to fit within its byte limit. */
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

  /** Returns the term of an in-memory entry, or of the {@link #base} entry. */
  long term(long index) {
    return index == window.base().index() ? window.base().term() : window.get(index).term();
  }

  Entry get(long index) {
    return window.get(index);
  }

  // Entries.

  void append(Entry entry) {
    long previousTerm = term(lastIndex());
    Check.that(
        entry.term() >= previousTerm,
        "entry term is below the previous entry's (R6)",
        entry.term(),
        previousTerm);
    window.append(entry);
    unappliedBytes += entry.sizeBytes();
    if (entry.index() > committedIndex) {
      uncommittedBytes += entry.sizeBytes();
    }
  }

  /** Whether the in-memory log contains the entry, or starts immediately after it. */
  boolean contains(EntryId id) {
    long base = window.base().index();
    return id.index() >= base && id.index() <= lastIndex() && term(id.index()) == id.term();
  }

  /**
   * Adds a leader's entries, which must follow an entry on which both logs match. Entries that are
   * already present are kept. The first conflicting entry is replaced, along with everything after
   * it (Raft paper, section 5.3).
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
    lastValidAppendingIndex = Math.min(lastValidAppendingIndex, index);
    Check.that(uncommittedBytes >= 0, "negative uncommitted bytes (R28)", uncommittedBytes);
  }

  /**
   * Finds the last entry that could match another log, given that log's term at an index. Terms
   * never decrease along a log, so every entry up to that index with a higher term must conflict.
   * This lets one probe skip a whole term.
   *
   * @return the last entry at or below {@code index} whose term is at most {@code term}
   */
  EntryId findConflictByTerm(long index, long term) {
    long at = Math.min(index, lastIndex());
    while (at > window.base().index() && term(at) > term) {
      at--;
    }
    // Entries before the window are committed, so every later leader has them.
    return at < window.base().index() ? new EntryId(Math.max(at, 0), 0) : idAt(at);
  }

  EntryId idAt(long index) {
    return new EntryId(index, term(index));
  }

  /**
   * Returns up to {@code maxBytes} of entries starting at {@code index}, but at least one if there
   * are any.
   */
  List<Entry> entriesFrom(long index, long maxBytes) {
    return entriesBetween(index, lastIndex(), maxBytes);
  }

  /** Like {@link #entriesFrom}, but returns no entry after {@code maxIndex}. */
  List<Entry> entriesBetween(long index, long maxIndex, long maxBytes) {
    long bytes = 0;
    long to = index - 1;
    while (to < maxIndex) {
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

  // Persistence.

  /** Whether an append is needed, either for new entries or only to persist the commit index. */
  boolean hasUnwritten() {
    return appendingIndex < lastIndex() || storedCommitIndex < requiredCommitIndex;
  }

  /** Records that an append with this commit index is durable. */
  void onCommitIndexStored(long index) {
    storedCommitIndex = index;
  }

  /** Hands out the next entries to write: at least one, if there are any. */
  List<Entry> takeUnwritten() {
    List<Entry> entries = entriesFrom(appendingIndex + 1, limits.maxAppendBytes());
    appendingIndex += entries.size();
    lastValidAppendingIndex = appendingIndex;
    return entries;
  }

  EntryId lastAppending() {
    return idAt(appendingIndex);
  }

  /**
   * Records that the append ending at {@code last} is durable. Some of its entries may have been
   * replaced in the meantime.
   */
  void onPersisted(EntryId last) {
    Check.that(
        lastValidAppendingIndex <= last.index(),
        "the persisted append ends before the written entries (R11)",
        last.index(),
        lastValidAppendingIndex);
    Check.that(
        lastValidAppendingIndex < last.index() || term(lastValidAppendingIndex) == last.term(),
        "persisted entry term mismatch (R11)",
        last.index(),
        last.term());
    Check.that(
        lastValidAppendingIndex >= persistedIndex,
        "persisted index decreased (R9)",
        lastValidAppendingIndex,
        persistedIndex);
    persistedIndex = lastValidAppendingIndex;
  }

  // Commit and apply.

  /** Records that all entries up to {@code index} are durable on a quorum. */
  void commit(long index) {
    Check.that(index >= committedIndex, "commit index decreased (R9)", index, committedIndex);
    Check.that(index <= lastIndex(), "commit index beyond the log (R9)", index, lastIndex());
    for (long i = committedIndex + 1; i <= index; i++) {
      Entry entry = window.get(i);
      uncommittedBytes -= entry.sizeBytes();
      if (entry.kind() == Entry.Kind.CONFIG) {
        requiredCommitIndex = i;
      }
    }
    committedIndex = index;
    Check.that(uncommittedBytes >= 0, "negative uncommitted bytes (R28)", uncommittedBytes);
  }

  /**
   * Hands out the next entries to apply. They must be committed, be durable on this member, fit the
   * apply queue's limit, and not follow a configuration change that has yet to take effect.
   *
   * <p>A configuration change also waits until its commit has been persisted. Otherwise a restart
   * could undo it, and this member would wait for the vote of a member that has left (R18).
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

  /** Whether entries are being held back until apply makes progress. */
  boolean isBlockedOnApply() {
    return pendingConfigIndex != 0 || applyingIndex < Math.min(committedIndex, persistedIndex);
  }

  /** Records that a configuration change has taken effect or was rejected by the state machine. */
  void onConfigApplied(long index) {
    Check.that(
        index == pendingConfigIndex,
        "the applied configuration change is not the pending one (R18)",
        index,
        pendingConfigIndex);
    pendingConfigIndex = 0;
  }

  /**
   * Records that the state machine has applied all entries up to {@code index}.
   *
   * @param maxRetainedBytes the size of the applied entries to keep in memory for lagging members
   */
  void onApplied(long index, long maxRetainedBytes) {
    Check.that(index >= appliedIndex, "applied index decreased (R9)", index, appliedIndex);
    Check.that(
        index <= applyingIndex,
        "applied an entry that was not handed out (R26)",
        index,
        applyingIndex);
    Check.that(
        pendingConfigIndex == 0 || index < pendingConfigIndex,
        "configuration change was applied without being reported (R21)",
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
    Check.that(applyingBytes >= 0, "negative applying bytes (R28)", applyingBytes);
    // Drop only applied entries: a new leader may still have to commit an earlier leader's entries.
    while (retainedBytes > maxRetainedBytes) {
      retainedBytes -= window.dropFirst().sizeBytes();
    }
    Check.that(window.base().index() <= appliedIndex, "dropped an unapplied entry (R25)");
  }

  /** Whether a configuration change is known to be committed but has not been applied. */
  boolean hasUnappliedConfig() {
    for (long i = appliedIndex + 1; i <= committedIndex; i++) {
      if (window.get(i).kind() == Entry.Kind.CONFIG) {
        return true;
      }
    }
    return false;
  }

  /** Resets the log to start after an installed snapshot, discarding all entries. */
  void resetToSnapshot(EntryId installed) {
    Check.that(
        installed.index() > committedIndex,
        "snapshot is not ahead of the commit index (R24)",
        installed.index());
    window = new EntryWindow(installed);
    appliedIndex = installed.index();
    applyingIndex = appliedIndex;
    committedIndex = appliedIndex;
    storedCommitIndex = appliedIndex;
    persistedIndex = appliedIndex;
    appendingIndex = appliedIndex;
    lastValidAppendingIndex = appliedIndex;
    pendingConfigIndex = 0;
    retainedBytes = 0;
    applyingBytes = 0;
    uncommittedBytes = 0;
    unappliedBytes = 0;
  }
}
