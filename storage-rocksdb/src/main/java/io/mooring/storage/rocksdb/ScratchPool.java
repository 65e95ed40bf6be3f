package io.mooring.storage.rocksdb;

import java.nio.ByteBuffer;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;

/**
 * A pool of the direct buffers into which RocksDB copies keys and values. The buffers have a fixed
 * size and are never discarded, because only garbage collection frees direct memory, and allocating
 * it does not trigger a collection. The pool therefore grows to the peak number in use at one time.
 * Larger keys and values are copied through the heap.
 */
final class ScratchPool {

  static final int KEY_BYTES = 2 << 10;
  static final int VALUE_BYTES = 32 << 10;

  /** Used as a stack, because the most recently returned pair may still be in the CPU cache. */
  private final ConcurrentLinkedDeque<Pair> free = new ConcurrentLinkedDeque<>();

  /** One buffer for keys and one for values. */
  record Pair(Scratch key, Scratch value) {}

  /** Returns a pair for the caller's exclusive use until it calls {@link #release}. */
  Pair acquire() {
    @Nullable Pair pair = free.poll();
    return pair != null ? pair : new Pair(new Scratch(KEY_BYTES), new Scratch(VALUE_BYTES));
  }

  void release(Pair pair) {
    pair.key.heapArray = null;
    pair.value.heapArray = null;
    free.push(pair);
  }

  /** A buffer for one key or value, and a read-only view of it. Not thread-safe. */
  static final class Scratch {

    private final ByteBuffer direct;
    private final ByteBuffer directView;
    private byte @Nullable [] heapArray;

    Scratch(int capacity) {
      direct = ByteBuffer.allocateDirect(capacity);
      directView = direct.asReadOnlyBuffer();
    }

    /** Whether the direct buffer can hold this many bytes. */
    boolean fits(int bytes) {
      return bytes <= direct.capacity();
    }

    /** Clears and returns the direct buffer. */
    ByteBuffer clear() {
      return direct.clear();
    }

    /**
     * Copies a key into the direct buffer and returns it, ready for RocksDB to read. The key must
     * {@linkplain #fits fit}.
     */
    ByteBuffer fill(byte[] bytes) {
      return clear().put(bytes).flip();
    }

    /**
     * Returns an array of at least this size, for content that does not fit in the direct buffer.
     */
    byte[] heapArray(int bytes) {
      if (heapArray == null || heapArray.length < bytes) {
        heapArray = new byte[bytes];
      }
      return heapArray;
    }

    /**
     * Returns a read-only, big-endian view of the content, given its size. The view is valid until
     * this buffer is reused.
     */
    ByteBuffer readOnly(int bytes) {
      return fits(bytes)
          ? directView.limit(bytes).position(0)
          : ByteBuffer.wrap(heapArray(bytes), 0, bytes).asReadOnlyBuffer();
    }
  }
}
