package io.mooring.verify;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry.Pin;

/**
 * A pin for a reader that scans the history from oldest to newest. The history behind the reader
 * can be reclaimed, so a reader that outpaces the writes never deprives them of space, however long
 * it runs.
 *
 * <p>Only one thread at a time may modify it, but any thread may read it.
 */
public final class MovingPin implements AutoCloseable {

  private volatile Pin pin;

  public MovingPin(Pin first) {
    pin = first;
  }

  /**
   * Releases the history below {@code revision} and sets a new deadline. A broken pin stays broken.
   */
  public void advance(long revision, long deadlineNs) {
    Pin old = pin;
    if (revision <= old.revision()) {
      old.extend(deadlineNs);
      return;
    }
    Pin next = old.above(revision, deadlineNs);
    if (old.broken()) {
      next.close(); // its revision may already be gone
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
