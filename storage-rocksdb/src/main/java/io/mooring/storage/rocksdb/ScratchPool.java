package io.mooring.storage.rocksdb;

import java.nio.ByteBuffer;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;

/**
 * The direct buffers into which RocksDB copies keys and values. They have a fixed size and are
 * never dropped: only a garbage collection frees direct memory, and its use causes none. So the
 * pool has as many as were ever in use at once. What is too large for them goes through the heap.
 */
final class ScratchPool {

  static final int KEY_BYTES = 2 << 10;
  static final int VALUE_BYTES = 32 << 10;

  /** A stack: the pair that came back last may still be in the processor's cache. */
  private final ConcurrentLinkedDeque<Pair> free = new ConcurrentLinkedDeque<>();

  /** One buffer for keys and one for values. */
  record Pair(Scratch key, Scratch value) {}

  /** A pair that only the caller uses until it gives it back. */
  Pair take() {
    @Nullable Pair pair = free.poll();
    return pair != null ? pair : new Pair(new Scratch(KEY_BYTES), new Scratch(VALUE_BYTES));
  }

  void giveBack(Pair pair) {
    pair.key.large = null;
    pair.value.large = null;
    free.push(pair);
  }

  /** The place of a key or a value, and a read-only view of it. One thread at a time. */
  static final class Scratch {

    private final ByteBuffer direct;
    private final ByteBuffer directView;
    private byte @Nullable [] large;

    Scratch(int capacity) {
      direct = ByteBuffer.allocateDirect(capacity);
      directView = direct.asReadOnlyBuffer();
    }

    /** Whether the direct buffer can hold so many bytes. */
    boolean fits(int bytes) {
      return bytes <= direct.capacity();
    }

    /** The direct buffer, cleared. */
    ByteBuffer clear() {
      return direct.clear();
    }

    /** The direct buffer with a key that {@link #fits}, ready to be read by RocksDB. */
    ByteBuffer filledWith(byte[] bytes) {
      return clear().put(bytes).flip();
    }

    /** An array of at least so many bytes, which do not fit the direct buffer. */
    byte[] large(int bytes) {
      if (large == null || large.length < bytes) {
        large = new byte[bytes];
      }
      return large;
    }

    /**
     * A read-only, big-endian view of content of this size, valid until the scratch is used again.
     */
    ByteBuffer readOnly(int bytes) {
      return fits(bytes)
          ? directView.limit(bytes).position(0)
          : ByteBuffer.wrap(large(bytes), 0, bytes).asReadOnlyBuffer();
    }
  }
}
