package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.util.Digests;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates the chunks of a stream in order. At the first deviation from {@link
 * TransferFormat}, it rejects the stream with an exception that describes the problem. The caller
 * must then delete the engine into which the stream was being loaded.
 *
 * <p>Not thread-safe. A reader that loads an engine runs on that engine's apply thread.
 */
public final class TransferReader implements AutoCloseable {

  private final TransferSink sink;

  /** Null unless the stream ends with a digest or the caller asked for one. */
  private @Nullable MessageDigest digest;

  private boolean endsWithDigest;

  private boolean headerSeen;
  private int sequence;
  private long records;
  private byte lastKind;
  private int lastTable;
  private byte @Nullable [] lastKey;
  private Revision lastRevision = new Revision(-1, 0);
  private @Nullable EngineState state;
  private byte @Nullable [] contentDigest;
  private boolean complete;
  private boolean finished;

  private TransferReader(TransferSink sink) {
    this.sink = sink;
  }

  /** Returns a reader that loads the stream into an empty engine. */
  public static TransferReader into(MvccEngine engine) {
    return new TransferReader(new EngineLoader(engine));
  }

  /** Returns a reader that only validates the stream. */
  public static TransferReader verifying() {
    return new TransferReader(TransferSink.DISCARDING);
  }

  /**
   * Returns a reader that validates the stream and computes its digest, even for a checkpoint file,
   * which does not contain one.
   */
  public static TransferReader digesting() {
    TransferReader reader = verifying();
    reader.digest = Digests.sha256();
    return reader;
  }

  /**
   * Returns the length of the next chunk, for callers that split a file or a connection's bytes
   * into chunks. The value has not been verified yet, so check it against a limit before allocating
   * memory.
   *
   * @param first whether this is the first chunk of the stream
   * @param lengthPrefix the first 4 bytes of the chunk
   * @return the length of the whole chunk, including those bytes; may exceed {@link
   *     Integer#MAX_VALUE} if the stream is corrupt
   */
  public static long chunkBytes(boolean first, int lengthPrefix) {
    return first
        ? TransferFormat.HEADER_BYTES
        : Integer.toUnsignedLong(lengthPrefix) + TransferFormat.CHUNK_OVERHEAD_BYTES;
  }

  /** Reads the next chunk. The array is not retained. */
  public void accept(byte[] chunk) {
    if (finished) {
      throw reject(TransferFormat.corrupt("unexpected trailing bytes"));
    }
    try {
      if (headerSeen) {
        readChunk(chunk);
      } else {
        readHeader(chunk);
        headerSeen = true;
      }
    } catch (EngineException e) {
      throw reject(e);
    } catch (BufferUnderflowException e) {
      throw reject(TransferFormat.corrupt("chunk " + sequence + " ends inside a record"));
    }
  }

  /** Returns whether the last chunk has been read and the whole stream is valid. */
  public boolean complete() {
    return complete;
  }

  /**
   * Checks that the stream is complete, and throws if it was truncated.
   *
   * @return the engine state recorded in the stream
   */
  public EngineState finish() {
    EngineState streamState = state;
    if (!complete() || streamState == null) {
      throw reject(
          TransferFormat.corrupt(
              "truncated after chunk " + sequence + " (" + records + " records)"));
    }
    return streamState;
  }

  /**
   * Returns the SHA-256 of the content, which is the same for equal content. Available once {@link
   * #complete()} is true. For a {@code memory} engine checkpoint, it is available only from a
   * {@link #digesting} reader.
   */
  public byte[] contentDigest() {
    byte[] sha256Digest = contentDigest;
    if (sha256Digest == null) {
      throw new IllegalStateException("the stream has not ended, or has no digest");
    }
    return sha256Digest.clone();
  }

  /** Returns the number of records read so far. */
  public long recordCount() {
    return records;
  }

  /** Abandons the stream if it is incomplete. */
  @Override
  public void close() {
    if (!finished) {
      finished = true;
      sink.abandon();
    }
  }

