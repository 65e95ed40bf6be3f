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
 * At startup, applies the committed entries that the storage engine is missing. It works in 8 MiB
 * chunks, applying each before it reads the next, so that memory stays bounded however much is
 * missing. Entries after the recorded commit index go to the Raft core, which determines whether
 * they are committed.
 *
 * <p>Runs on the Raft event loop, under the driver's error handling. Files are read on the log
 * thread.
 */
final class LogReplay {

  private static final long CHUNK_BYTES = 8L << 20;

  /** Maximum total size of the applied entries kept in memory for slightly lagging members. */
  private static final long MAX_RETAINED_BYTES = 16L << 20;

  private final SegmentLog openedLog;
  private final LogWriter log;
  private final Applier applier;
  private final Consumer<Runnable> errorGuard;
  private final LogReader reader;
  private final long chunkBytes;
  private final long maxRetainedBytes;
  private Consumer<LogReplay> whenDone = replay -> {};

  private final ArrayDeque<Entry> retained = new ArrayDeque<>();
  private long retainedBytes;

  /** The last entry before the retained ones. */
  private EntryId base;

  /** The last entry that has been applied or handed to the apply thread. */
  private EntryId lastDispatched;

  private boolean applying;
  private final List<Entry> uncommitted = new ArrayList<>();

  /**
   * Creates a replay.
   *
   * @param limits the core's limits, which also bound the chunks and the retained entries
   * @param view the engine's view as it was opened
   * @param errorGuard runs a task with the driver's error handling
   */
  LogReplay(
      RaftLimits limits, LogWriter log, Applier applier, View view, Consumer<Runnable> errorGuard) {
    this.openedLog = log.openedLog();
    this.log = log;
    this.applier = applier;
    this.errorGuard = errorGuard;
    this.lastDispatched = new EntryId(view.appliedIndex(), view.appliedTerm());
    // A single-member cluster retains no applied entries, because no other member could need them.
    boolean singleMember =
        view.membership().voters().size() + view.membership().learners().size() == 1;
    this.base = singleMember ? lastDispatched : openedLog.entryBeforeAnchorSegment();
    this.reader = openedLog.reader(base.index() + 1);
    this.chunkBytes = Math.min(CHUNK_BYTES, limits.maxApplyingBytes());
    this.maxRetainedBytes = singleMember ? 0 : Math.min(MAX_RETAINED_BYTES, limits.retainedBytes());
  }

  /**
   * Starts the replay, and calls back once everything that was recorded as committed has been
   * applied.
   */
  void run(Consumer<LogReplay> whenDone) {
    this.whenDone = whenDone;
    readNext();
  }

  /**
   * Called when the state machine has published a view. The same view may arrive twice, because the
   * driver passes the latest view when it handles a notification. A late notification can therefore
   * deliver the next view before that view's own notification does.
   */
  void onApplied(View view) {
    if (applying && view.appliedIndex() == lastDispatched.index()) {
      applying = false;
      readNext();
    }
  }

  /**
   * Returns the core's initial state.
   *
   * @param configuration the configuration after the last applied entry
   * @param view the view after that entry
   */
  RaftStart result(Configuration configuration, View view) {
    if (!retained.isEmpty() && InitialEntries.needsSnapshot(base.index(), view)) {
      // Drop the first entry, so that a new member is sent a Raft snapshot instead of the whole log
      // from memory (R21).
      base = EntryId.of(retained.remove());
    }
    return new RaftStart(
        openedLog.hardState(),
        lastDispatched,
        configuration,
        base,
        List.copyOf(retained),
        uncommitted,
        openedLog.commitIndex());
  }

  private void readNext() {
    log.read(reader, chunkBytes)
        .onSuccess(entries -> errorGuard.accept(() -> onEntriesRead(entries)));
  }

  private void onEntriesRead(List<Entry> entries) {
    if (entries.isEmpty()) {
      whenDone.accept(this);
      return;
    }
    List<Entry> chunk = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.index() > openedLog.commitIndex() && entry.index() > lastDispatched.index()) {
        uncommitted.add(entry);
        continue;
      }
      retain(entry);
      if (entry.index() > lastDispatched.index()) {
        chunk.add(entry);
      }
    }
    if (chunk.isEmpty()) {
      readNext();
      return;
    }
    lastDispatched = EntryId.of(chunk.getLast());
    applying = true;
    applier.apply(new CommittedBatch(List.copyOf(chunk), Collections.nCopies(chunk.size(), null)));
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
