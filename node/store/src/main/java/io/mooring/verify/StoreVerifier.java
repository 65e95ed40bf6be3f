package io.mooring.verify;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.machine.hash.StateHash;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One verification of a store, in short steps beside its reads and writes. The engine's {@link
 * FileCheck} comes first, so that no read follows a damaged page. Then a {@link ContentCheck} reads
 * the newest state. Each step has an engine snapshot of its own, under a pin: one that stayed open
 * would keep the engine from reusing space.
 *
 * <p>Steps run one after the other, on any threads, and block.
 */
public final class StoreVerifier implements AutoCloseable {

  /** How long history is kept without a further step. */
  static final long PIN_NS = TimeUnit.MINUTES.toNanos(10);

  private final MvccEngine engine;
  private final PinRegistry pins;
  private final LongSupplier nowNs;

  /** Null when the files are checked. */
  private @Nullable FileCheck files;

  private @Nullable ContentCheck content;
  private @Nullable MovingPin pin;
  private @Nullable Snapshot snapshot;

  /**
   * Prepares the verification of a store that is in use.
   *
   * @param pins those that the engine respects
   * @param nowNs the clock by which they expire
   */
  public StoreVerifier(MvccEngine engine, PinRegistry pins, LongSupplier nowNs) {
    this.engine = engine.base();
    this.pins = pins;
    this.nowNs = nowNs;
    this.files = this.engine.checkFiles();
  }

  /** Prepares the verification of a store that has no writer, and so needs no pin. */
  public StoreVerifier(MvccEngine engine) {
    this(engine, new PinRegistry(), () -> 0);
  }

  /**
   * Verifies all of a store that has no writer. Blocks.
   *
   * @throws EngineException of kind {@code CORRUPT} if it is damaged
   */
  public static void verify(MvccEngine engine) {
    try (StoreVerifier verifier = new StoreVerifier(engine)) {
      while (verifier.step()) {
        // without a pause
      }
    }
  }

  /**
   * Verifies only what a start reads anyway: members, leases, users and alarms. A member that had
   * lost the rows of the others would elect itself. Blocks.
   */
  public static void verifyTables(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot()) {
      new ContentCheck(snapshot, snapshot.state().compactRevision())
          .compareRows(StateHash.rowSum(snapshot));
    }
  }

  /**
   * Returns whether a state that is being loaded would be sound with a compact revision. Blocks.
   */
  public static boolean isSoundFrom(Snapshot loaded, long compactRevision) {
    try {
      ContentCheck check = new ContentCheck(loaded, compactRevision);
      while (check.step(loaded)) {
        // without a pause
      }
      return true;
    } catch (EngineException e) {
      if (StoreDamage.proofIn(e) == null) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Verifies the next part.
   *
   * @return whether there is more to verify
   * @throws EngineException of kind {@code CORRUPT} if the store is damaged. No other failure is a
   *     proof
   */
  public boolean step() {
    if (files != null) {
      files = files.step() ? files : null;
      return true;
    }
    if (snapshot == null) {
      snapshot = engine.snapshot();
    }
    long deadlineNs = nowNs.getAsLong() + PIN_NS;
    if (content == null) {
      long compactRevision = snapshot.state().compactRevision();
      content = new ContentCheck(snapshot, compactRevision);
      PinRegistry.Pin first =
          pins.tryPin(engine, Math.max(1, compactRevision), "verification", deadlineNs);
      pin = first == null ? null : new MovingPin(first);
    }
    if (pin != null) {
      pin.advance(content.oldestNeeded(), deadlineNs);
    }
    if (pin == null || pin.broken()) {
      close(); // history may be gone, so the next step begins with a newer state
      return true;
    }
    boolean more = checkSlice(content, snapshot, pin);
    if (!content.needsFirstSnapshot()) {
      closeSnapshot();
    }
    return more;
  }

  private static boolean checkSlice(ContentCheck check, Snapshot from, MovingPin held) {
    try {
      return check.step(from);
    } catch (RuntimeException e) {
      if (held.broken()) {
        return true; // no proof; the next step begins again
      }
      throw e;
    }
  }

  /** Whether the engine cannot reuse or reclaim space until this verification has advanced. */
  boolean holdsSpace() {
    return snapshot != null || (pin != null && engine.state().compactRevision() > pin.revision());
  }

  boolean isOf(MvccEngine other) {
    return engine == other.base();
  }

  @Override
  public void close() {
    closeSnapshot();
    if (pin != null) {
      pin.close();
    }
    pin = null;
    content = null;
  }

  private void closeSnapshot() {
    if (snapshot != null) {
      snapshot.close();
      snapshot = null;
    }
  }
}
