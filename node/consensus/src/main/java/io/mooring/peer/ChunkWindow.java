package io.mooring.peer;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of a snapshot that the receiver has not acknowledged yet. After a broken connection
 * the sender repeats them and goes on, so a transfer of hours loses a few megabytes.
 *
 * <pre>
 *   acknowledged, dropped | sent | unsent | not read yet
 *                           ^ first chunk of the next stream
 * </pre>
 *
 * <p>Confined to the peer loop.
 */
public final class ChunkWindow {

  static final int MAX_CHUNKS = 64;

  /** The last chunk may exceed it. */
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

  /** Drops the chunks that the receiver has loaded, counted from the start of the snapshot. */
  public void acknowledge(long loadedChunks) {
    resumable = true;
    while (firstChunk < loadedChunks && !sent.isEmpty()) {
      bytes -= sent.remove().length;
      firstChunk++;
    }
  }

  /**
   * Prepares a new stream, which repeats all chunks in the window.
   *
   * @return the number of its first chunk
   */
  public long rewind() {
    while (!sent.isEmpty()) {
      unsent.addFirst(sent.removeLast());
    }
    return firstChunk;
  }

  /** Whether the receiver has acknowledged a chunk, and so can continue on another stream. */
  public boolean isResumable() {
    return resumable;
  }

  /** Whether the sender must wait for an acknowledgement before it reads another chunk. */
  boolean isFull() {
    return bytes >= MAX_BYTES || sent.size() + unsent.size() >= MAX_CHUNKS;
  }
}
