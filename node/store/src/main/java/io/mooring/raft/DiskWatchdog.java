package io.mooring.raft;

import io.mooring.base.LogThrottle;
import io.mooring.raft.core.Raft;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Warns of slow writes to the log, even while they hang. The log thread could warn only after a
 * write has ended, and a write to a broken disk may never end. Time is counted in ticks of the raft
 * loop, so that a pause of the whole process does not look like a slow disk. On the raft loop.
 */
final class DiskWatchdog {

  /** As etcd's warning "slow fdatasync". */
  private static final long SLOW_NS = TimeUnit.SECONDS.toNanos(1);

  /** Least time between two warnings of the same kind. */
  private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

  private final long tickNs;
  private final Consumer<String> warn;
  private final LogThrottle unfinishedWarnings = new LogThrottle(WARNING_INTERVAL_NS);
  private final LogThrottle slowWarnings = new LogThrottle(WARNING_INTERVAL_NS);

  /** Age of the write in flight; 0 for none. */
  private int ticks;

  private long transferee;

  /** Whether there was a warning about the write in flight. */
  private boolean warned;

  /** The sum of all ticks, which is the clock of the warnings. */
  private long nowNs;

  /** Slow writes since the last warning of one. */
  private int slowWrites;

  DiskWatchdog(long tickNs) {
    this(tickNs, LoggerFactory.getLogger(DiskWatchdog.class)::warn);
  }

  /** For tests: passes the warnings on. */
  DiskWatchdog(long tickNs, Consumer<String> warn) {
    this.tickNs = tickNs;
    this.warn = warn;
  }

  /** Checks the write in flight, once a tick. */
  void tick(Raft core) {
    tick(core.unfinishedWriteTicks(), core.transferee());
  }

  /**
   * Checks the write in flight.
   *
   * @param nowTicks its age; 0 when there is none
   * @param nowTransferee the member that leadership is being transferred to; 0 for none
   */
  void tick(int nowTicks, long nowTransferee) {
    nowNs += tickNs;
    if (nowTicks < ticks) {
      finished(ticks * tickNs);
    }
    ticks = nowTicks;
    long unfinishedNs = ticks * tickNs;
    if (unfinishedNs >= SLOW_NS) {
      if (nowTransferee != 0 && nowTransferee != transferee) {
        warned = true;
        warn.accept(
            String.format(
                Locale.ROOT,
                "disk stalled: a Raft log write has been pending for %d ms; transferring leadership"
                    + " to member %x",
                TimeUnit.NANOSECONDS.toMillis(unfinishedNs),
                nowTransferee));
      } else if (unfinishedWarnings.tryAcquire(nowNs)) {
        warned = true;
        warn.accept(
            "disk stalled: a Raft log write has been pending for %s ms"
                .formatted(TimeUnit.NANOSECONDS.toMillis(unfinishedNs)));
      }
    }
    transferee = nowTransferee;
  }

  private void finished(long tookNs) {
    if (tookNs < SLOW_NS) {
      return;
    }
    slowWrites++;
    if (warned) {
      slowWarnings.reset();
    }
    if (slowWarnings.tryAcquire(nowNs)) {
      warn.accept(
          ("slow disk: a Raft log write took %s ms; %s took longer than %s ms since the last"
                  + " warning")
              .formatted(
                  TimeUnit.NANOSECONDS.toMillis(tookNs),
                  slowWrites,
                  TimeUnit.NANOSECONDS.toMillis(SLOW_NS)));
      slowWrites = 0;
    }
    warned = false;
  }
}
