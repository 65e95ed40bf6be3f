package io.mooring.api.registry;

import static io.mooring.api.registry.JsonFields.parseObject;

import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An operator's override for an instance: the value of its key under {@code control/}.
 *
 * <p>Both the instance's client and the members apply it, through {@link
 * InstanceRecord#toStoredForm}.
 *
 * @param weight replaces the registered weight, or 0 to keep it
 * @param by who drained the instance; may be empty
 * @param reason why it was drained; may be empty
 * @param time when it was drained, in RFC 3339 format; may be empty
 */
public record OverrideValue(boolean drain, int weight, String by, String reason, String time) {

  /** Represents an absent or malformed override. */
  public static final OverrideValue NONE = new OverrideValue(false, 0, "", "", "");

  private static final String DRAIN = "drain";
  private static final String WEIGHT = "weight";
  private static final String ORPHANED_SINCE = "orphanedSince";

  /**
   * Parses an override. A single bad field invalidates the whole value.
   *
   * @throws IllegalArgumentException if the value is malformed
   */
  public static OverrideValue parse(String value) {
    JsonObject json = parseObject(value);
    Object drain = json.getValue(DRAIN);
    if (drain != null && !(drain instanceof Boolean)) {
      throw new IllegalArgumentException("\"drain\" must be true or false");
    }
    Object weight = json.getValue(WEIGHT);
    if (weight != null && parseWeight(weight.toString()) == 0) {
      throw new IllegalArgumentException("\"weight\" must be an integer of at least 1");
    }
    return new OverrideValue(
        Boolean.TRUE.equals(drain),
        weight == null ? 0 : parseWeight(weight.toString()),
        text(json, "by"),
        text(json, "reason"),
        text(json, "time"));
  }

  /** Like {@link #parse}, but returns {@link #NONE} for a malformed or empty value. */
  public static OverrideValue parseOrNone(String value) {
    if (value.isEmpty()) {
      return NONE; // most instances have no override, and the parser's exception is expensive
    }
    try {
      return parse(value);
    } catch (IllegalArgumentException e) {
      return NONE;
    }
  }

  /** Parses a weight, and returns 0 if the text is not a positive integer. */
  public static int parseWeight(String text) {
    try {
      return Math.max(0, Integer.parseInt(text));
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  /**
   * Adds a drain to an override value, where an empty string means that the key is absent. Any
   * weight and any fields written by other tools are kept. A malformed value has no effect, so it
   * is replaced.
   */
  public static String withDrain(String value, String by, String reason, String time) {
    return keptFields(value)
        .put(DRAIN, true)
        .put("by", by)
        .put("reason", reason)
        .put("time", time)
        .encode();
  }

  /** Like {@link #withDrain}, but sets the weight. A weight of 0 removes it. */
  public static String withWeight(String value, int weight) {
    JsonObject json = keptFields(value).put(WEIGHT, weight);
    if (weight == 0) {
      json.remove(WEIGHT);
    }
    return json.isEmpty() ? "" : json.encode();
  }

  /** Returns whether {@link #parse} accepts a value. */
  public static boolean isWellFormed(String value) {
    try {
      var _ = parse(value);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Returns the fields that an edit keeps. The {@link #withOrphanMark} timestamp is dropped, so
   * editing an override whose instance is gone restarts its expiry period.
   */
  private static JsonObject keptFields(String value) {
    JsonObject json = isWellFormed(value) ? parseObject(value) : new JsonObject();
    json.remove(ORPHANED_SINCE);
    return json;
  }

  /** Reverses {@link #withDrain}. A value without a drain is returned unchanged. */
  public static String withoutDrain(String value) {
    if (!parseOrNone(value).drain()) {
      return value;
    }
    JsonObject json = keptFields(value);
    List.of(DRAIN, "by", "reason", "time").forEach(json::remove);
    return json.isEmpty() ? "" : json.encode();
  }

  /** Marks a well-formed value with the time at which its instance was first seen to be gone. */
  public static String withOrphanMark(String value, Instant since) {
    return keptFields(value).put(ORPHANED_SINCE, since.toString()).encode();
  }

  /** Reverses {@link #withOrphanMark}. A value without the mark is returned unchanged. */
  public static String withoutOrphanMark(String value) {
    return orphanedSince(value) == null ? value : keptFields(value).encode();
  }

  /**
   * Returns the time set by {@link #withOrphanMark}, or null if the value has none or is malformed.
   */
  public static @Nullable Instant orphanedSince(String value) {
    if (!value.contains(ORPHANED_SINCE) || !isWellFormed(value)) {
      return null;
    }
    try {
      return Instant.parse(text(parseObject(value), ORPHANED_SINCE));
    } catch (DateTimeParseException e) {
      return null;
    }
  }

  private static String text(JsonObject json, String field) {
    return json.getValue(field) instanceof String text ? text : "";
  }
}
