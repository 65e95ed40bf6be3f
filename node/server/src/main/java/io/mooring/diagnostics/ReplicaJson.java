package io.mooring.diagnostics;

import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.internalpb.ReplicaStatus.State;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;

/** Describes a read replica for {@code mooring status} and the console. */
public final class ReplicaJson {

  private ReplicaJson() {}

  /**
   * Omits the lag if it would mislead: that of a replica that is gone is out of date, and one
   * without a leader cannot tell how far behind it is.
   */
  public static JsonObject of(ReplicaStatus replica) {
    JsonObject json =
        new JsonObject()
            .put("id", Long.toHexString(replica.getId()))
            .put("name", replica.getName())
            .put("clientUrls", new JsonArray(List.copyOf(replica.getClientUrlsList())))
            .put("version", replica.getVersion())
            .put("state", replica.getState().name().toLowerCase(Locale.ROOT))
            .put("appliedIndex", replica.getAppliedIndex());
    if (replica.getState() == State.SERVING) {
      json.put("staleSeconds", replica.getStaleNs() / 1e9);
    }
    boolean connected = replica.getState() == State.SERVING || replica.getState() == State.STARTING;
    if (connected && (replica.getStaleNs() == 0 || replica.getLagEntries() > 0)) {
      json.put("lag", replica.getLagEntries());
    }
    return json;
  }
}
