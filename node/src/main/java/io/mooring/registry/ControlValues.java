package io.mooring.registry;

import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * Edits the value of a control key; an empty text stands for no key. A weight, and fields that
 * other tools have added, stay as they are.
 */
public final class ControlValues {

  private ControlValues() {}

  /** Returns the value with a drain. A malformed value, which nobody obeys, is replaced. */
  public static String drained(String value, String by, String reason, String time) {
    JsonObject json;
    try {
      json = parse(value);
    } catch (MalformedException e) {
      json = new JsonObject();
    }
    return json.put("drain", true).put("by", by).put("reason", reason).put("time", time).encode();
  }

  /** Returns the value without its drain. One that drains nothing is returned as it is. */
  public static String undrained(String value) {
    try {
      JsonObject json = parse(value);
      if (!Boolean.TRUE.equals(json.getValue("drain"))) {
        return value;
      }
      List.of("drain", "by", "reason", "time").forEach(json::remove);
      return json.isEmpty() ? "" : json.encode();
    } catch (MalformedException e) {
      return value;
    }
  }

  private static JsonObject parse(String value) throws MalformedException {
    JsonObject json = Decoders.object(value);
    Decoders.checkControl(json);
    return json;
  }
}
