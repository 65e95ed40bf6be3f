package io.mooring.loadclient;

import io.netty.channel.EventLoop;
import java.util.Arrays;
import java.util.PrimitiveIterator;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongConsumer;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * The arrival times of an open-loop workload. Arrivals never depend on responses, and callers
 * measure latency from the scheduled arrival time, so a slow server cannot reduce its own load.
 * Confined to one event loop.
 */
public final class Pacer {

  /** Minimum delay between polls. At high rates, one timer then serves several arrivals. */
  private static final long MIN_POLL_NS = 50_000;

  private final double perSecond;
  private final long startNs;
  private final long durationNs;
  private final DoubleSupplier gaps;

  /**
   * The time of the next arrival, measured from the start in units of the mean gap between
   * arrivals.
   */
  private double position;

  private Pacer(double perSecond, long startNs, long durationNs, DoubleSupplier gaps) {
    this.perSecond = perSecond;
    this.startNs = startNs;
    this.durationNs = durationNs;
    this.gaps = gaps;
  }

  /** Returns evenly spaced arrivals, the first of them at the start. A rate of 0 has none. */
  public static Pacer even(double perSecond, long startNs, long durationNs) {
    return new Pacer(perSecond, startNs, durationNs, () -> 1);
  }

  /** Returns an endless Poisson process that starts now. */
  public static Pacer poisson(double perSecond, SplittableRandom random) {
    Pacer pacer = new Pacer(perSecond, System.nanoTime(), Long.MAX_VALUE, random::nextExponential);
    pacer.advance();
    return pacer;
  }

  /**
   * Returns the endless arrivals of {@code sources} independent timers with the same period and
   * random phases, starting now. The timers fire in the same order in every period.
   */
  public static Pacer periodic(int sources, double periodSeconds, SplittableRandom random) {
    double[] gaps = DoubleStream.generate(random::nextExponential).limit(sources).toArray();
    double meanGap = Arrays.stream(gaps).average().orElse(1);
    PrimitiveIterator.OfDouble cycle =
        IntStream.iterate(0, i -> (i + 1) % sources).mapToDouble(i -> gaps[i] / meanGap).iterator();
    return new Pacer(sources / periodSeconds, System.nanoTime(), Long.MAX_VALUE, cycle::nextDouble);
  }

  /** Returns how long the next arrival is overdue; 0 if it is not due. */
  public long lagNs(long nowNs) {
    return isDue(nowNs) ? nowNs - dueNs() : 0;
  }

  public boolean isDue(long nowNs) {
    return hasNext() && dueNs() - nowNs <= 0;
  }

  /** Consumes the next arrival and returns its scheduled time. */
  public long take() {
    long dueNs = dueNs();
    advance();
    return dueNs;
  }

  /**
   * Runs an action for each arrival, passing its scheduled time. The future completes after the
   * last arrival, or when stopped.
   */
  public CompletableFuture<Void> forEach(
      EventLoop loop, BooleanSupplier stopped, LongConsumer action) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Runnable arrival =
        () -> {
          if (isDue(System.nanoTime())) {
            action.accept(dueNs());
            advance();
          }
        };
    loop.execute(() -> repeat(loop, 0, stopped, arrival, done));
    return done;
  }

  /**
   * Runs a task now and whenever arrivals are due. The task should {@link #take} as many as it can
   * send.
   */
  public void poll(EventLoop loop, BooleanSupplier stopped, Runnable task) {
    repeat(loop, MIN_POLL_NS, stopped, task, new CompletableFuture<>());
  }

  private void repeat(
      EventLoop loop,
      long minSleepNs,
      BooleanSupplier stopped,
      Runnable task,
      CompletableFuture<Void> done) {
    if (!stopped.getAsBoolean()) {
      task.run();
      if (hasNext()) {
        long sleepNs = Math.max(minSleepNs, dueNs() - System.nanoTime());
        Runnable next = () -> repeat(loop, minSleepNs, stopped, task, done);
        var _ = loop.schedule(next, sleepNs, TimeUnit.NANOSECONDS);
        return;
      }
    }
    done.complete(null);
  }

  private boolean hasNext() {
    return perSecond > 0 && dueNs() - startNs < durationNs;
  }

  private long dueNs() {
    return startNs + (long) (position * 1e9 / perSecond);
  }

  private void advance() {
    position += gaps.getAsDouble();
  }
}
