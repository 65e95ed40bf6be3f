package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * The store's state record. Every store transaction rewrites it, so it is always consistent with
 * the data. Once the store is open, it is confined to the writer thread. Widths are in bytes.
 *
 * <pre>
 *   | crc 4 | format 4 | numbers 8 each, in the order of the fields below
 *   | pass position length 4 | pass position | checkpoints: last pass | current pass
 *   | format 3: truncated below 8 |
 * </pre>
 */
final class StoreMeta {

  /**
   * The format version of everything that this package stores, for a store that is {@link
   * #pruning}.
   */
  static final int FORMAT_VERSION = 3;

  /** The format version of a store that is not pruning. Older releases can open it. */
  static final int INLINE_FORMAT_VERSION = 2;

  static final byte[] KEY = "state".getBytes(StandardCharsets.US_ASCII);

  private static final int RECORD_WEIGHT = 256;
  private static final int LONG_FIELD_COUNT = 20;
  private static final int FIXED_BYTES = Integer.BYTES * 2 + LONG_FIELD_COUNT * Long.BYTES;

  long appliedIndex;
  long appliedTerm;

  long revision = 1;

  /**
   * Main revision of the last change in the history. It is lower than {@link #revision} only after
   * a Raft snapshot or backup has been loaded.
   */
  long historyThrough = 1;

  long compactRevision = -1;
  long keyCount;

  /** Key and payload bytes written over the store's lifetime. */
  long writtenBytes;

  /** The part of {@link #writtenBytes} that compaction has removed. */
  long reclaimedBytes;

  /**
   * The history is complete from this main revision on. Below it, only the rows in {@code BASE} and
   * those kept by pruning remain.
   */
  long historyFrom;

  /**
   * {@link #reclaimedBytes} accounts for the versions replaced by changes up to this main revision.
   */
  long countedThrough;

  /**
   * Every change up to this main revision is merged into {@code latest}, or a later change of its
   * key is.
   */
  long mergedThrough = 1;

  /** {@link #historyThrough} at the start of the current merge pass. */
  long passFrom = 1;

  /**
   * Highest main revision of any tombstone ever written to {@code DEAD}, or 0 if there has been
   * none.
   */
  long highestTombstoneMain;

  /**
   * The main revision up to which compaction is removing history. Equals {@link #historyFrom} when
   * compaction is idle.
   */
  long compactTarget;

  /** The number of the current {@link Compactor.Phase}. */
  long compactPhase;

  /** The last revision that the current compaction phase has processed. */
  long compactMain;

  long compactSub;

  /** The replay cost, in bytes, of all history ever written; see {@link #weightOf}. */
  long historyWeight;

  /** {@link #historyWeight} at {@link #mergedThrough}. */
  long mergedWeight;

  /** {@link #historyWeight} at {@link #passFrom}. */
  long passWeight;

  /**
   * Whether {@code latest} may refer to values in the history, in which case compaction must prune
   * the history instead of truncating it. Once set, it is never cleared.
   */
  boolean pruning;

  /** If {@link #pruning} is set, the history has no rows below this main revision. */
  long truncatedBelow;

  /** The last key that the current pass has merged. */
  byte[] passPosition = Row.NO_BYTES;

  /** Checkpoints of the previous pass, for the keys that the current pass has not reached yet. */
  final MergeCheckpoints lastPassCheckpoints = new MergeCheckpoints();

  /** Checkpoints of the current pass. */
  final MergeCheckpoints checkpoints = new MergeCheckpoints();

  /** Returns the replay cost of one change: its size plus a fixed per-record overhead. */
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
      highestTombstoneMain,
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

  /** Writes this record in a transaction, using the codec's buffer. */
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

  /** Returns the store's format version as of this record. */
  int format() {
    return pruning ? FORMAT_VERSION : INLINE_FORMAT_VERSION;
  }

  /**
   * Reads a store's state record, or returns the initial record for an empty store. Rejects
   * unsupported formats.
   */
  static StoreMeta read(StoreView view, String storeName) {
    StoreMeta meta = new StoreMeta();
    ByteBuffer in = view.get(Space.META, KEY);
    if (in == null) {
      return meta;
    }
    // Verify the checksum first, so that a flipped bit is not mistaken for another format.
    if (in.remaining() < Integer.BYTES * 2 || in.getInt(in.position()) != checksum(in)) {
      throw corrupt(storeName);
    }
    int format = in.getInt(in.position() + Integer.BYTES);
    if (format != FORMAT_VERSION && format != INLINE_FORMAT_VERSION) {
      boolean newer = format > FORMAT_VERSION;
      throw new EngineException(
          EngineException.Kind.INCOMPATIBLE,
          storeName
              + " was written in format "
              + format
              + (newer ? ", newer than format " : ", older than format ")
              + FORMAT_VERSION
              + " used by this release; run the "
              + (newer ? "newer release" : "release that wrote it"),
          null);
    }
    if (in.remaining() < FIXED_BYTES) {
      throw corrupt(storeName);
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
    highestTombstoneMain = in.getLong();
    compactTarget = in.getLong();
    compactPhase = in.getLong();
    compactMain = in.getLong();
    compactSub = in.getLong();
    historyWeight = in.getLong();
    mergedWeight = in.getLong();
    passWeight = in.getLong();
  }

  private static EngineException corrupt(String storeName) {
    return new EngineException(
        EngineException.Kind.CORRUPT,
        "the state record of " + storeName + " does not match its checksum",
        null);
  }

  private static int checksum(ByteBuffer record) {
    CRC32C crc = new CRC32C();
    ByteBuffer covered = record.duplicate();
    crc.update(covered.position(record.position() + Integer.BYTES));
    return (int) crc.getValue();
  }
}
