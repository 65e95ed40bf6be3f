package io.mooring.client.internal;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;

/**
 * What an operator wants of an instance: the value of its control key.
 *
 * <p>The instance's client and the members both {@linkplain #applyTo apply} it, with the same
 * result, so neither has to correct the other. What it replaces is kept in the instance's field
 * {@code overridden}, from which a member can undo it while the client hangs.
 *
 * @param weight replaces the registered weight; 0 for none
 * @param by who has drained the instance; may be empty
 * @param reason why; may be empty
 * @param time when, in RFC 3339; may be empty
 */
public record ControlValue(boolean drain, int weight, String by, String reason, String time) {

  /** Stands for an absent control key, and for a malformed one. */
  public static final ControlValue NONE = new ControlValue(false, 0, "", "", "");

  private static final String OVERRIDDEN = "overridden";
  private static final String DRAIN = "drain";
  private static final String WEIGHT = "weight";
  private static final String STATUS = "status";
  private static final String METADATA = "metadata";
  private static final String UP = "UP";
  private static final String DRAINED = "DRAINED";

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
   * fields of other tools, stay. A malformed value, which nobody obeys, is replaced.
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

  /** Returns false if no control value has changed the value of an instance. It does not parse. */
  public static boolean mayBeOverridden(String instanceJson) {
    return instanceJson.contains(OVERRIDDEN);
  }

  /**
   * Returns an instance under this control value, in place of any earlier one; the argument itself
   * if nothing changes.
   *
   * @throws IllegalArgumentException if the instance is no JSON object
   */
  public InstanceValue applyTo(InstanceValue instance) {
    JsonObject before = object(instance.json());
    JsonObject json = before.copy();
    boolean serving = undo(json, instance.serving());
    JsonObject overridden = new JsonObject();
    if (drain && (serving || !DRAINED.equals(json.getValue(STATUS)))) {
      overridden.put(STATUS, serving ? UP : standbyStatus(json));
      json.put(STATUS, DRAINED);
      serving = false;
    }
    if (weight > 0) {
      String own = Objects.toString(metadata(json).getValue(WEIGHT), "");
      if (parseWeight(own) != weight) {
        overridden.put(WEIGHT, own);
        metadata(json).put(WEIGHT, Integer.toString(weight));
      }
    }
    if (!overridden.isEmpty()) {
      json.put(OVERRIDDEN, overridden);
    }
    return serving == instance.serving() && json.equals(before)
        ? instance
        : new InstanceValue(serving, json.encode());
  }

  /** Puts the instance's own status and weight back, and returns whether it then takes traffic. */
  private static boolean undo(JsonObject json, boolean serving) {
    if (!(json.getValue(OVERRIDDEN) instanceof JsonObject own)) {
      return serving;
    }
    json.remove(OVERRIDDEN);
    if (own.getValue(WEIGHT) instanceof String weight) {
      if (weight.isEmpty()) {
        metadata(json).remove(WEIGHT);
      } else {
        metadata(json).put(WEIGHT, weight);
      }
    }
    if (UP.equals(own.getValue(STATUS))) {
      json.remove(STATUS);
      return true;
    }
    if (own.getValue(STATUS) instanceof String status) {
      json.put(STATUS, status);
    }
    return serving;
  }

  /** A key on standby is not up, whatever it says. */
  private static String standbyStatus(JsonObject json) {
    return json.getValue(STATUS) instanceof String status && !status.equals(UP) ? status : "DOWN";
  }

  private static JsonObject metadata(JsonObject json) {
    if (!(json.getValue(METADATA) instanceof JsonObject)) {
      json.put(METADATA, new JsonObject());
    }
    return json.getJsonObject(METADATA);
  }

  private static String text(JsonObject json, String field) {
    return json.getValue(field) instanceof String text ? text : "";
  }

  private static JsonObject object(String value) {
    try {
      return new JsonObject(value);
    } catch (DecodeException e) {
      throw new IllegalArgumentException("the value is not a JSON object", e);
    }
  }
}
