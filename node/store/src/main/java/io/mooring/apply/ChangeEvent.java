package io.mooring.apply;

import org.jspecify.annotations.Nullable;

/**
 * A put or delete of one key, as seen by watchers. It references bytes that already exist, so an
 * event with no watchers costs no encoding. The arrays must not be modified.
 *
 * @param key the user key
 * @param delete true for a delete, false for a put
 * @param kv the stored {@code mvccpb.KeyValue} in encoded form; empty for a delete, whose event
 *     contains only the key and revision
 * @param prevKv the key's encoded {@code mvccpb.KeyValue} as of the previous revision, ignoring
 *     earlier operations in the same transaction; null if the key did not exist or was not read
 * @param prevKvKnown whether {@code prevKv} is valid, because it was read or the key did not exist
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record ChangeEvent(
    byte[] key, boolean delete, byte[] kv, byte @Nullable [] prevKv, boolean prevKvKnown) {

  private static final byte[] NO_BYTES = {};

  public static ChangeEvent put(
      byte[] key, byte[] kv, byte @Nullable [] prevKv, boolean prevKvKnown) {
    return new ChangeEvent(key, false, kv, prevKv, prevKvKnown);
  }

  public static ChangeEvent delete(byte[] key, byte @Nullable [] prevKv, boolean prevKvKnown) {
    return new ChangeEvent(key, true, NO_BYTES, prevKv, prevKvKnown);
  }

  /** Returns the approximate heap that this event retains, which counts toward queue limits. */
  public int sizeBytes() {
    return 64 + key.length + kv.length + (prevKv == null ? 0 : prevKv.length);
  }
}
