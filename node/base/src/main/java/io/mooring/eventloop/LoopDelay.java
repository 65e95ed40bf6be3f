package io.mooring.eventloop;

import io.mooring.base.Histogram;

/** Measures once a second by how much a loop delays its timers. It ends with its loop. */
public final class LoopDelay {

  private static final long PERIOD_NS = 1_000_000_000;

  private final String name;
  private final Loop loop;
  private final Histogram delayNs = Histogram.doubling(1_000_000, 14);

  private LoopDelay(String name, Loop loop) {
    this.name = name;
    this.loop = loop;
  }

  /** Starts to measure a loop. Any thread. */
  public static LoopDelay of(String name, Loop loop) {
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

  /** Returns the name of the loop. */
  public String name() {
    return name;
  }

  /** Returns the measured delays. Any thread. */
  public Histogram delayNs() {
    return delayNs;
  }
}
