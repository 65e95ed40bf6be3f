package io.mooring.backup;

import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.util.Digests;
import io.mooring.backup.bolt.BoltSize;
import io.mooring.backup.bolt.BoltSizer;
import io.mooring.backup.bolt.BoltWriter;
import io.mooring.base.Check;
import io.mooring.base.WireBuffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes an {@link EtcdDatabase} as Maintenance.Snapshot messages: the database pages, followed by
 * their SHA-256. Only one slice's output, about 1 MiB, is in memory at a time.
 *
 * <p>The file's first page refers to later pages, so the content is traversed twice: once to verify
 * it and compute the size, and once to write the pages.
 */
final class BackupStream implements AutoCloseable {

  /** Matches etcd's chunk size. */
  private static final int CHUNK_BYTES = 32 << 10;

  /**
   * Chunks per batch: enough to amortize the thread handoff, but few enough for an event loop to
   * send quickly.
   */
  private static final int BATCH_CHUNKS = 8;

  /** Upper bound on the size of a message's tags, lengths and remaining-bytes field. */
  private static final int FRAMING_BYTES = 64;

  private final EtcdDatabase database;
  private final byte[] version;
  private final ArrayDeque<Chunk> chunks = new ArrayDeque<>();
  private final MessageDigest digest = Digests.sha256();
  private final BoltSizer sizer = new BoltSizer();

  /** The first pass, which computes the size. Null when it is not running. */
  private @Nullable DatabaseListing sizingPass;

  // The second pass, which writes the pages.
  private @Nullable DatabaseListing writingPass;
  private @Nullable BoltWriter writer;
  private long fileBytes;
  private long writtenBytes;
  private @Nullable Chunk partialChunk;
  private boolean allPagesWritten;
  private boolean digestSent;

  /** An encoded message, and the location of the file data within it. */
  private record Chunk(WireBuffer message, int blobOffset, int blobBytes) {}

  /**
   * Creates a stream.
   *
   * @param database closed together with this stream
   * @param version the version to report in the messages, such as {@code 3.7.0}
   */
  BackupStream(EtcdDatabase database, String version) {
    this.database = database;
    this.version = version.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Runs one slice of the work that precedes the first chunk. Returns true when that work is done.
   */
  boolean prepare() {
    DatabaseListing listing = sizingPass;
    if (listing == null) {
      if (database.prepare()) {
        sizingPass = database.list(new SizerSink());
      }
      return false;
    }
    if (!listing.next()) {
      return false;
    }
    sizingPass = null;
    BoltSize size = sizer.finish();
    fileBytes = size.bytes();
    writer = new BoltWriter(size, this::write);
    writingPass = database.list(new WriterSink(writer));
    return true;
  }

  /**
   * Returns the next messages. May block, because it reads slices until at least one message is
   * ready.
   */
  OutgoingBackup.Batch next() {
    Check.that(!digestSent, "next() called after the last chunk");
    while (chunks.isEmpty() && !allPagesWritten) {
      if (Check.present(writingPass, "not prepared").next()) {
        Check.present(writer, "not prepared").finish();
        Check.that(
            writtenBytes == fileBytes,
            "the bytes written differ from the computed file size",
            writtenBytes,
            fileBytes);
        allPagesWritten = true;
      }
    }
    if (chunks.isEmpty()) {
      digestSent = true;
      byte[] hash = digest.digest();
      WireBuffer message = beginChunk(hash.length, 0).message;
      message.writeBytes(hash, 0, hash.length);
      endMessage(message);
      return new OutgoingBackup.Batch(List.of(message), /* last= */ true);
    }
    List<WireBuffer> messages = new ArrayList<>(BATCH_CHUNKS);
    while (messages.size() < BATCH_CHUNKS && !chunks.isEmpty()) {
      Chunk chunk = chunks.remove();
      byte[] encoded = Check.present(chunk.message.onlyChunk(), "a message outgrew its buffer");
      digest.update(encoded, chunk.blobOffset, chunk.blobBytes);
      messages.add(chunk.message);
    }
    return new OutgoingBackup.Batch(messages, /* last= */ false);
  }

  /** See {@link EtcdDatabase#extendPin}. */
  void extendPin(long deadlineNs) {
    database.extendPin(deadlineNs);
  }

  @Override
  public void close() {
    database.close();
  }

  /** Copies pages directly into the messages. */
  private void write(ByteBuffer pages) {
    while (pages.hasRemaining()) {
      Chunk chunk = partialChunk;
      if (chunk == null) {
        long remainingBytes = fileBytes - writtenBytes;
        Check.that(remainingBytes > 0, "more pages than the computed size", fileBytes);
        int blobBytes = (int) Math.min(CHUNK_BYTES, remainingBytes);
        chunk = beginChunk(blobBytes, remainingBytes - blobBytes);
      }
      int missingBytes = chunk.blobOffset + chunk.blobBytes - chunk.message.size();
      int length = Math.min(pages.remaining(), missingBytes);
      chunk.message.writeBytes(pages.slice(pages.position(), length));
      pages.position(pages.position() + length);
      writtenBytes += length;
      partialChunk = length < missingBytes ? chunk : null;
      if (partialChunk == null) {
        endMessage(chunk.message);
        chunks.add(chunk);
      }
    }
  }

  private Chunk beginChunk(int blobBytes, long remainingBytes) {
    WireBuffer message = new WireBuffer(blobBytes + version.length + FRAMING_BYTES);
    message.writeInt64Field(SnapshotResponse.REMAINING_BYTES_FIELD_NUMBER, remainingBytes);
    message.beginDelimitedField(SnapshotResponse.BLOB_FIELD_NUMBER, blobBytes);
    return new Chunk(message, message.size(), blobBytes);
  }

  private void endMessage(WireBuffer message) {
    message.writeBytesField(SnapshotResponse.VERSION_FIELD_NUMBER, version);
  }

  private final class SizerSink implements EtcdDatabase.Sink {
    @Override
    public void beginBucket(byte[] name) {
      sizer.beginBucket(name.length);
    }

    @Override
    public void addEntry(ByteBuffer key, ByteBuffer value) {
      sizer.addEntry(key.remaining(), value.remaining());
    }
  }

  private record WriterSink(BoltWriter writer) implements EtcdDatabase.Sink {
    @Override
    public void beginBucket(byte[] name) {
      writer.beginBucket(name);
    }

    @Override
    public void addEntry(ByteBuffer key, ByteBuffer value) {
      writer.addEntry(key, value);
    }
  }
}
