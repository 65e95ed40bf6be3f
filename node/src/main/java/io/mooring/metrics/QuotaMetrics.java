package io.mooring.metrics;

import io.mooring.quota.QuotaAccount;
import io.mooring.quota.QuotaAccount.Resource;
import io.mooring.quota.Quotas;
import java.util.Locale;
import java.util.function.ToLongBiFunction;

/** The metrics of each namespace or prefix quota. Only limits that are set have a series. */
public final class QuotaMetrics {

  private QuotaMetrics() {}

  public static void register(MetricsRegistrar metrics, Quotas quotas) {
    perLimit(
        metrics,
        quotas,
        "mooring_quota_usage",
        "Usage of a namespace or prefix quota: bytes, keys, writes per second,"
            + " or share of the store.",
        QuotaAccount::used);
    perLimit(
        metrics,
        quotas,
        "mooring_quota_limit",
        "Limit on mooring_quota_usage.",
        QuotaAccount::limit);
    metrics.counters(
        "mooring_quota_rejections_total",
        "Total number of writes rejected by a namespace or prefix quota.",
        new String[] {"quota"},
        series -> {
          for (QuotaAccount account : quotas.table().reported()) {
            series.add(account.rejections(), account.scope().toString());
          }
        });
  }

  private static void perLimit(
      MetricsRegistrar metrics,
      Quotas quotas,
      String name,
      String help,
      ToLongBiFunction<QuotaAccount, Resource> value) {
    metrics.gauges(
        name,
        help,
        new String[] {"quota", "resource"},
        series -> {
          for (QuotaAccount account : quotas.table().reported()) {
            for (Resource resource : Resource.values()) {
              if (account.limit(resource) > 0) {
                series.add(
                    value.applyAsLong(account, resource),
                    account.scope().toString(),
                    resource.name().toLowerCase(Locale.ROOT));
              }
            }
          }
        });
  }
}