  private EngineException reject(EngineException cause) {
    close();
    complete = false;
    contentDigest = null;
    return cause;
  }

  private void readHeader(byte[] chunk) {
    if (chunk.length != TransferFormat.HEADER_BYTES) {
      throw TransferFormat.corrupt("invalid header size: " + chunk.length + " bytes");
    }
    ByteBuffer header = ByteBuffer.wrap(chunk);
    long magic = header.getLong();
    if (magic != TransferFormat.DIGESTED_MAGIC && magic != TransferFormat.FILE_MAGIC) {
      throw TransferFormat.corrupt("not a transfer stream (wrong magic)");
    }
    int version = header.getInt();
    if (header.getInt() != TransferFormat.crc(chunk, 0, 12)) {
      throw TransferFormat.corrupt("checksum mismatch in the header");
    }
    if (version > TransferFormat.VERSION) {
      throw new EngineException(
          EngineException.Kind.INCOMPATIBLE,
          "transfer stream was written in format version "
              + version
              + ", but this release supports only up to "
              + TransferFormat.VERSION,
          null);
    }
    if (magic == TransferFormat.DIGESTED_MAGIC) {
      endsWithDigest = true;
      digest = Digests.sha256();
    }
  }

  private void readChunk(byte[] chunk) {
    sequence++;
    int end = chunk.length - 4;
    if (end < TransferFormat.CHUNK_HEADER_BYTES) {
      throw TransferFormat.corrupt(
          "chunk " + sequence + " is too short: " + chunk.length + " bytes");
    }
    ByteBuffer in = ByteBuffer.wrap(chunk);
    if (in.getInt(end) != TransferFormat.crc(chunk, 0, end)) {
      throw TransferFormat.corrupt("checksum mismatch in chunk " + sequence);
    }
    if (in.getInt() != end - TransferFormat.CHUNK_HEADER_BYTES) {
      throw TransferFormat.corrupt("invalid length of chunk " + sequence);
    }
    int found = in.getInt();
    if (found != sequence) {
      throw TransferFormat.corrupt("received chunk " + found + ", expected chunk " + sequence);
    }
    in.limit(end);
    while (in.hasRemaining()) {
      if (complete()) {
        throw TransferFormat.corrupt("records after the end marker");
      }
      byte kind = in.get();
      if (kind == TransferFormat.END) {
        digestRecords(chunk, in.position() - 1);
      } else {
        records++;
      }
      readRecord(kind, in);
    }
    if (!complete()) {
      digestRecords(chunk, end);
    }
  }

  /** Hashes a chunk's records in one call, which is faster than one call per record. */
  private void digestRecords(byte[] chunk, int end) {
    if (digest != null) {
      digest.update(
          chunk, TransferFormat.CHUNK_HEADER_BYTES, end - TransferFormat.CHUNK_HEADER_BYTES);
    }
  }

  private void readRecord(byte kind, ByteBuffer in) {
    boolean isChange = kind == TransferFormat.PUT || kind == TransferFormat.TOMBSTONE;
    boolean afterChange = lastKind == TransferFormat.PUT || lastKind == TransferFormat.TOMBSTONE;
    if ((state == null) != (kind == TransferFormat.STATE)
        || (kind < lastKind && !(isChange && afterChange))) {
      throw TransferFormat.corrupt("unexpected record kind " + kind + " after kind " + lastKind);
    }
    switch (kind) {
      case TransferFormat.STATE -> readState(in);
      case TransferFormat.ROW -> readRow(in);
      case TransferFormat.SEED, TransferFormat.PUT -> readVersion(kind, in);
      case TransferFormat.TOMBSTONE -> readTombstone(in);
      case TransferFormat.END -> readEnd(in);
      default -> throw TransferFormat.corrupt("unknown record kind " + kind);
    }
    lastKind = kind;
  }

