package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Encodes one engine snapshot as a stream, on the thread that uses that snapshot. The caller pulls
 * the chunks one at a time. {@link TransferFormat} describes the layout.
 *
 * <p>A transfer that takes too long for a single snapshot, or needs more than one thread, uses
 * {@link RecordRange} and {@link ChunkEncoder} directly.
 */
public final class TransferWriter {

  private final Snapshot snapshot;
  private final ChunkEncoder encoder;
  private final RecordBuffer buffer;
  private final ArrayDeque<RecordRange> ranges;
  private boolean headerWritten;
  private boolean ended;

  /**
   * Creates a writer for a stream that ends with a digest.
   *
   * @param maxChunkBytes the chunk size limit; a single record that exceeds it gets a chunk of its
   *     own
   */
  public TransferWriter(Snapshot snapshot, int maxChunkBytes) {
    this(snapshot, maxChunkBytes, new ChunkEncoder());
  }

  private TransferWriter(Snapshot snapshot, int maxChunkBytes, ChunkEncoder encoder) {
    this.snapshot = snapshot;
    this.encoder = encoder;
    this.buffer = new RecordBuffer(maxChunkBytes);
    this.ranges = new ArrayDeque<>(RecordRange.all(snapshot, Long.MAX_VALUE));
  }

  /**
   * Creates a writer for one of this member's local files. It omits the digest, which would cost
   * more than all the other work.
   */
  public static TransferWriter ofFile(Snapshot snapshot, int maxChunkBytes) {
    return new TransferWriter(snapshot, maxChunkBytes, new ChunkEncoder(false));
  }

  public EngineState state() {
    return snapshot.state();
  }

  /** Returns the next chunk as a new array, or null after the last one. */
  public byte @Nullable [] nextChunk() {
    if (!headerWritten) {
      headerWritten = true;
      return encoder.header();
    }
    if (!ranges.isEmpty()) {
      while (!ranges.isEmpty() && ranges.element().read(snapshot, buffer)) {
        ranges.remove();
      }
      return encoder.chunk(buffer);
    }
    if (!ended) {
      ended = true;
      return encoder.end();
    }
    return null;
  }

  /**
   * Returns the SHA-256 of the content. Available only after the last chunk, and only for a stream
   * with a digest.
   */
  public byte[] contentDigest() {
    return encoder.contentDigest();
  }
}
