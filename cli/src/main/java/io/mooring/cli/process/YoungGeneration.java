package io.mooring.cli.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;

/**
 * Limits the young generation of the parallel collector, for a member whose store is on the heap.
 * The collector enlarges that generation while collections take much time, so that more objects die
 * in it. The rows of a store never do: they are copied to the old generation at any size.
 *
 * <p>The launcher cannot set this limit, since it does not know the engine. Of the options that a
 * running JVM accepts, only the free ratios bound the young generation. When one of them differs
 * from its default, the bound is the old generation's present size divided by {@code NewRatio}.
 */
final class YoungGeneration {
  private static final String MIN_FREE_RATIO = "MinHeapFreeRatio";
  private static final String MAX_FREE_RATIO = "MaxHeapFreeRatio";

  /** Next to the default of 100, so that the old generation is sized as without the limit. */
  private static final String MAX_FREE_PERCENT = "99";

  private YoungGeneration() {}

  /** Keeps it within half of the old generation, unless the user has set a free ratio. */
  static void limit() {
    HotSpotDiagnosticMXBean jvm =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    if (isDefault(jvm.getVMOption(MIN_FREE_RATIO)) && isDefault(jvm.getVMOption(MAX_FREE_RATIO))) {
      jvm.setVMOption(MAX_FREE_RATIO, MAX_FREE_PERCENT);
    }
  }

  private static boolean isDefault(VMOption option) {
    return option.getOrigin() == VMOption.Origin.DEFAULT;
  }
}
