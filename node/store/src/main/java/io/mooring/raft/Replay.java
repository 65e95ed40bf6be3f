package io.mooring.raft;

import io.mooring.log.LogReader;
import io.mooring.log.LogWriter;
import io.mooring.log.SegmentLog;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.RaftLimits;
import io.mooring.raft.core.RaftStart;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * Applies the committed entries that the engine lacks at the start of a member. It works in pieces
 * of 8 MiB, each applied before the next is read, so that memory stays bounded however much is
 * missing. Entries behind the recorded commit index go to the core, which finds out whether they
 * are committed.
 *
 * <p>Runs on the raft loop, under the driver's guard; files are read on the log thread.
 */
final class Replay {

  private static final long PIECE_BYTES = 8L << 20;

  /** Applied entries that stay in memory for members that are slightly behind. */
  private static final long RETAINED_BYTES = 16L << 20;

  private final SegmentLog openedLog;
  private final LogWriter log;
  private final Applier applier;
  private final Consumer<Runnable> guard;
  private final LogReader reader;
  private final long pieceBytes;
  private final long maxRetainedBytes;
  private Consumer<Replay> whenDone = replay -> {};

  private final ArrayDeque<Entry> retained = new ArrayDeque<>();
  private long retainedBytes;

  /** The last entry before the retained ones. */
  private EntryId base;

  /** The last entry that apply has, or is about to apply. */
  private EntryId handedOut;

  private boolean applying;
  private final List<Entry> uncommitted = new ArrayList<>();

  /**
   * Prepares a replay.
   *
   * @param limits of the core, which also bound the pieces and the retained entries
   * @param view of the engine as it was opened
   * @param guard runs a task on behalf of the driver
   */
  Replay(RaftLimits limits, LogWriter log, Applier applier, View view, Consumer<Runnable> guard) {
    this.openedLog = log.opened();
    this.log = log;
    this.applier = applier;
    this.guard = guard;
    this.handedOut = new EntryId(view.appliedIndex(), view.appliedTerm());
    // A member alone in its cluster needs no applied entries: no other member could ask for them.
    boolean alone = view.membership().voters().size() + view.membership().learners().size() == 1;
    this.base = alone ? handedOut : openedLog.beforeAnchor();
    this.reader = openedLog.reader(base.index() + 1);
    this.pieceBytes = Math.min(PIECE_BYTES, limits.maxApplyingBytes());
    this.maxRetainedBytes = alone ? 0 : Math.min(RETAINED_BYTES, limits.retainedBytes());
  }

  /** Starts; calls back when everything that was recorded as committed is applied. */
  void run(Consumer<Replay> whenDone) {
    this.whenDone = whenDone;
    readNext();
  }

  /**
   * The machine has published a view. The same view may arrive twice: when it is published while
   * the turn for the view before it begins, that turn already sees it, and its own turn follows.
   */
  void applied(View view) {
    if (applying && view.appliedIndex() == handedOut.index()) {
      applying = false;
      readNext();
    }
  }

  /**
   * The state that the core begins with.
   *
   * @param configuration in force after the last applied entry
   * @param view after that entry
   */
  RaftStart result(Configuration configuration, View view) {
    if (!retained.isEmpty() && InitialEntries.needsSnapshot(base.index(), view)) {
      base = EntryId.of(retained.remove()); // or the core would send the whole log from memory
    }
    return new RaftStart(
        openedLog.hardState(),
        handedOut,
        configuration,
        base,
        List.copyOf(retained),
        uncommitted,
        openedLog.commitIndex());
  }

  private void readNext() {
    log.read(reader, pieceBytes).onSuccess(entries -> guard.accept(() -> take(entries)));
  }

  private void take(List<Entry> entries) {
    if (entries.isEmpty()) {
      whenDone.accept(this);
      return;
    }
    List<Entry> piece = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.index() > openedLog.commitIndex() && entry.index() > handedOut.index()) {
        uncommitted.add(entry);
        continue;
      }
      retain(entry);
      if (entry.index() > handedOut.index()) {
        piece.add(entry);
      }
    }
    if (piece.isEmpty()) {
      readNext();
      return;
    }
    handedOut = EntryId.of(piece.get(piece.size() - 1));
    applying = true;
    applier.apply(new Committed(List.copyOf(piece), Collections.nCopies(piece.size(), null)));
  }

  private void retain(Entry entry) {
    retained.add(entry);
    retainedBytes += entry.sizeBytes();
    while (retainedBytes > maxRetainedBytes) {
      Entry first = retained.remove();
      base = EntryId.of(first);
      retainedBytes -= first.sizeBytes();
    }
  }
}
