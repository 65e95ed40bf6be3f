package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.client.internal.JsonText;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;

/**
 * What a read has found in one key. An absent key has an empty value, and its revisions are 0.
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

  /** Returns what a read would find if a key is absent. */
  public static StoredKey absent(String key) {
    return absent(ByteString.copyFromUtf8(key));
  }

  public boolean exists() {
    return modRevision != 0;
  }

  public String key() {
    return keyBytes.toStringUtf8();
  }

  /** Returns the value as text. */
  public String text() {
    return value.toStringUtf8();
  }

  /** Returns the value as a new object; an empty one if the key is absent or holds no object. */
  public JsonObject json() {
    try {
      return value.isEmpty() ? new JsonObject() : JsonText.object(text());
    } catch (DecodeException malformed) {
      return new JsonObject();
    }
  }
}
