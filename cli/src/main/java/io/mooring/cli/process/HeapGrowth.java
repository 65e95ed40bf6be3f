package io.mooring.cli.process;

import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.eventloop.ThreadLoop;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Keeps the heap of a member with little live data small. The parallel collector of Java 25 does
 * not collect its old generation while it can still enlarge it. Rows that wait for the store get
 * there, so writes alone would fill a quarter of the machine with garbage.
 *
 * <p>A collection stops the member, for a time that follows the live data. So collections are rare,
 * and a heap with much live data is left to the JVM.
 */
final class HeapGrowth {
  /** Live data up to which a collection is much shorter than an election timeout. */
  private static final long MAX_LIVE_BYTES = 96 << 20;

  /** A larger old generation is never collected here: all of it might be live. */
  private static final long MAX_USED_BYTES = 384 << 20;

  /** Growth of the old generation that is worth a collection. */
  private static final long GROWTH_BYTES = 64 << 20;

  /** These collections take at most 1/200 of the time. */
  private static final int TIME_PART = 200;

  /** A large delete keeps a row for each key alive, until the store has merged them all. */
  private static final long AFTER_DELETE_NS = TimeUnit.MINUTES.toNanos(1);

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private static final int FIRST_JAVA_RELEASE = 25;

  private final LongSupplier usedBytes;
  private final BooleanSupplier deleting;
  private final Runnable collect;
  private final LongSupplier clockNs;
  private long liveBytes;
  private long notBeforeNs;

  /**
   * Creates the limit for one heap.
   *
   * @param usedBytes of the old generation, garbage included
   * @param deleting whether a large delete is running
   * @param collect runs a full collection
   */
  HeapGrowth(
      LongSupplier usedBytes, BooleanSupplier deleting, Runnable collect, LongSupplier clockNs) {
    this.deleting = deleting;
    this.usedBytes = usedBytes;
    this.collect = collect;
    this.clockNs = clockNs;
    this.notBeforeNs = clockNs.getAsLong();
  }

  /** Watches the heap of this process until its end, if its collector needs that. */
  static void limit(BooleanSupplier deleting, FatalHandler fatal) {
    if (Runtime.version().feature() >= FIRST_JAVA_RELEASE) {
      // The thread also looks for the pool: loading the management classes would delay a start.
      Loop loop = new ThreadLoop("heap-growth", fatal);
      loop.execute(() -> watch(loop, deleting));
    }
  }

  private static void watch(Loop loop, BooleanSupplier deleting) {
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if (pool.getName().equals("PS Old Gen")) {
        HeapGrowth growth =
            new HeapGrowth(() -> pool.getUsage().getUsed(), deleting, System::gc, loop::nowNs);
        new Periodic(loop, CHECK_INTERVAL_NS, growth::check).start();
      }
    }
  }

  /** Collects the heap if that is due. */
  void check() {
    long used = usedBytes.getAsLong();
    liveBytes = Math.min(liveBytes, used); // the JVM may have collected by itself
    long beganNs = clockNs.getAsLong();
    if (deleting.getAsBoolean() && notBeforeNs - beganNs < AFTER_DELETE_NS) {
      notBeforeNs = beganNs + AFTER_DELETE_NS;
    }
    boolean large = liveBytes > MAX_LIVE_BYTES || used > MAX_USED_BYTES;
    if (large || used - liveBytes < GROWTH_BYTES || beganNs - notBeforeNs < 0) {
      return;
    }
    collect.run();
    liveBytes = usedBytes.getAsLong();
    notBeforeNs = beganNs + (clockNs.getAsLong() - beganNs) * TIME_PART;
  }
}
