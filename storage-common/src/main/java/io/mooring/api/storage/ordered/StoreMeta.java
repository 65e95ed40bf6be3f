package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * The state record of a store. Every store transaction rewrites it, so it always agrees with the
 * data. After opening it belongs to the writer thread.
 *
 * <pre>
 *   | crc 4 | format 4 | numbers 8 each, in the order of the fields below
 *   | pass position length 4 | pass position | checkpoints: last pass | current pass
 *   | format 3: truncated below 8 |
 * </pre>
 */
final class StoreMeta {

  /** Version of the stored format of this whole package, for a store that is {@link #pruning}. */
  static final int FORMAT_VERSION = 3;

  /** Any other store keeps this format, which older releases can open. */
  static final int INLINE_FORMAT_VERSION = 2;

  static final byte[] KEY = "state".getBytes(StandardCharsets.US_ASCII);

  private static final int RECORD_WEIGHT = 256;
  private static final int NUMBERS = 20;
  private static final int FIXED_BYTES = Integer.BYTES * 2 + NUMBERS * Long.BYTES;

  long appliedIndex;
  long appliedTerm;

  long revision = 1;

  /**
   * Main revision of the last change in the history. It is below {@link #revision} only after a
   * transfer.
   */
  long historyThrough = 1;

  long compactRevision = -1;
  long keyCount;

  /** Key and payload bytes written in the whole life of the store. */
  long writtenBytes;

  /** The part of {@link #writtenBytes} that compaction has removed. */
  long reclaimedBytes;

  /**
   * The history is complete from this main revision; below it there are only the rows of {@code
   * BASE}, and those that pruning has left.
   */
  long historyFrom;

  /**
   * {@link #reclaimedBytes} includes the versions that changes up to this main revision replaced.
   */
  long countedThrough;

  /**
   * Every change up to this main revision is merged into {@code latest}, or a later one of its key
   * is.
   */
  long mergedThrough = 1;

  /** {@link #historyThrough} at the start of the current merge pass. */
  long passFrom = 1;

  /** Highest main revision of any tombstone that was written to {@code DEAD}; 0 for none. */
  long highestDead;

  /**
   * The main revision up to which compaction is removing history; {@link #historyFrom} when idle.
   */
  long compactTarget;

  /** The number of the current {@link Compactor.Phase}. */
  long compactPhase;

  /** The last revision key that this phase has processed. */
  long compactMain;

  long compactSub;

  /** The replay cost of the whole history ever written, in bytes; see {@link #weightOf}. */
  long historyWeight;

  /** {@link #historyWeight} at {@link #mergedThrough}. */
  long mergedWeight;

  /** {@link #historyWeight} at {@link #passFrom}. */
  long passWeight;

  /**
   * Whether {@code latest} may refer to values in the history, so that compaction must prune the
   * history instead of truncating it. It never becomes false again.
   */
  boolean pruning;

  /** Once {@link #pruning}: the history has no row below this main revision. */
  long truncatedBelow;

  /** The last key that the current pass has merged. */
  byte[] passPosition = Row.NO_BYTES;

  /** Checkpoints of the previous pass, for the keys that the current pass has not reached yet. */
  final MergeCheckpoints lastPassCheckpoints = new MergeCheckpoints();

  /** Checkpoints of the current pass. */
  final MergeCheckpoints checkpoints = new MergeCheckpoints();

  /** The replay cost of one change: its bytes plus a constant for the work. */
  static long weightOf(int logicalBytes) {
    return (long) RECORD_WEIGHT + logicalBytes;
  }

  private long[] numbers() {
    return new long[] {
      appliedIndex,
      appliedTerm,
      revision,
      historyThrough,
      compactRevision,
      keyCount,
      writtenBytes,
      reclaimedBytes,
      historyFrom,
      countedThrough,
      mergedThrough,
      passFrom,
      highestDead,
      compactTarget,
      compactPhase,
      compactMain,
      compactSub,
      historyWeight,
      mergedWeight,
      passWeight
    };
  }

