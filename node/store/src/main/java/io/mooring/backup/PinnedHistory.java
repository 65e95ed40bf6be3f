package io.mooring.backup;

import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.machine.View;
import io.mooring.read.ReaderPool;
import io.mooring.verify.GapCheckingCursor;
import io.mooring.verify.StoreVerifier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A view's history, kept readable by a pin while it is read in slices. Each slice opens its own
 * engine snapshot, because a long-lived one would prevent the engine from reusing space.
 *
 * <p>Slices run sequentially but may run on different threads. Must be closed exactly once.
 */
final class PinnedHistory implements AutoCloseable {

  private final View view;
  private final PinRegistry.Pin pin;
  private final ReaderPool readers;
  private final Runnable onClose;

  private PinnedHistory(View view, PinRegistry.Pin pin, ReaderPool readers, Runnable onClose) {
    this.readers = readers;
    this.view = view;
    this.pin = pin;
    this.onClose = onClose;
  }

  /**
   * Pins a view's history.
   *
   * @param readers notified of corruption
   * @param owner the pin's owner, as shown to operators
   * @param deadlineNs when the pin expires and stops protecting the history; see {@link #extendPin}
   * @param onClose runs when the history is closed
   * @return null if a later compaction has already passed the view's compact revision
   */
  static @Nullable PinnedHistory of(
      View view,
      PinRegistry pins,
      ReaderPool readers,
      String owner,
      long deadlineNs,
      Runnable onClose) {
    long oldest = Math.max(1, view.compactRevision());
    PinRegistry.Pin pin = pins.tryPin(view.engine(), oldest, owner, deadlineNs);
    return pin == null ? null : new PinnedHistory(view, pin, readers, onClose);
  }

  View view() {
    return view;
  }

  /** Extends the pin's deadline. */
  void extendPin(long deadlineNs) {
    pin.extend(deadlineNs);
  }

  /**
   * Reads one slice.
   *
   * @param fromRevision the oldest revision that the slice reads
   * @throws io.mooring.api.error.EtcdException with {@link EtcdError#COMPACTED} if that revision is
   *     gone, because the pin has broken or the member has installed a Raft snapshot
   */
  <T> T read(long fromRevision, Function<Snapshot, T> slice) {
    try (Snapshot snapshot = view.engine().snapshot()) {
      boolean needsPin = snapshot.state().compactRevision() > fromRevision;
      checkPin(needsPin);
      T result = slice.apply(snapshot);
      checkPin(needsPin); // if the pin broke during the read, the slice may be missing keys
      return result;
    } catch (EngineException e) {
      throw reportFailure(e);
    }
  }

  /**
   * Opens a change cursor for use within {@link #read}. The cursor fails if a change is missing.
   */
  ChangeCursor changes(Snapshot snapshot, Revision from, long toMain) {
    return GapCheckingCursor.of(
        snapshot,
        from,
        toMain,
        () -> pin.broken() ? snapshot.state().compactRevision() : pin.revision());
  }

  /** Runs one step of verifying the view's engine. Returns true when verification is done. */
  boolean verifyStep(StoreVerifier verifier) {
    try {
      return !verifier.step();
    } catch (EngineException e) {
      throw reportFailure(e);
    }
  }

  private RuntimeException reportFailure(EngineException cause) {
    readers.reportFailure(view.engine(), cause);
    return cause.kind() == EngineException.Kind.CLOSED ? EtcdError.COMPACTED.exception() : cause;
  }

  private void checkPin(boolean needed) {
    if (needed && pin.broken()) {
      throw EtcdError.COMPACTED.exception();
    }
  }

  @Override
  public void close() {
    pin.close();
    onClose.run();
  }
}
