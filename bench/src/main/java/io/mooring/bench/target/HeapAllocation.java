package io.mooring.bench.target;

import java.util.regex.Pattern;

/** Reads how much heap a server has allocated from its {@code /metrics} page. */
public final class HeapAllocation {

  /**
   * A JVM's counter advances only at a garbage collection, so the current contents of the eden
   * space are added to it. The other pools only receive objects that eden has already counted.
   */
  private static final Pattern SAMPLES =
      Pattern.compile(
          "(?m)^(?:go_memstats_alloc_bytes_total"
              + "|jvm_memory_pool_(?:allocated_bytes_total|used_bytes)"
              + "\\{pool=\"[^\"]*Eden Space\"})"
              + " (\\S+)$");

  private HeapAllocation() {}

  /** Returns a cumulative count of bytes, for etcd or Mooring; NaN if the page has none. */
  public static double bytes(String metricsPage) {
    return SAMPLES
        .matcher(metricsPage)
        .results()
        .mapToDouble(sample -> Double.parseDouble(sample.group(1)))
        .reduce(Double::sum)
        .orElse(Double.NaN);
  }
}