  EngineState state() {
    return new EngineState(
        appliedIndex,
        appliedTerm,
        revision,
        compactRevision,
        keyCount,
        writtenBytes - reclaimedBytes);
  }

  /** Writes the record into a transaction, using the buffer of the codec. */
  void write(StoreTxn txn, RecordCodec codec) {
    int bytes = FIXED_BYTES + Integer.BYTES + passPosition.length;
    bytes += lastPassCheckpoints.storedBytes() + checkpoints.storedBytes() + Long.BYTES;
    ByteBuffer out = codec.buffer(bytes);
    out.putInt(0).putInt(format());
    for (long number : numbers()) {
      out.putLong(number);
    }
    out.putInt(passPosition.length).put(passPosition);
    lastPassCheckpoints.write(out);
    checkpoints.write(out);
    if (pruning) {
      out.putLong(truncatedBelow);
    }
    out.flip();
    out.putInt(0, checksum(out));
    txn.put(Space.META, KEY, out);
  }

  /** The version of the format that the store has once this record is written. */
  int format() {
    return pruning ? FORMAT_VERSION : INLINE_FORMAT_VERSION;
  }

  /** Reads the record of a store, or creates that of an empty store. Refuses other formats. */
  static StoreMeta read(StoreView view, String where) {
    StoreMeta meta = new StoreMeta();
    ByteBuffer in = view.get(Space.META, KEY);
    if (in == null) {
      return meta;
    }
    // The checksum comes first, or a flipped bit would look like another format.
    if (in.remaining() < Integer.BYTES * 2 || in.getInt(in.position()) != checksum(in)) {
      throw damaged(where);
    }
    int format = in.getInt(in.position() + Integer.BYTES);
    if (format != FORMAT_VERSION && format != INLINE_FORMAT_VERSION) {
      boolean newer = format > FORMAT_VERSION;
      throw new EngineException(
          EngineException.Kind.INCOMPATIBLE,
          where
              + " was written in format "
              + format
              + (newer ? ", newer than format " : ", older than format ")
              + FORMAT_VERSION
              + " used by this release; run the "
              + (newer ? "newer release" : "release that wrote it"),
          null);
    }
    if (in.remaining() < FIXED_BYTES) {
      throw damaged(where);
    }
    in.position(in.position() + Integer.BYTES * 2);
    meta.readNumbers(in);
    meta.passPosition = new byte[in.getInt()];
    in.get(meta.passPosition);
    meta.lastPassCheckpoints.read(in);
    meta.checkpoints.read(in);
    if (format == FORMAT_VERSION) {
      meta.pruning = true;
      meta.truncatedBelow = in.getLong();
    }
    return meta;
  }

  private void readNumbers(ByteBuffer in) {
    appliedIndex = in.getLong();
    appliedTerm = in.getLong();
    revision = in.getLong();
    historyThrough = in.getLong();
    compactRevision = in.getLong();
    keyCount = in.getLong();
    writtenBytes = in.getLong();
    reclaimedBytes = in.getLong();
    historyFrom = in.getLong();
    countedThrough = in.getLong();
    mergedThrough = in.getLong();
    passFrom = in.getLong();
    highestDead = in.getLong();
    compactTarget = in.getLong();
    compactPhase = in.getLong();
    compactMain = in.getLong();
    compactSub = in.getLong();
    historyWeight = in.getLong();
    mergedWeight = in.getLong();
    passWeight = in.getLong();
  }

  private static EngineException damaged(String where) {
    return new EngineException(
        EngineException.Kind.CORRUPT,
        "the state record of " + where + " does not match its checksum",
        null);
  }

  private static int checksum(ByteBuffer record) {
    CRC32C crc = new CRC32C();
    ByteBuffer covered = record.duplicate();
    crc.update(covered.position(record.position() + Integer.BYTES));
    return (int) crc.getValue();
  }
}
