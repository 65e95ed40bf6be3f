package io.mooring.backup;

import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.machine.View;
import io.mooring.read.ReaderPool;
import io.mooring.verify.CompleteChanges;
import io.mooring.verify.StoreVerifier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The history of a view, kept readable by a pin while it is read in slices. Each slice has an
 * engine snapshot of its own, since one that stays open keeps the engine from reusing space.
 *
 * <p>Slices run one after the other, on any threads. It is closed once.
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
   * Pins the history of a view.
   *
   * @param readers learn of damage
   * @param owner for operators
   * @param deadlineNs when the pin breaks, see {@link #extend}
   * @param onClose runs when the history is closed
   * @return null if a compaction has passed the view's own compact revision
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

  /** Moves the deadline of the pin. */
  void extend(long deadlineNs) {
    pin.extend(deadlineNs);
  }

  /**
   * Reads one slice.
   *
   * @param fromRevision the oldest revision that the slice reads
   * @throws io.mooring.api.error.EtcdException with {@link EtcdError#COMPACTED} when that revision
   *     is gone: the pin has broken, or the member has received the whole state from its leader
   */
  <T> T read(long fromRevision, Function<Snapshot, T> slice) {
    try (Snapshot snapshot = view.engine().snapshot()) {
      boolean needsPin = snapshot.state().compactRevision() > fromRevision;
      checkPin(needsPin);
      T result = slice.apply(snapshot);
      checkPin(needsPin); // it may have broken meanwhile, and then the slice may lack keys
      return result;
    } catch (EngineException e) {
      throw failed(e);
    }
  }

  /** Opens changes for a slice of {@link #read}; a lost one fails it. */
  ChangeCursor changes(Snapshot snapshot, Revision from, long toMain) {
    return CompleteChanges.of(
        snapshot,
        from,
        toMain,
        () -> pin.broken() ? snapshot.state().compactRevision() : pin.revision());
  }

  /** Runs a step of a verification of the view's engine, and returns whether it was the last. */
  boolean verify(StoreVerifier verifier) {
    try {
      return !verifier.step();
    } catch (EngineException e) {
      throw failed(e);
    }
  }

  private RuntimeException failed(EngineException cause) {
    readers.failed(view.engine(), cause);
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
