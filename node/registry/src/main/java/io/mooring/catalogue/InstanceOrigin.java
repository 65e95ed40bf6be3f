package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.registry.ConsulWeight;
import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.JsonText;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The API through which a member registered an instance, and the details that this API keeps with
 * it. Both are stored in the instance's value; see {@link InstanceRecord#via}.
 */
public final class InstanceOrigin {

  /** The origin of an instance that wrote its own key. */
  static final InstanceOrigin NONE =
      new InstanceOrigin("", new byte[0], ConsulWeight.NOT_APPLICABLE);

  private static final int SUMMARY_BYTES = 32;
  private static final Pattern API_NAME = Pattern.compile("[a-z]{1,16}");

  private final String via;

  /** A UTF-8 JSON object that only the registering API understands; may be empty. */
  private final byte[] json;

  private final ConsulWeight consulWeight;

  private volatile @Nullable Object summary;

  private InstanceOrigin(String via, byte[] json, ConsulWeight consulWeight) {
    this.via = via;
    this.json = json;
    this.consulWeight = consulWeight;
  }

  static InstanceOrigin of(InstanceRecord record) {
    String via = record.via();
    if (via.isEmpty() || !API_NAME.matcher(via).matches()) {
      return NONE;
    }
    byte[] details = record.encodeDetails();
    return new InstanceOrigin(
        via.intern(), details.length == 0 ? NONE.json : details, record.consulWeight());
  }

  InstanceOrigin withoutDetails() {
    return json.length == 0 ? this : new InstanceOrigin(via, NONE.json, consulWeight);
  }

  /** Returns the name of the API, such as {@code api} for the JSON API. */
  public String via() {
    return via;
  }

  public ConsulWeight consulWeight() {
    return consulWeight;
  }

  /** Returns the API-specific details. They are parsed on every call. */
  public JsonObject details() {
    return json.length == 0 ? new JsonObject() : JsonText.parseObject(new String(json, UTF_8));
  }

  /** Returns a small, immutable summary of the {@link #details}, and caches it for later calls. */
  public <T> T summary(Class<T> type, Function<JsonObject, T> summarize) {
    Object cached = summary;
    if (type.isInstance(cached)) {
      return type.cast(cached);
    }
    T computed = summarize.apply(details());
    summary = computed;
    return computed;
  }

  /** Estimates the heap size of the details and their summary. */
  int sizeBytes() {
    return json.length == 0 ? 0 : json.length + SUMMARY_BYTES;
  }

  boolean sameAs(InstanceOrigin other) {
    return via.equals(other.via) && Arrays.equals(json, other.json);
  }
}
