package io.mooring.cli.inspect;

import io.mooring.cli.command.TextTable;
import io.mooring.diagnostics.ReplicaJson;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;

/**
 * A read replica in the output of {@code mooring status}. A member describes it, because the
 * replica itself may be in a region that the command cannot reach.
 *
 * @param json in the format of {@link ReplicaJson}
 */
record ReplicaRow(JsonObject json) {

  static TextTable table(List<ReplicaRow> replicas) {
    TextTable table = new TextTable("REPLICA", "ENDPOINT", "STATE", "VERSION", "LAG");
    for (ReplicaRow replica : replicas) {
      table.add(
          List.of(
              replica.name(),
              replica.endpoint(),
              replica.state(),
              replica.json.getString("version"),
              Objects.toString(replica.json.getLong("lag"), "")));
    }
    return table;
  }

  String name() {
    return json.getString("name");
  }

  String id() {
    return json.getString("id");
  }

  boolean hasId(long id) {
    return Long.toHexString(id).equals(id());
  }

  private String endpoint() {
    return json.getJsonArray("clientUrls").getString(0);
  }

  private String state() {
    return json.getDouble("staleSeconds", 0.0) > 0 ? "stale" : json.getString("state");
  }

  JsonObject toJson() {
    JsonObject object =
        new JsonObject()
            .put("name", name())
            .put("endpoint", endpoint())
            .put("id", json.getString("id"))
            .put("role", "replica")
            .put("state", state())
            .put("release", json.getString("version"))
            .put("applied_index", json.getLong("appliedIndex"));
    return json.containsKey("lag") ? object.put("lag_entries", json.getLong("lag")) : object;
  }
}
