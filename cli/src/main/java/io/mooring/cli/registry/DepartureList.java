package io.mooring.cli.registry;

import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The instances that have recently left the catalog, newest first, and why. */
final class DepartureList {

  private static final Duration MAX_NOTE_AGE = Duration.ofHours(1);
  private static final int MAX_NOTES = 3;

  private final JsonObject response;
  private final List<JsonObject> rows;

  private DepartureList(JsonObject response) {
    this.response = response;
    this.rows =
        response.getJsonArray("changes").stream()
            .map(JsonObject.class::cast)
            .filter(change -> change.containsKey("cause"))
            .map(DepartureList::row)
            .toList();
  }

  /**
   * Queries the first endpoint that responds.
   *
   * @param service null for all services
   */
  static DepartureList read(
      RemoteCluster cluster, Namespace namespace, @Nullable String service, Duration timeout) {
    Map<String, String> filter = new HashMap<>(Map.of("departed", "true"));
    if (service != null) {
      filter.put("service", service);
    }
    return new DepartureList(
        CatalogueHttp.firstPage(cluster, "changes", namespace, filter, timeout));
  }

  /**
   * Returns the departures among a service's latest changes. Unlike {@link #read}, this does not
   * make the member wait for the other members.
   */
  static DepartureList readLatest(
      RemoteCluster cluster, Namespace namespace, String service, Duration timeout) {
    Map<String, String> filter = Map.of("service", service, "limit", "100");
    return new DepartureList(
        CatalogueHttp.firstPage(cluster, "changes", namespace, filter, timeout));
  }

  private static JsonObject row(JsonObject change) {
    JsonObject instance = change.getJsonObject("instance");
    return new JsonObject()
        .put("name", instance.getString("service"))
        .put("id", instance.getString("id"))
        .put("time", change.getString("time"))
        .put("revision", change.getLong("revision"))
        .put("cause", change.getString("cause"))
        .put("user", change.getString("user"))
        .put("clientAddress", change.getString("clientAddress"))
        .put("reason", change.getString("reason"))
        .put("endpoints", instance.getJsonArray("endpoints"))
        .put("framework", instance.getString("framework"));
  }

  boolean isEmpty() {
    return rows.isEmpty();
  }

  void print(Invocation invocation, boolean json) {
    if (rows.isEmpty()) {
      invocation.err().println("mooring: no departures are recorded");
    } else if (json) {
      rows.forEach(row -> invocation.out().println(SafeText.json(row)));
    } else {
      TextTable table = new TextTable("TIME", "SERVICE", "ID", "CAUSE", "CLIENT");
      for (JsonObject row : rows) {
        table.add(
            List.of(
                time(row).toString(),
                row.getString("name"),
                row.getString("id"),
                row.getString("reason"),
                Objects.requireNonNullElse(row.getString("clientAddress"), "")));
      }
      invocation.out().print(table);
    }
    if (response.getBoolean("truncated")) {
      invocation.err().println("mooring: only the newest " + rows.size() + " departures are shown");
    }
    JsonArray unresponsive = response.getJsonArray("unresponsive");
    for (Object member : unresponsive) {
      invocation
          .err()
          .println(
              "mooring: departures may be missing because member "
                  + SafeText.of(member.toString())
                  + " did not respond");
    }
  }

  /** Prints a few notes about instances that left in the last hour and have not returned. */
  void printNotes(Invocation invocation, List<InstanceRow> listed) {
    Set<String> seen = new HashSet<>();
    listed.forEach(instance -> seen.add(instance.id()));
    Instant since = Instant.now().minus(MAX_NOTE_AGE);
    int count = 0;
    for (JsonObject row : rows) {
      if (time(row).isAfter(since) && seen.add(row.getString("id")) && ++count <= MAX_NOTES) {
        String note =
            row.getString("id") + " left at " + time(row) + ": " + row.getString("reason");
        invocation.err().println("mooring: " + SafeText.of(note));
      }
    }
    if (count > MAX_NOTES) {
      invocation.err().println("mooring: more instances have left; list them with --departed");
    }
  }

  private static Instant time(JsonObject row) {
    return row.getInstant("time").truncatedTo(ChronoUnit.SECONDS);
  }
}
