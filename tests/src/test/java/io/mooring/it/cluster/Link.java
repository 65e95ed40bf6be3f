package io.mooring.it.cluster;

import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;

/**
 * Controls the traffic in one direction between two members: open, cut or delayed. Proxies ask the
 * link before they forward bytes. The test that injects faults changes its state.
 */
final class Link {

  private static final long SETTLE_MS = 200;
  private static final IntToLongFunction NO_DELAY = bytes -> 0;

  private boolean cut;
  private IntToLongFunction delayMs = NO_DELAY;
  private long passedBytes;
  private int passing;

  /** Blocks all traffic from now on. Waits briefly for bytes that are being forwarded. */
  synchronized void cut() {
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

  /** Reopens the link without a delay and lets blocked bytes continue. */
  synchronized void heal() {
    cut = false;
    delayMs = NO_DELAY;
    notifyAll();
  }

  /** Delays all bytes by the given time; later bytes wait behind earlier ones. */
  synchronized void delay(long millis) {
    delay(bytes -> millis);
  }

  /** Delays each part by milliseconds that depend on its size in bytes, or on chance. */
  synchronized void delay(IntToLongFunction millis) {
    delayMs = millis;
  }

  /** Returns whether the link is cut. */
  synchronized boolean isCut() {
    return cut;
  }

  /**
   * Returns the number of bytes forwarded since the start. Tests use it to prove that a cut was
   * effective.
   */
  synchronized long passedBytes() {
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
