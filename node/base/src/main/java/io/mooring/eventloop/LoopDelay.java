package io.mooring.eventloop;

import io.mooring.base.Histogram;

/** Measures how late a loop runs its timers, once per second, until the loop stops. */
public final class LoopDelay {

  private static final long PERIOD_NS = 1_000_000_000;

  private final String name;
  private final Loop loop;
  private final Histogram delayNs = Histogram.doubling(1_000_000, 14);

  private LoopDelay(String name, Loop loop) {
    this.name = name;
    this.loop = loop;
  }

  /** Starts measuring a loop. Thread-safe. */
  public static LoopDelay start(String name, Loop loop) {
    LoopDelay delay = new LoopDelay(name, loop);
    delay.scheduleNext();
    return delay;
  }

  private void scheduleNext() {
    long dueNs = (Math.floorDiv(loop.nowNs(), PERIOD_NS) + 1) * PERIOD_NS;
    loop.alignedTimer(
        PERIOD_NS,
        () -> {
          delayNs.record(Math.max(0, loop.nowNs() - dueNs));
          scheduleNext();
        });
  }

  public String name() {
    return name;
  }

  /** Returns the measured delays. Thread-safe. */
  public Histogram delayNs() {
    return delayNs;
  }
}
