package io.mooring.client.internal;

import static io.mooring.client.internal.JsonFields.object;

import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * What an operator wants of an instance: the value of its control key.
 *
 * <p>The instance's client and the members both apply it, in {@link InstanceRecord#stored}.
 *
 * @param weight replaces the registered weight; 0 for none
 * @param by who has drained the instance; may be empty
 * @param reason why; may be empty
 * @param time when, in RFC 3339; may be empty
 */
public record ControlValue(boolean drain, int weight, String by, String reason, String time) {

  /** Stands for an absent control key, and for a malformed one. */
  public static final ControlValue NONE = new ControlValue(false, 0, "", "", "");

  private static final String DRAIN = "drain";
  private static final String WEIGHT = "weight";

  /**
   * Reads the value of a control key. One bad field voids the whole of it.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static ControlValue parse(String value) {
    JsonObject json = object(value);
    Object drain = json.getValue(DRAIN);
    if (drain != null && !(drain instanceof Boolean)) {
      throw new IllegalArgumentException("\"drain\" must be true or false");
    }
    Object weight = json.getValue(WEIGHT);
    if (weight != null && parseWeight(weight.toString()) == 0) {
      throw new IllegalArgumentException("\"weight\" must be an integer of at least 1");
    }
    return new ControlValue(
        Boolean.TRUE.equals(drain),
        weight == null ? 0 : parseWeight(weight.toString()),
        text(json, "by"),
        text(json, "reason"),
        text(json, "time"));
  }

  /** Like {@link #parse}, but returns {@link #NONE} for a malformed or empty value. */
  public static ControlValue parseOrNone(String value) {
    try {
      return parse(value);
    } catch (IllegalArgumentException e) {
      return NONE;
    }
  }

  /** Returns the weight that a text names, or 0 if it names none. */
  public static int parseWeight(String text) {
    try {
      return Math.max(0, Integer.parseInt(text));
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  /**
   * Adds a drain to the value of a control key; an empty text stands for no key. A weight, and the
   * fields of other tools, stay. A malformed value, which has no effect, is replaced.
   */
  public static String drained(String value, String by, String reason, String time) {
    return wellFormed(value)
        .put(DRAIN, true)
        .put("by", by)
        .put("reason", reason)
        .put("time", time)
        .encode();
  }

  /** Like {@link #drained}, for a weight; 0 removes it. */
  public static String weighted(String value, int weight) {
    JsonObject json = wellFormed(value).put(WEIGHT, weight);
    if (weight == 0) {
      json.remove(WEIGHT);
    }
    return json.isEmpty() ? "" : json.encode();
  }

  private static JsonObject wellFormed(String value) {
    try {
      var unused = parse(value);
      return object(value);
    } catch (IllegalArgumentException e) {
      return new JsonObject();
    }
  }

  /** Reverses {@link #drained}. A value that drains nothing is returned as it is. */
  public static String undrained(String value) {
    if (!parseOrNone(value).drain()) {
      return value;
    }
    JsonObject json = object(value);
    List.of(DRAIN, "by", "reason", "time").forEach(json::remove);
    return json.isEmpty() ? "" : json.encode();
  }

  private static String text(JsonObject json, String field) {
    return json.getValue(field) instanceof String text ? text : "";
  }
}
