package io.mooring.base;

import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A pool of off-heap chunks for large responses. A new heap array would have to be zeroed, copied
 * by the garbage collector while the response is queued, and copied again to the socket.
 * Thread-safe.
 *
 * <p>A chunk that a broken connection might still read counts against the pool until it is garbage
 * collected, because nothing else frees a direct buffer.
 */
public final class ChunkPool {

  private final int maxChunks;
  private final AtomicInteger allocated = new AtomicInteger();

  /** Used as a stack, because the most recently returned chunk may still be in the CPU cache. */
  private final ConcurrentLinkedDeque<ByteBuffer> free = new ConcurrentLinkedDeque<>();

  /**
   * Lent chunks that will never be returned. They count against the limit until they are garbage
   * collected, which may take a long time because direct memory does not trigger collections.
   */
  private final Set<Reference<ByteBuffer>> abandoned = ConcurrentHashMap.newKeySet();

  private final ReferenceQueue<ByteBuffer> collected = new ReferenceQueue<>();

  /** Creates a pool whose free and lent chunks together never exceed {@code maxBytes}. */
  public ChunkPool(long maxBytes) {
    maxChunks = (int) Math.min(Integer.MAX_VALUE, maxBytes / WireBuffer.CHUNK_BYTES);
  }

  /** Returns an empty chunk of {@link WireBuffer#CHUNK_BYTES}, or null if the pool is exhausted. */
  @Nullable ByteBuffer take() {
    ByteBuffer chunk = free.poll();
    if (chunk != null) {
      return chunk;
    }
    for (Reference<?> reference = collected.poll();
        reference != null;
        reference = collected.poll()) {
      abandoned.remove(reference);
      allocated.decrementAndGet();
    }
    if (allocated.incrementAndGet() > maxChunks) {
      allocated.decrementAndGet();
      return null;
    }
    return ByteBuffer.allocateDirect(WireBuffer.CHUNK_BYTES);
  }

  /** Returns a chunk to the pool. The next {@link #take} may reuse it. */
  void release(ByteBuffer chunk) {
    free.push(chunk.clear());
  }

  /**
   * Abandons a lent chunk. The pool may allocate a replacement once the chunk has been garbage
   * collected.
   */
  void abandon(ByteBuffer chunk) {
    abandoned.add(new PhantomReference<>(chunk, collected));
  }

  /** Returns the number of chunks currently lent. */
  int lentCount() {
    return allocated.get() - free.size() - abandoned.size();
  }
}