  private void readState(ByteBuffer in) {
    EngineState declared =
        new EngineState(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), 0);
    boolean valid =
        declared.appliedIndex() >= 0
            && declared.revision() >= 1
            && declared.compactRevision() >= -1
            && declared.compactRevision() <= declared.revision();
    if (!valid) {
      throw TransferFormat.corrupt("invalid state " + declared);
    }
    state = declared;
    sink.begin(declared);
  }

  private void readRow(ByteBuffer in) {
    int id = in.get();
    int keyBytes = in.getInt();
    int valueBytes = in.getInt();
    byte[] key = readBytes(in, keyBytes);
    byte[] value = readBytes(in, valueBytes);
    if (id != lastTable) {
      lastKey = null;
    }
    if (id < lastTable || !isAfterLastKey(key)) {
      throw TransferFormat.corrupt("rows out of order in table " + id);
    }
    lastTable = id;
    lastKey = key;
    sink.row(tableById(id), key, value);
  }

  private static Table tableById(int id) {
    for (Table table : Table.values()) {
      if (table.id() == id) {
        return table;
      }
    }
    throw TransferFormat.corrupt("unknown table " + id);
  }

  private void readVersion(byte kind, ByteBuffer in) {
    Revision at = new Revision(in.getLong(), in.getInt());
    long createRevision = in.getLong();
    long version = in.getLong();
    long leaseId = in.getLong();
    int keyBytes = in.getInt();
    int payloadBytes = in.getInt();
    byte[] key = readBytes(in, keyBytes);
    byte[] payload = readBytes(in, payloadBytes);
    if (key.length == 0 || version < 1 || createRevision < 1 || createRevision > at.main()) {
      throw TransferFormat.corrupt(
          "invalid key record: version " + version + " at revision " + at.main());
    }
    if (kind == TransferFormat.PUT) {
      checkChangeOrder(at);
      sink.put(at, key, createRevision, version, leaseId, payload);
      return;
    }
    if (lastKind != TransferFormat.SEED) {
      lastKey = null;
    }
    if (!isAfterLastKey(key) || at.main() >= declaredState().compactRevision()) {
      throw TransferFormat.corrupt("versions out of order below the compact revision");
    }
    lastKey = key;
    sink.seed(at, key, createRevision, version, leaseId, payload);
  }

  private void readTombstone(ByteBuffer in) {
    Revision at = new Revision(in.getLong(), in.getInt());
    byte[] key = readBytes(in, in.getInt());
    checkChangeOrder(at);
    sink.tombstone(at, key);
  }

  private void checkChangeOrder(Revision at) {
    boolean readable =
        at.main() >= declaredState().compactRevision() && at.main() <= declaredState().revision();
    if (!readable || at.compareTo(lastRevision) <= 0) {
      throw TransferFormat.corrupt(
          "changes out of order at revision " + at.main() + "." + at.sub());
    }
    lastRevision = at;
  }

  private void readEnd(ByteBuffer in) {
    long declaredRecords = in.getLong();
    byte @Nullable [] declaredDigest =
        endsWithDigest ? readBytes(in, TransferFormat.DIGEST_BYTES) : null;
    if (declaredRecords != records) {
      throw TransferFormat.corrupt(
          records + " records were read, but " + declaredRecords + " were expected");
    }
    byte @Nullable [] computed = digest == null ? null : digest.digest();
    if (endsWithDigest && !Arrays.equals(declaredDigest, computed)) {
      throw TransferFormat.corrupt("stream digest mismatch");
    }
    if (in.hasRemaining()) {
      throw TransferFormat.corrupt("records after the end marker");
    }
    sink.end(declaredState());
    contentDigest = computed;
    complete = true;
    finished = true;
  }

  private EngineState declaredState() {
    EngineState declared = state;
    if (declared == null) {
      throw TransferFormat.corrupt("missing initial state record");
    }
    return declared;
  }

  private boolean isAfterLastKey(byte[] key) {
    byte[] before = lastKey;
    return before == null || Arrays.compareUnsigned(before, key) < 0;
  }

  /**
   * Reads bytes from the chunk, checking the length against what remains before allocating memory.
   */
  private static byte[] readBytes(ByteBuffer in, int length) {
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
