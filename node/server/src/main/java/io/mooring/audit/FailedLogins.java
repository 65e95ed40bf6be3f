package io.mooring.audit;

import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the lines for failed logins, with which a client without a password could otherwise fill
 * the queue or the disk to hide a change. The first failure opens a window of one minute, and a
 * line at its end says how many were left out. Any loop.
 */
public final class FailedLogins {

  static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

  private final AuditFile file;
  private final AtomicLong inWindow = new AtomicLong();

  FailedLogins(AuditFile file) {
    this.file = file;
  }

  /** Counts a failure on the present loop, and returns whether it gets a line. */
  boolean admit(Loop loop) {
    long count = inWindow.incrementAndGet();
    if (count == 1) {
      loop.timer(WINDOW_NS, this::closeWindow);
    }
    return count <= Limits.AUDIT_FAILED_LOGINS;
  }

  private void closeWindow() {
    long omitted = inWindow.getAndSet(0) - Limits.AUDIT_FAILED_LOGINS;
    if (omitted > 0) {
      file.add(file.newLine().put("action", "login").put("omitted", omitted));
    }
  }
}
