package io.mooring.metrics;

import static io.mooring.metrics.CatalogueMetrics.NAMESPACE_LABEL;
import static io.mooring.metrics.CatalogueMetrics.SEVERAL_NAMESPACES;

import io.mooring.catalogue.Namespace;
import io.mooring.quota.QuotaAccount;
import io.mooring.quota.QuotaAccount.Resource;
import io.mooring.quota.QuotaScope;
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
        new String[] {"quota", NAMESPACE_LABEL},
        series -> {
          for (QuotaAccount account : quotas.table().reported()) {
            series.add(account.rejections(), account.scope().toString(), namespaceOf(account));
          }
        });
  }

  private static String namespaceOf(QuotaAccount account) {
    QuotaScope namespace = account.scope().namespace();
    return namespace != null && Namespace.isValidName(namespace.name())
        ? namespace.name()
        : SEVERAL_NAMESPACES;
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
        new String[] {"quota", NAMESPACE_LABEL, "resource"},
        series -> {
          for (QuotaAccount account : quotas.table().reported()) {
            for (Resource resource : Resource.values()) {
              if (account.limit(resource) > 0) {
                series.add(
                    value.applyAsLong(account, resource),
                    account.scope().toString(),
                    namespaceOf(account),
                    resource.name().toLowerCase(Locale.ROOT));
              }
            }
          }
        });
  }
}
