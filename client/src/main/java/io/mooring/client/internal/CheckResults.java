package io.mooring.client.internal;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * How the results of health checks change the status of an instance. The instance's client and the
 * members both apply them, below the {@link ControlValue} and with the same result.
 *
 * <p>The results are in the instance's value, in each element of {@code checks}. While they keep an
 * instance from being up, it has the field {@code byChecks}.
 */
public final class CheckResults {

  public static final String CHECKS = "checks";
  public static final String STATUS = "status";
  public static final String REASON = "reason";

  private static final String BY_CHECKS = "byChecks";

  private CheckResults() {}

  /** Returns an instance as its results make it; the argument itself if they change nothing. */
  public static InstanceValue apply(InstanceValue own) {
    if (!own.serving() || !own.json().contains(CHECKS)) {
      return own;
    }
    JsonObject json = new JsonObject(own.json());
    String status = anyIs("critical", json) ? "DOWN" : anyIs("pending", json) ? "STARTING" : null;
    return status == null
        ? own
        : new InstanceValue(false, json.put(STATUS, status).put(BY_CHECKS, true).encode());
  }

  private static boolean anyIs(String status, JsonObject instance) {
    return checks(instance).stream().anyMatch(check -> status.equals(check.getValue(STATUS)));
  }

  /** Reverses {@link #apply}. */
  public static InstanceValue undo(InstanceValue judged) {
    if (!judged.json().contains(BY_CHECKS)) {
      return judged;
    }
    JsonObject json = new JsonObject(judged.json());
    if (json.remove(BY_CHECKS) == null) {
      return judged;
    }
    json.remove(STATUS);
    return new InstanceValue(true, json.encode());
  }

  /** Returns an instance with the results that an earlier value has for the same probes. */
  public static InstanceValue carryOver(String earlier, InstanceValue own) {
    if (!earlier.contains(CHECKS) || !own.json().contains(CHECKS)) {
      return own;
    }
    List<JsonObject> results;
    try {
      results = checks(new JsonObject(earlier));
    } catch (DecodeException overwritten) {
      return own;
    }
    JsonObject json = new JsonObject(own.json());
    for (JsonObject check : checks(json)) {
      for (JsonObject result : results) {
        if (Objects.equals(check.getValue("url"), result.getValue("url"))) {
          check.put(STATUS, result.getValue(STATUS)).put(REASON, result.getValue(REASON));
        }
      }
    }
    return new InstanceValue(own.serving(), json.encode());
  }

  /** Returns the objects in the field {@code checks}, which share their content with it. */
  public static List<JsonObject> checks(JsonObject instance) {
    List<JsonObject> checks = new ArrayList<>();
    if (instance.getValue(CHECKS) instanceof JsonArray all) {
      for (Object check : all) {
        if (check instanceof JsonObject object) {
          checks.add(object);
        }
      }
    }
    return checks;
  }
}
