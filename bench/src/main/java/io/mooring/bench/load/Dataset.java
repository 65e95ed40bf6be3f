package io.mooring.bench.load;

import io.netty.buffer.ByteBuf;

/**
 * The keys and values that a store holds during a benchmark. Keys are indexed from 0 in sort order,
 * and all start with {@code bench/}. Immutable.
 */
public sealed interface Dataset permits GeneratedData, BackupData {

  /** Returns the number of keys. */
  int count();

  /** Returns the total size of all keys and values. */
  long totalBytes();

  /** Returns the size of the largest key-value pair. */
  int largestBytes();

  /** Describes the data for a report, without revealing any of it. */
  String describe();

  /** Redacts any confidential data that a server's message may quote. */
  default String redact(String message) {
    return message;
  }

  /** Returns the size of a key. The key at index {@link #count} is the range end for all keys. */
  int keyBytes(int index);

  /** Writes a key, which takes {@link #keyBytes} bytes. */
  void writeKey(ByteBuf out, int index);

  /** Returns the size of a key's value, which is the same for all of its versions. */
  int valueBytes(int index);

  /** Writes a value for a key. {@code random} selects one of its possible values. */
  void writeValue(ByteBuf out, int index, long random);

  /**
   * Returns whether the value at the given offset in a response belongs to the key at the given
   * offset.
   *
   * @param index the index of the key that is expected there
   */
  boolean isCorrect(int index, byte[] reply, int keyAt, int keyBytes, int valueAt, int valueBytes);
}
