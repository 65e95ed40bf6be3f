package io.mooring.verify;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry.Pin;

/**
 * The pin of a reader that walks the history from old to new. What the reader has passed can be
 * freed, so one that is faster than the writes never takes their space, however long it runs.
 *
 * <p>One thread at a time changes it; any may read it.
 */
public final class MovingPin implements AutoCloseable {

  private volatile Pin pin;

  public MovingPin(Pin first) {
    pin = first;
  }

  /** Releases the history below a revision, and sets a new deadline. A broken pin stays broken. */
  public void advance(long revision, long deadlineNs) {
    Pin old = pin;
    if (revision <= old.revision()) {
      old.extend(deadlineNs);
      return;
    }
    Pin next = old.above(revision, deadlineNs);
    if (old.broken()) {
      next.close(); // its revision may be gone already
    } else {
      pin = next;
      old.close();
    }
  }

  public long revision() {
    return pin.revision();
  }

  public boolean broken() {
    return pin.broken();
  }

  public MvccEngine engine() {
    return pin.engine();
  }

  @Override
  public void close() {
    pin.close();
  }
}
