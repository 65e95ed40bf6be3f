package io.mooring.snapshot;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import io.mooring.verify.GapCheckingCursor;
import io.mooring.verify.MovingPin;
import io.mooring.verify.StoreVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Copies a live store into an empty engine alongside it. Each step reads the latest state under a
 * pin, so the copy follows ongoing writes until it has caught up. Only {@link #finish} requires
 * writes to be paused.
 *
 * <p>Only one thread may use it at a time. Its methods block.
 */
final class StoreCopy implements AutoCloseable {

  private static final long MEBIBYTE = 1L << 20;
  private static final long LARGE_REVISION = -1;

  private enum Phase {
    OLD_VERSIONS,
    /** Replays the history to its end, and then copies the small tables. */
    HISTORY,
    VERIFICATION,
    /** Copies the changes and table rows that were written during verification. */
    CATCH_UP,
    /** Copies the changes made since the catch-up, so that few remain for the write pause. */
    LAST_CHANGES,
    READY
  }

  private final MvccEngine from;
  private final MvccEngine to;
  private final StandbySpace space;
  private final LongSupplier nowNs;
  private final MovingPin pin;
  private final CopyTarget target;
  private final CompactedVersions oldVersions;
  private Phase phase = Phase.OLD_VERSIONS;
  private @Nullable StoreVerifier verifier;

  /** The first revision whose changes have not been copied. */
  private long nextRevision;

  private boolean atLargeRevision;

  /**
   * Pins the source store's history.
   *
   * @param directory where to create a temporary file
   */
  StoreCopy(
      MvccEngine from,
      MvccEngine to,
      Path directory,
      StandbySpace space,
      PinRegistry pins,
      LongSupplier nowNs) {
    this.from = from;
    this.to = to;
    this.space = space;
    this.nowNs = nowNs;
    PinRegistry.Pin first = null;
    while (first == null) { // retry if a compaction intervenes
      nextRevision = Math.max(1, from.state().compactRevision());
      first = pins.tryPin(from, nextRevision, "defragmentation", deadlineNs());
    }
    pin = new MovingPin(first);
    target = new CopyTarget(to);
    boolean truncates = from.copiesVersionsBelow() == Long.MAX_VALUE;
    oldVersions = new CompactedVersions(nextRevision, truncates, target, directory);
  }

  private long deadlineNs() {
    return nowNs.getAsLong() + OutgoingSnapshot.PIN_TIMEOUT_NS;
  }

  /**
   * Checks that the disk has room for at least the store's keys and values.
   *
   * @throws EngineException of kind {@code FULL} if it does not
   */
  static void checkMinimumSpace(MvccEngine from, StandbySpace space) throws IOException {
    long missingBytes = from.state().logicalBytes() - space.usableBytes();
    if (missingBytes > 0) {
      throw notEnoughDiskSpace(
          "at least " + (missingBytes + MEBIBYTE - 1) / MEBIBYTE + " MiB more");
    }
  }

  /**
   * Runs one step. Returns whether more steps are needed before {@link #finish}.
   *
   * @throws EngineException of kind {@code FULL} if the copy does not fit
   */
  boolean step() throws IOException {
    phase =
        switch (phase) {
          case OLD_VERSIONS -> read(oldVersions::step) ? phase : Phase.HISTORY;
          case HISTORY ->
              readChanges(this::copyState) ? phase : finishBackgroundWork(Phase.VERIFICATION);
          case VERIFICATION -> verify() ? phase : Phase.CATCH_UP;
          case CATCH_UP ->
              readChanges(this::copyState) ? phase : finishBackgroundWork(Phase.LAST_CHANGES);
          case LAST_CHANGES, READY -> readChanges(this::copyChanges) ? phase : Phase.READY;
        };
    pin.advance(nextRevision - 1, deadlineNs());
    checkSpace(/* durable= */ false);
    return phase != Phase.READY;
  }

  /**
   * Makes the copy identical to the store, and durable. Nothing may write to the store during this
   * call.
   */
  void finish() throws IOException {
    while (readChanges(this::copyState)) {
      checkSpace(/* durable= */ false);
    }
    Check.that(
        to.sync() == from.state().appliedIndex(), "the copy of a store is not durable (R24)");
    checkSpace(/* durable= */ true);
  }

  /**
   * Returns whether the next step copies a large revision. The heap has room for only one such
   * revision, so the live store must not run a large delete during that step.
   */
  boolean isAtLargeRevision() {
    return atLargeRevision;
  }

  /**
   * Runs a step that copies changes. An engine keeps a whole revision on the heap until the
   * revision has been merged into its files. For a large revision, {@code defragment} therefore
   * forces that merge in the source before the step, and in the copy after it.
   */
  private boolean readChanges(Predicate<Snapshot> copyStep) {
    if (!atLargeRevision) {
      return read(copyStep);
    }
    from.defragment();
    boolean hasMore = read(copyStep);
    to.defragment();
    atLargeRevision = false;
    return hasMore;
  }

  /**
   * Runs a step on a new engine snapshot. If the pin has broken, the read may have missed data, so
   * its result or exception is replaced with an error that reports the lost history.
   */
  private boolean read(Predicate<Snapshot> copyStep) {
    try (Snapshot source = from.snapshot()) {
      checkPin();
      return copyStep.test(source);
    } finally {
      target.discard();
      checkPin();
    }
  }

  private void checkPin() {
    if (pin.broken()) {
      throw new EngineException(
          EngineException.Kind.FULL,
          "new writes needed the space used by history that had not been copied yet; the store is"
              + " unchanged",
          null);
    }
  }

  /**
   * Copies the next changes and, once it has caught up, the rest of the state. Returns whether more
   * work remains.
   */
  private boolean copyState(Snapshot source) {
    boolean hasMore = copyChanges(source);
    if (!hasMore) {
      target.copyRemainingState(source);
    }
    return hasMore;
  }

  private boolean copyChanges(Snapshot source) {
    EngineState state = source.state();
    long throughRevision = nextRevision > state.revision() ? state.revision() : fillBatch(source);
    if (throughRevision == LARGE_REVISION) {
      atLargeRevision = true;
      return true;
    }
    target.commit(throughRevision, Math.min(throughRevision, state.compactRevision()));
    nextRevision = throughRevision + 1;
    return throughRevision < state.revision();
  }

  /**
   * Adds whole revisions to the batch. Returns the last revision added, or {@link #LARGE_REVISION}.
   */
  private long fillBatch(Snapshot source) {
    long newest = source.state().revision();
    long main = nextRevision;
    try (ChangeCursor cursor =
        GapCheckingCursor.of(source, new Revision(main, 0), newest, pin::revision)) {
      while (cursor.next()) {
        if (cursor.modRevision() > main && target.isBatchFull()) {
          return main;
        }
        if (target.isBatchOversized() && !atLargeRevision) {
          return LARGE_REVISION;
        }
        main = cursor.modRevision();
        copy(cursor);
      }
    }
    return newest;
  }

  private void copy(ChangeCursor cursor) {
    Revision revision = new Revision(cursor.modRevision(), cursor.modSub());
    byte[] key = Buffers.toArray(cursor.key());
    if (cursor.tombstone()) {
      target.batchFor(key.length).delete(revision, key);
    } else {
      byte[] payload = Buffers.toArray(cursor.payload());
      target
          .batchFor((long) key.length + payload.length)
          .put(revision, key, cursor.createRevision(), cursor.version(), cursor.leaseId(), payload);
    }
  }

  /**
   * Finishes the copy's background work, which determines its final size and would otherwise
   * lengthen the write pause.
   */
  private Phase finishBackgroundWork(Phase next) {
    to.defragment();
    return next;
  }

  private boolean verify() {
    if (verifier == null) {
      verifier = new StoreVerifier(to);
    }
    return verifier.step();
  }

  private void checkSpace(boolean durable) throws IOException {
    if (space.hasRoomFor(to, durable)) {
      return;
    }
    to.defragment(); // the engine overestimates the rows that it has not merged yet
    if (!space.hasRoomFor(to, durable)) {
      throw notEnoughDiskSpace("more");
    }
  }

  private static EngineException notEnoughDiskSpace(String amount) {
    return new EngineException(
        EngineException.Kind.FULL,
        "not enough disk space: defragmentation writes a second copy of the store, which needs "
            + amount
            + " free; the store is unchanged",
        null);
  }

  @Override
  public void close() {
    pin.close();
    oldVersions.close();
    if (verifier != null) {
      verifier.close();
    }
  }
}
