package io.mooring.metrics;

import io.mooring.raft.RegionView;
import java.util.function.Supplier;

/** The state of each region. A process without a leader reports none. */
public final class RegionMetrics {

  /** Many Prometheus setups already have a target label named {@code region}. */
  private static final String[] REGION = {"registry_region"};

  private RegionMetrics() {}

  public static void register(MetricsRegistrar metrics, Supplier<RegionView> regions) {
    metrics.gauges(
        "mooring_region_up",
        "1 for each region that is connected to the leader, and 0 for up to an hour after one is"
            + " lost.",
        REGION,
        series -> {
          RegionView view = regions.get();
          if (view.isCurrent()) {
            view.regions().forEach(region -> series.add(region.isLost() ? 0 : 1, region.name()));
          }
        });
  }
}
