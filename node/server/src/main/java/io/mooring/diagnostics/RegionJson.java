package io.mooring.diagnostics;

import io.mooring.raft.RegionView;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/** Describes the regions for {@code mooring status} and the console. */
public final class RegionJson {

  private RegionJson() {}

  /**
   * Each region's state is {@code connected}, {@code lost}, or {@code unknown} without a leader.
   */
  public static JsonArray of(RegionView view) {
    JsonArray regions = new JsonArray();
    for (RegionView.Region region : view.regions()) {
      String state = region.isLost() ? "lost" : "connected";
      regions.add(
          new JsonObject()
              .put("name", region.name())
              .put("state", view.isCurrent() ? state : "unknown")
              .put("processes", new JsonArray(region.processes())));
    }
    return regions;
  }
}
