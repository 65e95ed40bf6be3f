package io.mooring.raft;

import io.mooring.base.LogThrottle;
import io.mooring.raft.core.Raft;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Warns about slow log writes, including those that are still pending. The log thread could warn
 * only after a write has finished, and a write to a broken disk may never finish. Time is counted
 * in Raft ticks, so that a pause of the whole process does not look like a slow disk. Confined to
 * the Raft event loop.
 */
final class DiskWatchdog {

  /** The same threshold as etcd's "slow fdatasync" warning. */
  private static final long SLOW_THRESHOLD_NS = TimeUnit.SECONDS.toNanos(1);

  /** Minimum interval between warnings of the same kind. */
  private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

  private final long tickNs;
  private final Consumer<String> warn;
  private final LogThrottle unfinishedWarnings = new LogThrottle(WARNING_INTERVAL_NS);
  private final LogThrottle slowWarnings = new LogThrottle(WARNING_INTERVAL_NS);

  /** Age of the in-flight write, or 0 if there is none. */
  private int ticks;

  private long transferee;

  /** Whether a warning has been logged for the in-flight write. */
  private boolean warned;

  /** The total duration of all ticks, which serves as the clock for throttling warnings. */
  private long nowNs;

  /** Number of slow writes since the last slow-write warning. */
  private int slowWrites;

  DiskWatchdog(long tickNs) {
    this(tickNs, LoggerFactory.getLogger(DiskWatchdog.class)::warn);
  }

  /** For tests: sends the warnings to {@code warn} instead of the server log. */
  DiskWatchdog(long tickNs, Consumer<String> warn) {
    this.tickNs = tickNs;
    this.warn = warn;
  }

  /** Checks the in-flight write. Called once per tick. */
  void tick(Raft core) {
    tick(core.unfinishedWriteTicks(), core.transferee());
  }

  /**
   * Checks the in-flight write.
   *
   * @param writeAgeTicks the write's age, or 0 if there is none
   * @param currentTransferee the target of the current leadership transfer, or 0 for none
   */
  void tick(int writeAgeTicks, long currentTransferee) {
    nowNs += tickNs;
    if (writeAgeTicks < ticks) {
      onWriteFinished(ticks * tickNs);
    }
    ticks = writeAgeTicks;
    long unfinishedNs = ticks * tickNs;
    if (unfinishedNs >= SLOW_THRESHOLD_NS) {
      if (currentTransferee != 0 && currentTransferee != transferee) {
        warned = true;
        warn.accept(
            String.format(
                Locale.ROOT,
                "disk stalled: a Raft log write has been pending for %d ms; transferring leadership"
                    + " to member %x",
                TimeUnit.NANOSECONDS.toMillis(unfinishedNs),
                currentTransferee));
      } else if (unfinishedWarnings.tryAcquire(nowNs)) {
        warned = true;
        warn.accept(
            "disk stalled: a Raft log write has been pending for %s ms"
                .formatted(TimeUnit.NANOSECONDS.toMillis(unfinishedNs)));
      }
    }
    transferee = currentTransferee;
  }

  private void onWriteFinished(long tookNs) {
    if (tookNs < SLOW_THRESHOLD_NS) {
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
                  TimeUnit.NANOSECONDS.toMillis(SLOW_THRESHOLD_NS)));
      slowWrites = 0;
    }
    warned = false;
  }
}
