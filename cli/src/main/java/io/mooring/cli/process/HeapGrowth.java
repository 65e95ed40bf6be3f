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
 * Keeps the heap of a member close to its live data. The parallel collector of Java 25 does not
 * collect its old generation while it can still enlarge it. Written rows get there, so writes alone
 * would fill a quarter of the machine with garbage.
 *
 * <p>A collection stops the member, for a time that follows the live data. So a {@link Budget}
 * bounds the collections, and a heap with more live data is left to the JVM.
 */
final class HeapGrowth {

  /** What the collections may cost. */
  enum Budget {
    /** A collection is much shorter than an election timeout. */
    USUAL(96, 384, 200),
    /**
     * For the engine memory when no -Xmx is set. Its values are large, and so are quick to collect.
     */
    STORE_ON_HEAP(768, 1_536, 15);

    private final long maxLiveBytes;

    /** A larger old generation is never collected here: all of it might be live. */
    private final long maxUsedBytes;

    /** The collections take at most 1/timePart of the time. */
    private final int timePart;

    Budget(long maxLiveMib, long maxUsedMib, int timePart) {
      this.maxLiveBytes = maxLiveMib << 20;
      this.maxUsedBytes = maxUsedMib << 20;
      this.timePart = timePart;
    }
  }

  /** The least garbage that is worth a collection. It must also be half of the live data. */
  private static final long GROWTH_BYTES = 64 << 20;

  /** Near the default election timeout. Such pauses are rare with any budget. */
  private static final long LONG_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(750);

  /** A large delete keeps a row for each key alive, until the store has merged them all. */
  private static final long AFTER_DELETE_NS = TimeUnit.MINUTES.toNanos(1);

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private static final int FIRST_JAVA_RELEASE = 25;

  private final Budget budget;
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
      Budget budget,
      LongSupplier usedBytes,
      BooleanSupplier deleting,
      Runnable collect,
      LongSupplier clockNs) {
    this.budget = budget;
    this.deleting = deleting;
    this.usedBytes = usedBytes;
    this.collect = collect;
    this.clockNs = clockNs;
    this.notBeforeNs = clockNs.getAsLong();
  }

  /** Watches the heap of this process until its end, if its collector needs that. */
  static void limit(boolean storeOnHeap, BooleanSupplier deleting, FatalHandler fatal) {
    if (Runtime.version().feature() >= FIRST_JAVA_RELEASE) {
      // The thread also looks for the pool: loading the management classes would delay a start.
      Loop loop = new ThreadLoop("heap-growth", fatal);
      loop.execute(() -> watch(loop, storeOnHeap, deleting));
    }
  }

  private static void watch(Loop loop, boolean storeOnHeap, BooleanSupplier deleting) {
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if (pool.getName().equals("PS Old Gen")) {
        Budget budget = Budget.USUAL;
        if (storeOnHeap
            && isUnset("MaxHeapSize", "MaxRAMPercentage", "MinHeapFreeRatio", "MaxHeapFreeRatio")) {
          budget = Budget.STORE_ON_HEAP;
          // Any value but 100 also keeps the young generation below half of the old one.
          options().setVMOption("MaxHeapFreeRatio", "50");
        }
        HeapGrowth growth =
            new HeapGrowth(
                budget, () -> pool.getUsage().getUsed(), deleting, System::gc, loop::nowNs);
        Periodic.of(loop, CHECK_INTERVAL_NS, growth::check).start();
      }
    }
  }

  private static boolean isUnset(String... names) {
    return Stream.of(names)
        .map(name -> options().getVMOption(name).getOrigin())
        .allMatch(origin -> origin == Origin.DEFAULT || origin == Origin.ERGONOMIC);
  }

  private static HotSpotDiagnosticMXBean options() {
    return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  }

  /** Collects the heap if that is due. */
  void check() {
    long used = usedBytes.getAsLong();
    liveBytes = Math.min(liveBytes, used); // the JVM may have collected by itself
    long beganNs = clockNs.getAsLong();
    if (deleting.getAsBoolean() && notBeforeNs - beganNs < AFTER_DELETE_NS) {
      notBeforeNs = beganNs + AFTER_DELETE_NS;
    }
    boolean large = liveBytes > budget.maxLiveBytes || used > budget.maxUsedBytes;
    boolean grown = used - liveBytes >= Math.max(GROWTH_BYTES, liveBytes / 2);
    if (large || !grown || beganNs - notBeforeNs < 0) {
      return;
    }
    collect.run();
    liveBytes = usedBytes.getAsLong();
    long pauseNs = clockNs.getAsLong() - beganNs;
    notBeforeNs = beganNs + pauseNs * (pauseNs < LONG_PAUSE_NS ? budget : Budget.USUAL).timePart;
  }
}
