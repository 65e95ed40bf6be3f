package io.mooring.audit;

import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Rate-limits audit lines for failed logins. Otherwise an unauthenticated client could fill the
 * queue or the disk to hide a change. The first failure opens a one-minute window, at the end of
 * which a line reports how many failures were omitted. May be called from any event loop.
 */
public final class FailedLoginLimiter {

  static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

  private final AuditFile file;
  private final AtomicLong failuresInWindow = new AtomicLong();

  FailedLoginLimiter(AuditFile file) {
    this.file = file;
  }

  /** Counts a failure and returns whether to record it. {@code loop} is the current event loop. */
  boolean admit(Loop loop) {
    long count = failuresInWindow.incrementAndGet();
    if (count == 1) {
      loop.timer(WINDOW_NS, this::closeWindow);
    }
    return count <= Limits.AUDIT_FAILED_LOGINS;
  }

  private void closeWindow() {
    long omitted = failuresInWindow.getAndSet(0) - Limits.AUDIT_FAILED_LOGINS;
    if (omitted > 0) {
      file.add(file.newLine().put("action", "login").put("omitted", omitted));
    }
  }
}
