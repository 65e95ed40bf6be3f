package io.mooring.backup;

import io.mooring.backup.bolt.BoltSize;
import io.mooring.backup.bolt.BoltSizer;
import io.mooring.backup.bolt.BoltWriter;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An {@link EtcdDatabase} as a file in chunks: the pages of the database, and their SHA-256 behind
 * them. The caller takes one chunk after the other. Only what a slice has produced is in memory,
 * which is about 1 MiB.
 *
 * <p>The first page of the file names pages behind it, so the content is listed twice: once to
 * compute the size, and once to write the pages.
 */
final class DatabaseStream implements AutoCloseable {

  /** The same as in etcd. */
  private static final int CHUNK_BYTES = 32 << 10;

  private final EtcdDatabase database;
  private final ArrayDeque<byte[]> chunks = new ArrayDeque<>();
  private final MessageDigest digest = newDigest();
  private final BoltSizer sizer = new BoltSizer();

  /** The first passage; null after it. */
  private EtcdDatabase.@Nullable Listing sizing;

  // The second passage.
  private EtcdDatabase.@Nullable Listing writing;
  private @Nullable BoltWriter writer;
  private long fileBytes;
  private long takenBytes;
  private byte[] chunk = new byte[CHUNK_BYTES];
  private int chunkBytes;
  private boolean written;
  private boolean digestTaken;

  /**
   * A part of the stream.
   *
   * @param bytes the caller owns them
   * @param remainingBytes pages that follow; 0 also for the digest, which is the last chunk
   */
  @SuppressWarnings("ArrayRecordComponent") // chunks are never compared
  record Chunk(byte[] bytes, long remainingBytes, boolean last) {}

  /**
   * Creates a stream.
   *
   * @param database is closed with this object
   */
  DatabaseStream(EtcdDatabase database) {
    this.database = database;
  }

  /** Does a slice of the work before the first chunk; returns whether it was the last. */
  boolean prepare() {
    EtcdDatabase.Listing listing = sizing;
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

  /** Returns the next chunk. It reads slices as long as there is none, so it may block. */
  Chunk next() {
    Check.that(!digestTaken, "a chunk after the last");
    while (chunks.isEmpty() && !written) {
      if (Check.present(writing, "not prepared").next()) {
        Check.present(writer, "not prepared").finish();
        written = true;
        if (chunkBytes > 0) {
          chunks.add(Arrays.copyOf(chunk, chunkBytes));
        }
      }
    }
    byte[] bytes = chunks.poll();
    if (bytes == null) {
      Check.that(takenBytes == fileBytes, "a file of another size", takenBytes, fileBytes);
      digestTaken = true;
      return new Chunk(digest.digest(), 0, true);
    }
    digest.update(bytes);
    takenBytes += bytes.length;
    return new Chunk(bytes, fileBytes - takenBytes, false);
  }

  /** See {@link EtcdDatabase#extend}. */
  void extend(long deadlineNs) {
    database.extend(deadlineNs);
  }

  @Override
  public void close() {
    database.close();
  }

  private void write(ByteBuffer pages) {
    while (pages.hasRemaining()) {
      int length = Math.min(pages.remaining(), CHUNK_BYTES - chunkBytes);
      pages.get(chunk, chunkBytes, length);
      chunkBytes += length;
      if (chunkBytes == CHUNK_BYTES) {
        chunks.add(chunk);
        chunk = new byte[CHUNK_BYTES];
        chunkBytes = 0;
      }
    }
  }

  private static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java platform has SHA-256", e);
    }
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
