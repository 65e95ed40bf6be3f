package io.mooring.verify;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.hash.StateHash;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a store once, in short steps that run alongside its reads and writes. The engine's
 * {@link FileCheck} runs first, so that no read follows a pointer in a corrupt page. A {@link
 * ContentCheck} then reads the latest state. Each step opens its own engine snapshot while a pin
 * protects the history, because a long-lived snapshot would prevent the engine from reusing space.
 *
 * <p>Steps block. They may run on any thread, but only one at a time.
 */
public final class StoreVerifier implements AutoCloseable {

  /** How long the history stays pinned after each step. */
  static final long PIN_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);

  private final MvccEngine engine;
  private final PinRegistry pins;
  private final LongSupplier nowNs;

  /** Null once the file check has finished. */
  private @Nullable FileCheck fileCheck;

  private @Nullable ContentCheck contentCheck;
  private @Nullable MovingPin pin;
  private @Nullable Snapshot snapshot;

  /** Null once the first content check has started, so that a restart repeats nothing. */
  private @Nullable HistoryListener listener;

  /**
   * Receives the history as the verifier reads it, which saves a backup from reading it again. It
   * receives a prefix of the old versions and a prefix of the changes. Either may be incomplete or
   * empty, so the listener must read the rest itself. Cursors are valid only during the call.
   */
  public interface HistoryListener {
    /** Returns the compact revision. If the store has a different one, nothing is received. */
    long compactRevision();

    /** Receives the next version at the compact revision, in key order. */
    void onOldVersion(byte[] key, VersionCursor version);

    /** Receives the next change, starting with those of the compact revision. */
    void onChange(ChangeCursor change);
  }

  /**
   * Creates a verifier for a store that is in use.
   *
   * @param pins the pin registry that the engine honors
   * @param nowNs the clock by which the pins expire
   */
  public StoreVerifier(MvccEngine engine, PinRegistry pins, LongSupplier nowNs) {
    this.engine = engine.base();
    this.pins = pins;
    this.nowNs = nowNs;
    this.fileCheck = this.engine.checkFiles();
  }

  /** Creates a verifier for a store that has no writer and therefore needs no pin. */
  public StoreVerifier(MvccEngine engine) {
    this(engine, new PinRegistry(), () -> 0);
  }

  /**
   * Fully verifies a store that has no writer. Blocks.
   *
   * @throws EngineException of kind {@code CORRUPT} if the store is corrupt
   */
  public static void verify(MvccEngine engine) {
    try (StoreVerifier verifier = new StoreVerifier(engine)) {
      while (verifier.step()) {
        // no throttling
      }
    }
  }

  /**
   * Verifies only the tables that startup reads anyway: members, leases, users and alarms. This
   * matters because a member that lost the other members' rows would elect itself. Blocks.
   */
  public static void verifyTables(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot()) {
      new ContentCheck(snapshot, snapshot.state().compactRevision(), /* listener= */ null)
          .compareRows(StateHash.rowSum(snapshot));
    }
  }

  /**
   * Returns whether a state that is being loaded would pass the content check with the given
   * compact revision. Blocks.
   */
  public static boolean isIntactFrom(Snapshot loaded, long compactRevision) {
    try {
      ContentCheck check = new ContentCheck(loaded, compactRevision, /* listener= */ null);
      while (check.step(loaded)) {
        // no throttling
      }
      return true;
    } catch (EngineException e) {
      if (StoreCorruption.findInCauses(e) == null) {
        throw e;
      }
      return false;
    }
  }

  /** Sets the listener. Must be called before the first step. */
  public void shareHistoryWith(HistoryListener historyListener) {
    listener = historyListener;
  }

  /** Returns whether the files and old versions have been checked, so that the changes are next. */
  public boolean hasReachedChanges() {
    return contentCheck != null && contentCheck.hasReachedChanges();
  }

  /**
   * Runs the next step.
   *
   * @return whether more steps remain
   * @throws EngineException of kind {@code CORRUPT} if the store is corrupt. No other failure
   *     proves corruption
   */
  public boolean step() {
    if (fileCheck != null) {
      fileCheck = fileCheck.step() ? fileCheck : null;
      return true;
    }
    if (snapshot == null) {
      snapshot = engine.snapshot();
    }
    long deadlineNs = nowNs.getAsLong() + PIN_TIMEOUT_NS;
    if (contentCheck == null) {
      long compactRevision = snapshot.state().compactRevision();
      boolean shares = listener != null && listener.compactRevision() == compactRevision;
      contentCheck = new ContentCheck(snapshot, compactRevision, shares ? listener : null);
      listener = null;
      PinRegistry.Pin first =
          pins.tryPin(engine, Math.max(1, compactRevision), "verification", deadlineNs);
      pin = first == null ? null : new MovingPin(first);
    }
    if (pin != null) {
      pin.advance(contentCheck.oldestNeeded(), deadlineNs);
    }
    if (pin == null || pin.broken()) {
      close(); // the history may be gone, so the next step restarts from a newer state
      return true;
    }
    boolean hasMore = checkSlice(contentCheck, snapshot, pin);
    if (!contentCheck.needsFirstSnapshot()) {
      closeSnapshot();
    }
    return hasMore;
  }

  private static boolean checkSlice(ContentCheck check, Snapshot from, MovingPin historyPin) {
    try {
      return check.step(from);
    } catch (RuntimeException e) {
      if (historyPin.broken()) {
        return true; // not proof of corruption; the next step restarts
      }
      throw e;
    }
  }

  /** Whether this verification currently prevents the engine from reusing or reclaiming space. */
  boolean blocksSpaceReuse() {
    return snapshot != null || (pin != null && engine.state().compactRevision() > pin.revision());
  }

  @SuppressWarnings("ReferenceEquality") // engines are compared by identity
  boolean isForEngine(MvccEngine other) {
    return engine == other.base();
  }

  @Override
  public void close() {
    closeSnapshot();
    if (pin != null) {
      pin.close();
    }
    pin = null;
    contentCheck = null;
  }

  private void closeSnapshot() {
    if (snapshot != null) {
      snapshot.close();
      snapshot = null;
    }
  }
}
