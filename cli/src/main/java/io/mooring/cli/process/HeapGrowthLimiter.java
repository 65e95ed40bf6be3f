package io.mooring.cli.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption.Origin;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.eventloop.ThreadLoop;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Keeps a member's heap size close to the size of its live data. Java 25's parallel collector does
 * not collect the old generation while it can still expand it. Written rows are promoted there, so
 * writes alone would fill a quarter of the machine's memory with garbage.
 *
 * <p>A full collection pauses the member for a time that grows with the live data. A {@link Budget}
 * therefore limits these collections, and a heap whose live data exceeds the budget is left to the
 * JVM.
 */
final class HeapGrowthLimiter {

  /** Limits on the cost of explicit collections. */
  enum Budget {
    /** Keeps each pause much shorter than an election timeout. */
    USUAL(96, 384, 200),
    /**
     * For the {@code memory} engine when -Xmx is not set. The stored values are large objects,
     * which are fast to collect.
     */
    STORE_ON_HEAP(768, 1_536, 15);

    private final long maxLiveBytes;

    /** A larger old generation is never collected explicitly, because all of it might be live. */
    private final long maxUsedBytes;

    /** Collections may use at most 1/timeDivisor of the elapsed time. */
    private final int timeDivisor;

    Budget(long maxLiveMib, long maxUsedMib, int timeDivisor) {
      this.maxLiveBytes = maxLiveMib << 20;
      this.maxUsedBytes = maxUsedMib << 20;
      this.timeDivisor = timeDivisor;
    }
  }

  /**
   * The minimum growth that justifies a collection. The growth must also be at least half of the
   * live data.
   */
  private static final long MIN_GROWTH_BYTES = 64 << 20;

  /**
   * A GC pause this long is close to the default election timeout. After one, the next collection
   * is delayed according to {@link Budget#USUAL}, so long pauses are rare with any budget.
   */
  private static final long LONG_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(750);

  /**
   * How long to defer collections after a large delete, which keeps one row per key reachable until
   * the store has merged them all.
   */
  private static final long DELAY_AFTER_DELETE_NS = TimeUnit.MINUTES.toNanos(1);

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final Budget budget;
  private final LongSupplier usedBytes;
  private final BooleanSupplier deleting;
  private final Runnable collect;
  private final LongSupplier clockNs;
  private long liveBytes;
  private long notBeforeNs;

  /**
   * Creates a limiter for one heap.
   *
   * @param liveBytes the old generation's usage after the last full collection, or 0 if none has
   *     run
   * @param usedBytes the old generation's usage, including garbage
   * @param deleting whether a large delete is running
   * @param collect runs a full collection
   */
  HeapGrowthLimiter(
      Budget budget,
      long liveBytes,
      LongSupplier usedBytes,
      BooleanSupplier deleting,
      Runnable collect,
      LongSupplier clockNs) {
    this.budget = budget;
    this.liveBytes = liveBytes;
    this.deleting = deleting;
    this.usedBytes = usedBytes;
    this.collect = collect;
    this.clockNs = clockNs;
    this.notBeforeNs = clockNs.getAsLong();
  }

  /** Runs a full collection now, unless the heap is too large for a short pause. */
  static void collectIfSmall() {
    Runtime jvm = Runtime.getRuntime();
    if (jvm.totalMemory() - jvm.freeMemory() <= Budget.USUAL.maxUsedBytes) {
      System.gc();
    }
  }

  /** Monitors this process's heap until it exits, if the JVM's garbage collector needs limiting. */
  static void install(boolean storeOnHeap, BooleanSupplier deleting, FatalHandler fatal) {
    // Look up the memory pool on the new thread, because loading the management classes would delay
    // startup.
    Loop loop = new ThreadLoop("heap-growth", fatal);
    loop.execute(() -> monitor(loop, storeOnHeap, deleting));
  }

  private static void monitor(Loop loop, boolean storeOnHeap, BooleanSupplier deleting) {
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if (pool.getName().equals("PS Old Gen")) {
        Budget budget = Budget.USUAL;
        if (storeOnHeap
            && areAllUnset(
                "MaxHeapSize", "MaxRAMPercentage", "MinHeapFreeRatio", "MaxHeapFreeRatio")) {
          budget = Budget.STORE_ON_HEAP;
          // Any ratio other than 100 also keeps the young generation under half the old one's size.
          hotSpot().setVMOption("MaxHeapFreeRatio", "50");
        }
        HeapGrowthLimiter limiter =
            new HeapGrowthLimiter(
                budget,
                pool.getCollectionUsage().getUsed(),
                () -> pool.getUsage().getUsed(),
                deleting,
                System::gc,
                loop::nowNs);
        Periodic.of(loop, CHECK_INTERVAL_NS, limiter::check).start();
      }
    }
  }

  private static boolean areAllUnset(String... names) {
    return Stream.of(names)
        .map(name -> hotSpot().getVMOption(name).getOrigin())
        .allMatch(origin -> origin == Origin.DEFAULT || origin == Origin.ERGONOMIC);
  }

  private static HotSpotDiagnosticMXBean hotSpot() {
    return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  }

  /** Runs a full collection if one is due. */
  void check() {
    long used = usedBytes.getAsLong();
    liveBytes = Math.min(liveBytes, used); // the JVM may have run a collection of its own
    long startNs = clockNs.getAsLong();
    if (deleting.getAsBoolean() && notBeforeNs - startNs < DELAY_AFTER_DELETE_NS) {
      notBeforeNs = startNs + DELAY_AFTER_DELETE_NS;
    }
    boolean exceedsBudget = liveBytes > budget.maxLiveBytes || used > budget.maxUsedBytes;
    boolean grown = used - liveBytes >= Math.max(MIN_GROWTH_BYTES, liveBytes / 2);
    if (exceedsBudget || !grown || startNs - notBeforeNs < 0) {
      return;
    }
    collect.run();
    liveBytes = usedBytes.getAsLong();
    long pauseNs = clockNs.getAsLong() - startNs;
    notBeforeNs = startNs + pauseNs * (pauseNs < LONG_PAUSE_NS ? budget : Budget.USUAL).timeDivisor;
  }
}
