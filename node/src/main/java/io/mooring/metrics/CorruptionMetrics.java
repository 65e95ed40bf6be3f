package io.mooring.metrics;

import io.mooring.damage.RepairService;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Metrics for corruption, repair and verification. */
public final class CorruptionMetrics {

  private static final String CORRUPT = "mooring_member_damaged";

  private CorruptionMetrics() {}

  /**
   * Registers a running member's metrics.
   *
   * @param lastCorruptionUnixMs when the last repaired corruption was detected, or 0 if there was
   *     none
   */
  public static void register(
      MetricsRegistrar metrics,
      LongSupplier verifiedUnixMs,
      Supplier<Map<Long, RepairService.State>> corruptMembers,
      long lastCorruptionUnixMs) {
    metrics.gauge(
        "mooring_store_verified_timestamp_seconds",
        "Unix time of the last completed store verification, or 0 if there has been none since"
            + " startup.",
        () -> TimeUnit.MILLISECONDS.toSeconds(verifiedUnixMs.getAsLong()));
    metrics.gauge(
        "mooring_repaired_damage_timestamp_seconds",
        "Unix time of the last corruption that this member repaired, or 0 if there has been none.",
        () -> TimeUnit.MILLISECONDS.toSeconds(lastCorruptionUnixMs));
    metrics.gauges(
        CORRUPT,
        "1 for each member that has reported corruption and has not yet recovered.",
        new String[] {"member", "state"},
        series ->
            corruptMembers
                .get()
                .forEach((id, state) ->
                    series.add(1, Long.toHexString(id), state.name().toLowerCase(Locale.ROOT))));
  }

  /** Returns the entire metrics page for a member that is repairing itself. */
  public static String pageDuringRepair(long memberId) {
    return "# TYPE %s gauge\n%s{member=\"%s\",state=\"repairing\"} 1"
        .formatted(CORRUPT, CORRUPT, Long.toHexString(memberId));
  }
}
