package io.mooring.cli.inspect;

import io.mooring.cli.command.TextTable;
import io.mooring.diagnostics.RegionJson;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * A region in the output of {@code mooring status}.
 *
 * @param json in the format of {@link RegionJson}
 */
record RegionRow(JsonObject json) {

  static TextTable table(List<RegionRow> regions) {
    TextTable table = new TextTable("REGION", "STATE", "PROCESSES");
    for (RegionRow region : regions) {
      List<String> processes =
          region.json.getJsonArray("processes").stream().map(String::valueOf).toList();
      table.add(
          List.of(
              region.json.getString("name"),
              region.json.getString("state"),
              String.join(", ", processes)));
    }
    return table;
  }

  JsonObject toJson() {
    return json.copy().put("role", "region");
  }
}
