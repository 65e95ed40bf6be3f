package io.mooring.cli.registry;

import io.mooring.catalogue.ServiceName;
import io.mooring.cli.command.DiagnosticsHttp;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** The clients that watch a service, on all members and read replicas. */
final class WatcherList {

  private final JsonObject response;
  private final List<JsonObject> rows;

  private WatcherList(JsonObject response) {
    this.response = response;
    this.rows =
        response.getJsonArray("watchers").stream()
            .map(JsonObject.class::cast)
            .sorted(Comparator.comparing(row -> String.join("\n", cells(row))))
            .toList();
  }

  /** Queries the first endpoint that responds. */
  static WatcherList read(RemoteCluster cluster, ServiceName service, Invocation invocation) {
    JsonObject query =
        JsonObject.of("namespace", service.namespace().name(), "service", service.name());
    return new WatcherList(
        DiagnosticsHttp.call(cluster, invocation, "watchers", query, none -> {}));
  }

  boolean isEmpty() {
    return rows.isEmpty();
  }

  /** Returns whether every member responded. */
  boolean isComplete() {
    return response.getInteger("silentMembers") == 0;
  }

  void print(Invocation invocation, boolean json) {
    if (rows.isEmpty()) {
      invocation.printError("no clients are watching; clients that poll or use DNS are not listed");
    } else if (json) {
      rows.forEach(row -> invocation.out().println(SafeText.json(row)));
    } else {
      TextTable table = new TextTable("APPLICATION", "USER", "ADDRESS", "WATCHES");
      rows.forEach(row -> table.add(cells(row)));
      invocation.out().print(table);
    }
    int total = response.getInteger("total");
    if (total > rows.size()) {
      invocation.printError("only " + rows.size() + " of " + total + " clients are shown");
    }
    if (!isComplete()) {
      invocation.printError(
          "clients may be missing because %s of the members did not respond"
              .formatted(response.getInteger("silentMembers")));
    }
  }

  private static List<String> cells(JsonObject row) {
    return List.of(
        row.getJsonArray("services").stream().map(String::valueOf).collect(Collectors.joining(",")),
        row.getString("user"),
        row.getString("address"),
        row.getBoolean("byName") ? "this service" : "all services");
  }
}
