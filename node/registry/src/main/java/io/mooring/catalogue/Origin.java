package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.client.internal.InstanceRecord;
import io.mooring.client.internal.JsonText;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The API through which a member has registered an instance, and what that API keeps with it. In a
 * value these are {@link InstanceRecord#via} and its details.
 */
public final class Origin {

  /** Of an instance that has written its key itself. */
  static final Origin NONE = new Origin("", new byte[0]);

  private static final int SUMMARY_BYTES = 32;
  private static final Pattern WORD = Pattern.compile("[a-z]{1,16}");

  private final String via;

  /** An object in UTF-8, which only that API understands; may be empty. */
  private final byte[] json;

  private volatile @Nullable Object summary;

  private Origin(String via, byte[] json) {
    this.via = via;
    this.json = json;
  }

  static Origin of(InstanceRecord record) {
    String via = record.via();
    if (via.isEmpty() || !WORD.matcher(via).matches()) {
      return NONE;
    }
    byte[] details = record.encodeDetails();
    return new Origin(via.intern(), details.length == 0 ? NONE.json : details);
  }

  /** Returns a word such as {@code api}. */
  public String via() {
    return via;
  }

  /** Returns what the API keeps; parsed at each call. */
  public JsonObject details() {
    return json.length == 0 ? new JsonObject() : JsonText.object(new String(json, UTF_8));
  }

  /** Returns a small, immutable part of the {@link #details}, and keeps it for the next call. */
  public <T> T summary(Class<T> type, Function<JsonObject, T> summarize) {
    Object known = summary;
    if (type.isInstance(known)) {
      return type.cast(known);
    }
    T made = summarize.apply(details());
    summary = made;
    return made;
  }

  /** Estimates the heap that the details and their summary take. */
  int sizeBytes() {
    return json.length == 0 ? 0 : json.length + SUMMARY_BYTES;
  }

  boolean sameAs(Origin other) {
    return via.equals(other.via) && Arrays.equals(json, other.json);
  }
}
