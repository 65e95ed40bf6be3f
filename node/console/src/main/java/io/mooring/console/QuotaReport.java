package io.mooring.console;

import io.mooring.quota.QuotaAccount;
import io.mooring.quota.QuotaAccount.Resource;
import io.mooring.quota.QuotaTable;
import io.mooring.quota.Quotas;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * Lists quotas and their usage, fullest first. A user sees a quota if they can write any of its
 * keys or read all of them. Discovering a service in another namespace is not enough.
 */
final class QuotaReport {

  private QuotaReport() {}

  /** Builds the report. Runs on a reader thread. */
  static JsonObject of(Quotas quotas, ReadableKeys keys) {
    QuotaTable table = quotas.table();
    List<JsonObject> rows =
        table.reported().stream()
            .filter(account -> isVisible(account, keys))
            .map(QuotaReport::row)
            .sorted(Comparator.comparingDouble(row -> -row.getDouble("fraction")))
            .toList();
    JsonArray invalid = new JsonArray();
    if (keys.isRoot()) {
      table.invalid().forEach((key, why) -> invalid.add(JsonObject.of("key", key, "reason", why)));
    }
    return JsonObject.of("quotas", new JsonArray(rows), "invalid", invalid);
  }

  private static boolean isVisible(QuotaAccount account, ReadableKeys keys) {
    return account.scope().ranges().stream().anyMatch(keys::mayWriteAny)
        || account.scope().ranges().stream().allMatch(keys::covers);
  }

  private static JsonObject row(QuotaAccount account) {
    JsonObject row = JsonObject.of("quota", account.scope().toString());
    for (Resource resource : Resource.values()) {
      row.put(
          resource.name().toLowerCase(Locale.ROOT),
          JsonObject.of("used", account.used(resource), "limit", account.limit(resource)));
    }
    double fraction =
        Arrays.stream(Resource.values()).mapToDouble(account::fraction).max().orElseThrow();
    return row.put("fraction", fraction).put("measured", account.isMeasured());
  }
}
