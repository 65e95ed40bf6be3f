package io.mooring.watch;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Pins the history that unsynced watchers still need, even after it has been compacted. The pin
 * follows the lowest watcher position. It covers the revision before that position, which has the
 * previous values for the next events.
 *
 * <p>A stalled position holds back the engine for at most {@link #MAX_STALL_NS}. The pin is then
 * released, and a watcher at that position is canceled as compacted. Watchers whose own stream is
 * full do not affect the pin. If a Raft snapshot replaces the engine, the pin moves to the new
 * engine, and covers whichever of the revisions that engine still has.
 *
 * <p>Confined to the hub's event loop. The pin may move or close at any time, so each read on
 * another thread gets its own pin.
 */
final class CatchUpPin {

  /** The position when no watcher is catching up. */
  static final long NO_POSITION = Long.MAX_VALUE;

  /** How long a stalled position may keep compacted revisions pinned. */
  static final long MAX_STALL_NS = 30_000_000_000L;

  private static final String OWNER = "watch catch-up";

  private final PinRegistry pins;
  private PinRegistry.@Nullable Pin pin;
  private long position = NO_POSITION;
  private long deadlineNs;

  CatchUpPin(PinRegistry pins) {
    this.pins = pins;
  }

  /**
   * Moves the pin to a position.
   *
   * @param lowest the lowest revision whose events a watcher still needs, or {@link #NO_POSITION}
   */
  void moveTo(MvccEngine engine, long lowest, long nowNs) {
    PinRegistry.Pin current = pin;
    if (lowest == position && (current == null || current.isOf(engine))) {
      if (current != null && nowNs - deadlineNs >= 0) {
        current.close();
        pin = null;
      }
      return;
    }
    position = lowest;
    deadlineNs = nowNs + MAX_STALL_NS;
    pin = lowest == NO_POSITION ? null : newPin(engine, lowest, nowNs);
    if (current != null) {
      current.close();
    }
  }

  /**
   * Pins the history starting at a position, or as much of it as is still readable.
   *
   * @return a pin that the caller must close, or null if nothing could be pinned, so that only the
   *     engine's compact revision applies
   */
  PinRegistry.@Nullable Pin newPin(MvccEngine engine, long from, long nowNs) {
    long untilNs = nowNs + MAX_STALL_NS;
    long targetRevision = HistoryHorizon.stateBefore(from);
    PinRegistry.Pin current = pin != null && pin.isOf(engine) ? pin : null;
    // The old pin's revisions may already be compacted, so only that pin can guarantee that they
    // are still readable.
    PinRegistry.Pin next =
        current != null && current.revision() <= targetRevision
            ? tryPinAbove(current, targetRevision, untilNs)
            : null;
    if (next == null) {
      next = pins.tryPin(engine, targetRevision, OWNER, untilNs);
    }
    if (next == null) {
      next = pins.tryPin(engine, from, OWNER, untilNs);
    }
    return next == null && current != null
        ? tryPinAbove(current, current.revision(), untilNs)
        : next;
  }

  /** Pins a revision that an open pin already protects. Returns null if that pin is broken. */
  static PinRegistry.@Nullable Pin tryPinAbove(PinRegistry.Pin open, long revision, long untilNs) {
    PinRegistry.Pin next = open.above(revision, untilNs);
    // Check after pinning, which guarantees that one of the two pins was intact at all times.
    if (open.broken()) {
      next.close();
      return null;
    }
    return next;
  }
}
