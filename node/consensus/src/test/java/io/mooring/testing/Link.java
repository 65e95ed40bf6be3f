package io.mooring.testing;

import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;

/**
 * Controls the traffic in one direction between two members: open, cut, dropping or delayed.
 * Proxies ask the link before they forward bytes. The test that injects faults changes its state.
 */
public final class Link {

  private static final long SETTLE_MS = 200;
  private static final IntToLongFunction NO_DELAY = bytes -> 0;

  private boolean cut;
  private boolean dropping;
  private IntToLongFunction delayMs = NO_DELAY;
  private long passedBytes;
  private int passing;

  /** Blocks all traffic from now on. Waits briefly for bytes that are being forwarded. */
  public synchronized void cut() {
    cut = true;
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SETTLE_MS);
    try {
      long leftNs = deadlineNs - System.nanoTime();
      while (passing > 0 && leftNs > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, leftNs);
        leftNs = deadlineNs - System.nanoTime();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Discards all bytes from now on, and the end of a connection too, as if the sender's machine had
   * vanished. A connection that has lost bytes is of no use afterwards.
   */
  public synchronized void drop() {
    dropping = true;
  }

  synchronized boolean isDropping() {
    return dropping;
  }

  /** Reopens the link without a delay and lets blocked bytes continue. */
  public synchronized void heal() {
    cut = false;
    dropping = false;
    delayMs = NO_DELAY;
    notifyAll();
  }

  /** Delays all bytes by the given time; later bytes wait behind earlier ones. */
  public synchronized void delay(long millis) {
    delay(bytes -> millis);
  }

  /** Delays each part by milliseconds that depend on its size in bytes, or on chance. */
  public synchronized void delay(IntToLongFunction millis) {
    delayMs = millis;
  }

  /** Returns whether the link is cut. */
  public synchronized boolean isCut() {
    return cut;
  }

  /**
   * Returns the number of bytes forwarded since the start. Tests use it to prove that a cut was
   * effective.
   */
  public synchronized long passedBytes() {
    return passedBytes;
  }

  /**
   * Waits until bytes may pass.
   *
   * @param readNs the time at which the proxy read the bytes
   */
  synchronized void enter(long readNs, int byteCount) throws InterruptedException {
    long delayNs = TimeUnit.MILLISECONDS.toNanos(delayMs.applyAsLong(byteCount));
    while (true) {
      long waitNs = delayMs.equals(NO_DELAY) ? 0 : readNs + delayNs - System.nanoTime();
      if (cut) {
        wait();
      } else if (waitNs > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, waitNs);
      } else {
        passing++;
        return;
      }
    }
  }

  /** Records that bytes have passed. */
  synchronized void leave(int byteCount) {
    passing--;
    passedBytes += byteCount;
    notifyAll();
  }
}
