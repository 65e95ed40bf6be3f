package io.mooring.cli.registry;

import io.mooring.api.registry.Regions;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.cli.command.TextTable;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * An instance in the output of {@code mooring services}.
 *
 * @param reason why a critical check failed, or empty if no check gives a reason
 */
record InstanceRow(
    String service,
    String id,
    String status,
    String reason,
    List<String> endpoints,
    String version,
    int weight,
    Map<String, ?> metadata,
    String framework) {

  static InstanceRow of(String service, Instance instance) {
    return new InstanceRow(
        service,
        instance.id(),
        instance.status().name(),
        firstReason(
            instance.checks().stream()
                .filter(check -> check.state() == HealthCheck.State.CRITICAL)
                .map(check -> check.reason())),
        instance.urls(),
        instance.version(),
        instance.weight(),
        instance.metadata(),
        instance.layout().text());
  }

  /** Converts an instance from a catalog API response. */
  static InstanceRow fromApi(JsonObject instance) {
    return new InstanceRow(
        instance.getString("service"),
        instance.getString("id"),
        instance.getString("status"),
        firstReason(
            instance.getJsonArray("checks").stream()
                .map(JsonObject.class::cast)
                .filter(check -> "critical".equals(check.getString("status")))
                .map(check -> check.getString("reason"))),
        instance.getJsonArray("endpoints").stream().map(String::valueOf).toList(),
        instance.getString("version"),
        instance.getInteger("weight"),
        instance.getJsonObject("metadata").getMap(),
        instance.getString("framework"));
  }

  private static String firstReason(Stream<String> reasons) {
    return reasons.filter(reason -> !reason.isEmpty()).findFirst().orElse("");
  }

  static TextTable table(List<InstanceRow> rows, boolean withRegion) {
    List<String> titles =
        new ArrayList<>(
            List.of("SERVICE", "ID", "STATUS", "ENDPOINTS", "VERSION", "ZONE", "WEIGHT"));
    if (withRegion) {
      titles.add("REGION");
    }
    TextTable table = new TextTable(titles.toArray(String[]::new));
    rows.forEach(row -> table.add(row.cells().subList(0, titles.size())));
    return table;
  }

  String region() {
    return metadata.get(Regions.METADATA_KEY) instanceof String region ? region : "";
  }

  private List<String> cells() {
    return List.of(
        service,
        id,
        reason.isEmpty() ? status : status + " (" + reason + ")",
        String.join(",", endpoints),
        version,
        metadata.get("zone") instanceof String zone ? zone : "",
        Integer.toString(weight),
        region());
  }

  JsonObject json() {
    return new JsonObject()
        .put("name", service)
        .put("id", id)
        .put("status", status)
        .put("reason", reason)
        .put("endpoints", endpoints)
        .put("version", version)
        .put("weight", weight)
        .put("metadata", metadata)
        .put("framework", framework);
  }
}
