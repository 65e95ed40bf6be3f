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
 * An {@link EtcdDatabase} as the messages of Maintenance.Snapshot: the pages of the database,
 * followed by their SHA-256. Only the output of one slice is in memory, which is about 1 MiB.
 *
 * <p>The first page of the file names pages behind it, so the content is listed twice: once to
 * compute the size, and once to write the pages.
 */
final class DatabaseStream implements AutoCloseable {

  /** The same as in etcd. */
  private static final int CHUNK_BYTES = 32 << 10;

  /** Chunks per batch: enough to amortize the thread handoff, but quick for a loop to send. */
  private static final int BATCH_CHUNKS = 8;

  /** Upper bound for the tags, the lengths and the remaining size in a message. */
  private static final int FRAMING_BYTES = 64;

  private final EtcdDatabase database;
  private final byte[] version;
  private final ArrayDeque<Chunk> chunks = new ArrayDeque<>();
  private final MessageDigest digest = Digests.sha256();
  private final BoltSizer sizer = new BoltSizer();

  /** The first passage; null after it. */
  private @Nullable DatabaseListing sizing;

  // The second passage.
  private @Nullable DatabaseListing writing;
  private @Nullable BoltWriter writer;
  private long fileBytes;
  private long writtenBytes;
  private @Nullable Chunk partial;
  private boolean written;
  private boolean digestTaken;

  /** An encoded message, and the position of its part of the file. */
  private record Chunk(WireBuffer message, int blobOffset, int blobBytes) {}

  /**
   * Creates a stream.
   *
   * @param database is closed with this object
   * @param version for the messages, such as {@code 3.7.0}
   */
  DatabaseStream(EtcdDatabase database, String version) {
    this.database = database;
    this.version = version.getBytes(StandardCharsets.UTF_8);
  }

  /** Does a slice of the work before the first chunk; returns whether it was the last. */
  boolean prepare() {
    DatabaseListing listing = sizing;
    if (listing == null) {
      if (database.prepare()) {
        sizing = database.list(new Sizes());
      }
      return false;
    }
    if (!listing.next()) {
      return false;
    }
    sizing = null;
    BoltSize size = sizer.finish();
    fileBytes = size.bytes();
    writer = new BoltWriter(size, this::write);
    writing = database.list(new Pages(writer));
    return true;
  }

  /** Returns the next messages. It reads slices until there is one, so it may block. */
  OutgoingDatabase.Batch next() {
    Check.that(!digestTaken, "a chunk after the last");
    while (chunks.isEmpty() && !written) {
      if (Check.present(writing, "not prepared").next()) {
        Check.present(writer, "not prepared").finish();
        Check.that(writtenBytes == fileBytes, "a file of another size", writtenBytes, fileBytes);
        written = true;
      }
    }
    if (chunks.isEmpty()) {
      digestTaken = true;
      byte[] hash = digest.digest();
      WireBuffer message = beginChunk(hash.length, 0).message;
      message.bytes(hash, 0, hash.length);
      endMessage(message);
      return new OutgoingDatabase.Batch(List.of(message), /* last= */ true);
    }
    List<WireBuffer> messages = new ArrayList<>(BATCH_CHUNKS);
    while (messages.size() < BATCH_CHUNKS && !chunks.isEmpty()) {
      Chunk chunk = chunks.remove();
      byte[] encoded = Check.present(chunk.message.onlyChunk(), "a message outgrew its buffer");
      digest.update(encoded, chunk.blobOffset, chunk.blobBytes);
      messages.add(chunk.message);
    }
    return new OutgoingDatabase.Batch(messages, /* last= */ false);
  }

  /** See {@link EtcdDatabase#extend}. */
  void extend(long deadlineNs) {
    database.extend(deadlineNs);
  }

  @Override
  public void close() {
    database.close();
  }

  /** Copies pages directly into the messages. */
  private void write(ByteBuffer pages) {
    while (pages.hasRemaining()) {
      Chunk chunk = partial;
      if (chunk == null) {
        long remainingBytes = fileBytes - writtenBytes;
        Check.that(remainingBytes > 0, "more pages than the computed size", fileBytes);
        int blobBytes = (int) Math.min(CHUNK_BYTES, remainingBytes);
        chunk = beginChunk(blobBytes, remainingBytes - blobBytes);
      }
      int missingBytes = chunk.blobOffset + chunk.blobBytes - chunk.message.size();
      int length = Math.min(pages.remaining(), missingBytes);
      chunk.message.bytes(pages.slice(pages.position(), length));
      pages.position(pages.position() + length);
      writtenBytes += length;
      partial = length < missingBytes ? chunk : null;
      if (partial == null) {
        endMessage(chunk.message);
        chunks.add(chunk);
      }
    }
  }

  private Chunk beginChunk(int blobBytes, long remainingBytes) {
    WireBuffer message = new WireBuffer(blobBytes + version.length + FRAMING_BYTES);
    message.int64Field(SnapshotResponse.REMAINING_BYTES_FIELD_NUMBER, remainingBytes);
    message.delimited(SnapshotResponse.BLOB_FIELD_NUMBER, blobBytes);
    return new Chunk(message, message.size(), blobBytes);
  }

  private void endMessage(WireBuffer message) {
    message.bytesField(SnapshotResponse.VERSION_FIELD_NUMBER, version);
  }

  private final class Sizes implements EtcdDatabase.Sink {
    @Override
    public void bucket(byte[] name) {
      sizer.bucket(name.length);
    }

    @Override
    public void entry(ByteBuffer key, ByteBuffer value) {
      sizer.entry(key.remaining(), value.remaining());
    }
  }

  private record Pages(BoltWriter writer) implements EtcdDatabase.Sink {
    @Override
    public void bucket(byte[] name) {
      writer.bucket(name);
    }

    @Override
    public void entry(ByteBuffer key, ByteBuffer value) {
      writer.entry(key, value);
    }
  }
}
