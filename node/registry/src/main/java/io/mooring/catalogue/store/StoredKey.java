package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.registry.JsonText;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;

/**
 * A key as returned by a read. An absent key has an empty value, and its revisions are 0.
 *
 * @param leaseId 0 for none
 */
public record StoredKey(
    ByteString keyBytes, ByteString value, long createRevision, long modRevision, long leaseId) {

  static StoredKey of(KeyValue found) {
    return new StoredKey(
        found.getKey(),
        found.getValue(),
        found.getCreateRevision(),
        found.getModRevision(),
        found.getLease());
  }

  static StoredKey absent(ByteString key) {
    return new StoredKey(key, ByteString.EMPTY, 0, 0, 0);
  }

  /** Returns the result of reading a key that does not exist. */
  public static StoredKey absent(String key) {
    return absent(ByteString.copyFromUtf8(key));
  }

  public boolean exists() {
    return modRevision != 0;
  }

  public String key() {
    return keyBytes.toStringUtf8();
  }

  /** Returns the value decoded as UTF-8. */
  public String text() {
    return value.toStringUtf8();
  }

  /**
   * Parses the value into a new JSON object, which is empty if the key is absent or its value is
   * not an object.
   */
  public JsonObject json() {
    try {
      return value.isEmpty() ? new JsonObject() : JsonText.parseObject(text());
    } catch (DecodeException malformed) {
      return new JsonObject();
    }
  }
}
