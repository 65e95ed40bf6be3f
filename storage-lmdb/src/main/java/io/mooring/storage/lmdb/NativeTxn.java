package io.mooring.storage.lmdb;

import io.mooring.api.storage.ordered.Space;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Txn;

/**
 * A native read or write transaction, together with the databases and the direct buffers used to
 * pass keys to LMDB. Not thread-safe.
 */
final class NativeTxn {

  final Txn<ByteBuffer> txn;
  final LmdbDatabases databases;
  private final ByteBuffer key = ByteBuffer.allocateDirect(LongKeys.MAX_STORED_BYTES);
  private final ByteBuffer number = ByteBuffer.allocateDirect(Long.BYTES);

  NativeTxn(Txn<ByteBuffer> txn, LmdbDatabases databases) {
    this.txn = txn;
    this.databases = databases;
  }

  /** Copies a key into the direct key buffer, which is valid until the next call. */
  ByteBuffer key(byte[] bytes) {
    return key.clear().put(bytes).flip();
  }

  /**
   * Returns the cleared key buffer for the caller to fill and flip. It is valid until the next
   * call.
   */
  ByteBuffer clearKeyBuffer() {
    return key.clear();
  }

  /** Encodes a number as a value. The buffer is valid until the next call. */
  ByteBuffer encodeNumber(long value) {
    return number.clear().putLong(value).flip();
  }

  /** Returns the value for a key of any length, or null. */
  @Nullable ByteBuffer get(Space space, byte[] bytes) {
    if (bytes.length > LongKeys.MAX_PLAIN_BYTES && !space.shortKeys()) {
      return LongKeys.get(this, space, bytes);
    }
    return databases.of(space).get(txn, key(bytes));
  }
}
