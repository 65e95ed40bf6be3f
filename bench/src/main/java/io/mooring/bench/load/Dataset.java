package io.mooring.bench.load;

import io.netty.buffer.ByteBuf;

/**
 * The keys and values that a store holds during a benchmark. Keys are numbered from 0 in the order
 * of the store, and all begin with {@code bench/}. Immutable.
 */
public sealed interface Dataset permits GeneratedData, BackupData {

  /** Returns the number of keys. */
  int count();

  /** Returns the size of all keys and values together. */
  long totalBytes();

  /** Returns the size of the largest key with its value. */
  int largestBytes();

  /** Describes the data for a report, without showing any of it. */
  String describe();

  /** Returns a message of a server without what it may quote of confidential data. */
  default String conceal(String message) {
    return message;
  }

  /** Returns the size of a key. The index {@link #count} is the end of the range of all keys. */
  int keyBytes(int index);

  /** Writes the {@link #keyBytes} of a key. */
  void writeKey(ByteBuf out, int index);

  /** Returns the size of every value of a key. */
  int valueBytes(int index);

  /** Writes a value of a key; the random number chooses among its values. */
  void writeValue(ByteBuf out, int index, long random);

  /**
   * Whether a key and its value, both at known places of a reply, belong together.
   *
   * @param index of the key that the reply should have there
   */
  boolean isRight(int index, byte[] reply, int keyAt, int keyBytes, int valueAt, int valueBytes);
}
