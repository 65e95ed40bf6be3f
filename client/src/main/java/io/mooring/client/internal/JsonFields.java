package io.mooring.client.internal;

import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/** Finds fields as the frameworks in Go do. The client and the catalogue must find the same. */
public final class JsonFields {

  private JsonFields() {}

  /** Returns the field with this name, or else with this name in any case. */
  public static @Nullable Object field(JsonObject json, String name) {
    if (json.containsKey(name)) {
      return json.getValue(name);
    }
    for (String other : json.fieldNames()) {
      if (other.equalsIgnoreCase(name)) {
        return json.getValue(other);
      }
    }
    return null;
  }
}
