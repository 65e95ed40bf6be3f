package io.mooring.peer;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of a Raft snapshot that the receiver has not yet acknowledged. If the connection
 * breaks, the sender resends them and continues, so a transfer that takes hours loses only a few
 * megabytes of progress.
 *
 * <pre>
 *   acknowledged, dropped | sent | unsent | not read yet
 *                           ^ first chunk of the next stream
 * </pre>
 *
 * <p>Confined to the peer event loop.
 */
public final class ChunkWindow {

  static final int MAX_CHUNKS = 64;

  /** A soft limit: the most recently added chunk may exceed it. */
  static final long MAX_BYTES = 4L << 20;

  private final ArrayDeque<byte[]> sent = new ArrayDeque<>();
  private final ArrayDeque<byte[]> unsent = new ArrayDeque<>();
  private long firstChunk;
  private long bytes;
  private boolean resumable;

  /** Adds the next chunk of the snapshot. */
  public void add(byte[] chunk) {
    unsent.add(chunk);
    bytes += chunk.length;
  }

  /** Returns the next chunk for the current stream, or null when all are sent. */
  public byte @Nullable [] poll() {
    byte[] chunk = unsent.poll();
    if (chunk != null) {
      sent.add(chunk);
    }
    return chunk;
  }

  /** Drops the chunks that the receiver has loaded. The count is from the start of the snapshot. */
  public void acknowledge(long loadedChunks) {
    resumable = true;
    while (firstChunk < loadedChunks && !sent.isEmpty()) {
      bytes -= sent.remove().length;
      firstChunk++;
    }
  }

  /**
   * Prepares for a new stream, which resends every chunk in the window.
   *
   * @return the number of the stream's first chunk
   */
  public long rewind() {
    while (!sent.isEmpty()) {
      unsent.addFirst(sent.removeLast());
    }
    return firstChunk;
  }

  /**
   * Whether the receiver has acknowledged any chunk, in which case it can resume on a new stream.
   */
  public boolean isResumable() {
    return resumable;
  }

  /** Whether the sender must wait for an acknowledgment before reading another chunk. */
  boolean isFull() {
    return bytes >= MAX_BYTES || sent.size() + unsent.size() >= MAX_CHUNKS;
  }
}
