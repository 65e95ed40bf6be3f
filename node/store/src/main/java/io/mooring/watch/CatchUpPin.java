package io.mooring.watch;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the history that unsynced watchers still need, although it is compacted. The pin follows
 * the lowest position among them. It holds the revision before that position, which has the
 * previous values of the next events.
 *
 * <p>A position that does not move holds the engine back for at most {@link #HOLD_NS}. Then the pin
 * is released, and a watcher at that position is canceled as compacted. Watchers whose own stream
 * is full have no influence on the pin. When a snapshot has replaced the engine, the pin moves to
 * the new engine, as far as that still has the revisions.
 *
 * <p>Confined to the hub's loop. The pin may move or close at any time, so each read on another
 * thread gets a pin of its own.
 */
final class CatchUpPin {

  /** Position when no watcher is catching up. */
  static final long NO_POSITION = Long.MAX_VALUE;

  /** Time for which an unchanged position keeps compacted revisions. */
  static final long HOLD_NS = 30_000_000_000L;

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
   * @param lowest lowest revision whose events a watcher still needs, or {@link #NO_POSITION}
   */
  void follow(MvccEngine engine, long lowest, long nowNs) {
    PinRegistry.Pin held = pin;
    if (lowest == position && (held == null || held.isOf(engine))) {
      if (held != null && nowNs - deadlineNs >= 0) {
        held.close();
        pin = null;
      }
      return;
    }
    position = lowest;
    deadlineNs = nowNs + HOLD_NS;
    pin = lowest == NO_POSITION ? null : newPin(engine, lowest, nowNs);
    if (held != null) {
      held.close();
    }
  }

  /**
   * Pins the history from a position on, or as much of it as is still readable.
   *
   * @return a pin that the caller closes; null if only the engine's compact revision counts
   */
  PinRegistry.@Nullable Pin newPin(MvccEngine engine, long from, long nowNs) {
    long untilNs = nowNs + HOLD_NS;
    long wanted = Horizon.stateBefore(from);
    PinRegistry.Pin held = pin != null && pin.isOf(engine) ? pin : null;
    // What the old pin keeps may be compacted already, so only that pin can vouch for it.
    PinRegistry.Pin next =
        held != null && held.revision() <= wanted ? above(held, wanted, untilNs) : null;
    if (next == null) {
      next = pins.tryPin(engine, wanted, OWNER, untilNs);
    }
    if (next == null) {
      next = pins.tryPin(engine, from, OWNER, untilNs);
    }
    return next == null && held != null ? above(held, held.revision(), untilNs) : next;
  }

  /** Pins a revision that an open pin keeps; returns null if that pin is broken. */
  static PinRegistry.@Nullable Pin above(PinRegistry.Pin open, long revision, long untilNs) {
    PinRegistry.Pin next = open.above(revision, untilNs);
    // Checked afterwards, so that one of the two pins was intact at every moment.
    if (open.broken()) {
      next.close();
      return null;
    }
    return next;
  }
}
