package io.mooring.client.internal;

import java.util.concurrent.TimeUnit;

/**
 * Limits how many of a client's calls are retried promptly after an overloaded member has rejected
 * them. Backoff slows down each call, but a client with thousands of rejected calls would still
 * multiply its load. A call that finds the budget empty is not failed; it skips to the longest
 * backoff. Confined to the event loop.
 */
final class RetryBudget {

  static final int MAX_RETRIES = 100;
  private static final int SUCCESSES_PER_RETRY = 10;

  /** Refills the budget even if no call succeeds. */
  private static final long REFILL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

  private double retries = MAX_RETRIES;
  private long refilledNs;

  RetryBudget(long nowNs) {
    refilledNs = nowNs;
  }

  void onSuccess() {
    add(1.0 / SUCCESSES_PER_RETRY);
  }

  /** Takes one retry from the budget, and returns false if there is none. */
  boolean tryAcquire(long nowNs) {
    add((double) (nowNs - refilledNs) / REFILL_INTERVAL_NS);
    refilledNs = nowNs;
    if (retries < 1) {
      return false;
    }
    retries--;
    return true;
  }

  private void add(double earned) {
    retries = Math.min(MAX_RETRIES, retries + earned);
  }
}
