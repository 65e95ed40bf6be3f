package io.mooring.metrics;

import io.mooring.damage.RepairService;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Metrics for corruption, repair and verification. */
public final class DamageMetrics {

  private static final String DAMAGED = "mooring_member_damaged";

  private DamageMetrics() {}

  /**
   * Registers a running member's metrics.
   *
   * @param lastDamageUnixMs when the last repaired corruption was detected, or 0 if there was none
   */
  public static void register(
      Registrar metrics,
      LongSupplier verifiedUnixMs,
      Supplier<Map<Long, RepairService.State>> damagedMembers,
      long lastDamageUnixMs) {
    metrics.gauge(
        "mooring_store_verified_timestamp_seconds",
        "Unix time of the last completed store verification, or 0 if there has been none since"
            + " startup.",
        () -> TimeUnit.MILLISECONDS.toSeconds(verifiedUnixMs.getAsLong()));
    metrics.gauge(
        "mooring_repaired_damage_timestamp_seconds",
        "Unix time of the last corruption that this member repaired, or 0 if there has been none.",
        () -> TimeUnit.MILLISECONDS.toSeconds(lastDamageUnixMs));
    metrics.gauges(
        DAMAGED,
        "1 for each member that has reported corruption and has not yet recovered.",
        new String[] {"member", "state"},
        series ->
            damagedMembers
                .get()
                .forEach(
                    (id, state) ->
                        series.show(
                            1, Long.toHexString(id), state.name().toLowerCase(Locale.ROOT))));
  }

  /** Returns the entire metrics page for a member that is repairing itself. */
  public static String pageDuringRepair(long memberId) {
    return "# TYPE %s gauge\n%s{member=\"%s\",state=\"repairing\"} 1"
        .formatted(DAMAGED, DAMAGED, Long.toHexString(memberId));
  }
}
