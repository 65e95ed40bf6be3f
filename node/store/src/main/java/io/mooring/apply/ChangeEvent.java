package io.mooring.apply;

import org.jspecify.annotations.Nullable;

/**
 * A put or delete of one key, as watchers see it. It refers to bytes that exist anyway, so an event
 * that has no watcher costs no encoding. Arrays are frozen.
 *
 * @param key the user key
 * @param delete true for a delete, false for a put
 * @param kv the encoded {@code mvccpb.KeyValue} that was stored; empty for a delete, whose event
 *     shows only key and revision
 * @param prevKv the encoded {@code mvccpb.KeyValue} of the key at the revision before, not before
 *     an earlier operation of the same transaction; null if the key did not exist, or if it was not
 *     read
 * @param prevKvKnown whether {@code prevKv} is valid: it was read, or the key did not exist
 */
@SuppressWarnings("ArrayRecordComponent") // frozen, and identity is never compared
public record ChangeEvent(
    byte[] key, boolean delete, byte[] kv, byte @Nullable [] prevKv, boolean prevKvKnown) {

  private static final byte[] NO_BYTES = {};

  /** Returns the event of a put. */
  public static ChangeEvent put(
      byte[] key, byte[] kv, byte @Nullable [] prevKv, boolean prevKvKnown) {
    return new ChangeEvent(key, false, kv, prevKv, prevKvKnown);
  }

  /** Returns the event of a delete. */
  public static ChangeEvent delete(byte[] key, byte @Nullable [] prevKv, boolean prevKvKnown) {
    return new ChangeEvent(key, true, NO_BYTES, prevKv, prevKvKnown);
  }

  /** Returns the heap bytes that this event retains, approximately; queues are limited by it. */
  public int sizeBytes() {
    return 64 + key.length + kv.length + (prevKv == null ? 0 : prevKv.length);
  }
}
