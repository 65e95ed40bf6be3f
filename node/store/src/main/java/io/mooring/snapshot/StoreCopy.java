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
import io.mooring.verify.CompleteChanges;
import io.mooring.verify.MovingPin;
import io.mooring.verify.StoreVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Copies a store that is in use into an empty engine beside it. Each step reads the newest state,
 * under a pin, so the copy follows the writes until it has caught up. Only {@link #finish} needs
 * the store to stand still.
 *
 * <p>One thread at a time; blocks.
 */
final class StoreCopy implements AutoCloseable {

  private static final long MEBIBYTE = 1L << 20;
  private static final long LARGE_REVISION = -1;

  private enum Phase {
    OLD_VERSIONS,
    /** Follows the history to its end, and copies the small tables there. */
    HISTORY,
    VERIFICATION,
    /** Copies the changes and table rows that were written during the verification. */
    CATCH_UP,
    /** Copies the changes since the catch-up, so that few are left for the pause. */
    LAST_CHANGES,
    READY
  }

  private final MvccEngine from;
  private final MvccEngine to;
  private final StandbySpace space;
  private final LongSupplier nowNs;
  private final MovingPin pin;
  private final CopyTarget target;
  private final OldVersions oldVersions;
  private Phase phase = Phase.OLD_VERSIONS;
  private @Nullable StoreVerifier verifier;

  /** The first revision whose changes the copy lacks. */
  private long nextRevision;

  private boolean atLargeRevision;

  /**
   * Pins the history of a store.
   *
   * @param directory for a temporary file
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
    while (first == null) { // a compaction may come in between
      nextRevision = Math.max(1, from.state().compactRevision());
      first = pins.tryPin(from, nextRevision, "defragmentation", deadlineNs());
    }
    pin = new MovingPin(first);
    target = new CopyTarget(to);
    boolean truncates = from.copiesVersionsBelow() == Long.MAX_VALUE;
    oldVersions = new OldVersions(nextRevision, truncates, target, directory);
  }

  private long deadlineNs() {
    return nowNs.getAsLong() + OutgoingSnapshot.PIN_NS;
  }

  /**
   * Checks that the disk has space for the keys and values of a store, at least.
   *
   * @throws EngineException of kind {@code FULL} if not
   */
  static void admit(MvccEngine from, StandbySpace space) throws IOException {
    long missingBytes = from.state().logicalBytes() - space.usableBytes();
    if (missingBytes > 0) {
      throw tooFull("at least " + (missingBytes + MEBIBYTE - 1) / MEBIBYTE + " MiB more");
    }
  }

  /**
   * Does a step, and returns whether another must come before {@link #finish}.
   *
   * @throws EngineException of kind {@code FULL} if the copy does not fit
   */
  boolean step() throws IOException {
    phase =
        switch (phase) {
          case OLD_VERSIONS -> read(oldVersions::step) ? phase : Phase.HISTORY;
          case HISTORY -> readChanges(this::copyState) ? phase : settle(Phase.VERIFICATION);
          case VERIFICATION -> verify() ? phase : Phase.CATCH_UP;
          case CATCH_UP -> readChanges(this::copyState) ? phase : settle(Phase.LAST_CHANGES);
          case LAST_CHANGES, READY -> readChanges(this::copyChanges) ? phase : Phase.READY;
        };
    pin.advance(nextRevision - 1, deadlineNs());
    checkSpace(/* durable= */ false);
    return phase != Phase.READY;
  }

  /** Makes the copy equal to the store, and durable. Nothing may write to the store meanwhile. */
  void finish() throws IOException {
    while (readChanges(this::copyState)) {
      checkSpace(/* durable= */ false);
    }
    Check.that(
        to.sync() == from.state().appliedIndex(), "the copy of a store is not durable (R24)");
    checkSpace(/* durable= */ true);
  }

  /**
   * Returns whether the next step copies a large revision. The heap has room for only one, so the
   * live store must not run a large delete during that step.
   */
  boolean isAtLargeRevision() {
    return atLargeRevision;
  }

  /** An engine keeps a whole revision on the heap until it has merged it. */
  private boolean readChanges(Predicate<Snapshot> part) {
    if (!atLargeRevision) {
      return read(part);
    }
    from.defragment();
    boolean more = read(part);
    to.defragment();
    atLargeRevision = false;
    return more;
  }

  /** Without its pin a read may have missed anything, so neither result nor failure counts. */
  private boolean read(Predicate<Snapshot> part) {
    try (Snapshot source = from.snapshot()) {
      checkPin();
      return part.test(source);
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

  /** Like the other parts, it returns whether there is more to do. */
  private boolean copyState(Snapshot source) {
    boolean more = copyChanges(source);
    if (!more) {
      target.complete(source);
    }
    return more;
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

  /** Adds whole revisions to the batch, and returns the last one, or {@link #LARGE_REVISION}. */
  private long fillBatch(Snapshot source) {
    long newest = source.state().revision();
    long main = nextRevision;
    try (ChangeCursor at =
        CompleteChanges.of(source, new Revision(main, 0), newest, pin::revision)) {
      while (at.next()) {
        if (at.modRevision() > main && target.isBatchFull()) {
          return main;
        }
        if (target.isBatchOversized() && !atLargeRevision) {
          return LARGE_REVISION;
        }
        main = at.modRevision();
        copy(at);
      }
    }
    return newest;
  }

  private void copy(ChangeCursor at) {
    Revision revision = new Revision(at.modRevision(), at.modSub());
    byte[] key = Buffers.toArray(at.key());
    if (at.tombstone()) {
      target.batchFor(key.length).delete(revision, key);
    } else {
      byte[] payload = Buffers.toArray(at.payload());
      target
          .batchFor((long) key.length + payload.length)
          .put(revision, key, at.createRevision(), at.version(), at.leaseId(), payload);
    }
  }

  /** Completes the engine's background work, which decides its size and would prolong the pause. */
  private Phase settle(Phase next) {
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
    if (space.holds(to, durable)) {
      return;
    }
    to.defragment(); // the engine overestimates the rows that it has not merged yet
    if (!space.holds(to, durable)) {
      throw tooFull("more");
    }
  }

  private static EngineException tooFull(String amount) {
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
