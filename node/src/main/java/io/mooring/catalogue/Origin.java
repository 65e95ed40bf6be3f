package io.mooring.catalogue;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * The API through which a member has registered an instance, and what that API keeps with it. In a
 * value these are the fields {@code via} and {@code details}.
 *
 * @param via a word such as {@code api}
 * @param json an object in UTF-8, which only that API understands; may be empty
 */
public record Origin(String via, byte[] json) {

  public static final String VIA = "via";
  public static final String DETAILS = "details";

  /** Of an instance that has written its key itself. */
  static final Origin NONE = new Origin("", new byte[0]);

  private static final Pattern WORD = Pattern.compile("[a-z]{1,16}");

  static Origin of(JsonObject instance) {
    if (!(instance.getValue(VIA) instanceof String via && WORD.matcher(via).matches())) {
      return NONE;
    }
    return new Origin(
        via.intern(),
        instance.getValue(DETAILS) instanceof JsonObject details
            ? details.toBuffer().getBytes()
            : NONE.json);
  }

  /** Returns what the API keeps; parsed at each call. */
  public JsonObject details() {
    return json.length == 0 ? new JsonObject() : new JsonObject(Buffer.buffer(json));
  }

  boolean sameAs(Origin other) {
    return via.equals(other.via) && Arrays.equals(json, other.json);
  }
}
