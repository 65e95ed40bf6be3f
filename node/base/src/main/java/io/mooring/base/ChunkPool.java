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
 * Chunks of memory outside the heap for large replies. New arrays of the heap would be cleared
 * first, copied by the garbage collector while they wait, and copied again for the socket. Any
 * thread.
 */
public final class ChunkPool {

  private final int maxChunks;
  private final AtomicInteger made = new AtomicInteger();

  /** A stack: the chunk that came back last may still be in the processor's cache. */
  private final ConcurrentLinkedDeque<ByteBuffer> free = new ConcurrentLinkedDeque<>();

  /**
   * Lent chunks that will not return. They count until the garbage collector has taken them: it may
   * not run for long, since direct memory causes no collection.
   */
  private final Set<Reference<ByteBuffer>> forgotten = ConcurrentHashMap.newKeySet();

  private final ReferenceQueue<ByteBuffer> collected = new ReferenceQueue<>();

  /** Creates a pool that never holds or lends more than {@code maxBytes} in all. */
  public ChunkPool(long maxBytes) {
    maxChunks = (int) Math.min(Integer.MAX_VALUE, maxBytes / WireBuffer.CHUNK_BYTES);
  }

  /** Returns an empty chunk of {@link WireBuffer#CHUNK_BYTES}; null when all are lent. */
  @Nullable ByteBuffer take() {
    ByteBuffer chunk = free.poll();
    if (chunk != null) {
      return chunk;
    }
    for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
      forgotten.remove(gone);
      made.decrementAndGet();
    }
    if (made.incrementAndGet() > maxChunks) {
      made.decrementAndGet();
      return null;
    }
    return ByteBuffer.allocateDirect(WireBuffer.CHUNK_BYTES);
  }

  /** Adds a chunk to the free ones; the next {@link #take} may return it. */
  void giveBack(ByteBuffer chunk) {
    free.push(chunk.clear());
  }

  /** Lets a new chunk replace a lent one, once the garbage collector has taken that. */
  void forget(ByteBuffer chunk) {
    forgotten.add(new PhantomReference<>(chunk, collected));
  }

  /** Chunks that are lent at the moment. */
  int lent() {
    return made.get() - free.size() - forgotten.size();
  }
}
