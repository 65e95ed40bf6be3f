package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;

/**
 * Records the progress of a merge pass. Each checkpoint pairs a position (a key) with the newest
 * revision in the history when the pass was at that position. The pass merges higher keys later, so
 * their merged rows reflect at least all changes up to that revision. Positions and revisions
 * increase together.
 *
 * <p>The checkpoints are stored as part of {@link StoreMeta}. Widths are in bytes.
 *
 * <pre>
 *   | count 4 | each: history through 8 | history weight 8 | position length 4 | position |
 * </pre>
 */
final class MergeCheckpoints {

  /** Longer positions are not recorded, so that long keys do not inflate the stored record. */
  static final int MAX_POSITION_BYTES = 256;

  private static final int CHECKPOINT_BYTES = 2 * Long.BYTES + Integer.BYTES;

  /** A position in key order, and the state of the history when the pass was at that position. */
  @SuppressWarnings("ArrayRecordComponent") // never changed or compared
  record Checkpoint(byte[] position, long historyThrough, long historyWeight) {}

  private final ArrayDeque<Checkpoint> checkpoints = new ArrayDeque<>();

  /**
   * Adds a checkpoint. It replaces any earlier checkpoint at the same position, because that one
   * covers fewer revisions.
   */
  void add(byte[] position, long historyThrough, long historyWeight) {
    if (position.length > MAX_POSITION_BYTES) {
      return;
    }
    Checkpoint last = checkpoints.peekLast();
    if (last != null && Arrays.equals(last.position(), position)) {
      checkpoints.removeLast();
    }
    checkpoints.add(new Checkpoint(position, historyThrough, historyWeight));
  }

  /** Removes the checkpoints that cover no revision above {@code main}. */
  void dropThrough(long main) {
    Checkpoint first = checkpoints.peek();
    while (first != null && first.historyThrough() <= main) {
      checkpoints.remove();
      first = checkpoints.peek();
    }
  }

  /** Returns the history weight at the last checkpoint, or {@code otherwise} if there is none. */
  long lastWeight(long otherwise) {
    Checkpoint last = checkpoints.peekLast();
    return last == null ? otherwise : last.historyWeight();
  }

  /** Replaces these checkpoints with those of another pass. */
  void replaceWith(MergeCheckpoints other) {
    checkpoints.clear();
    checkpoints.addAll(other.checkpoints);
  }

  void clear() {
    checkpoints.clear();
  }

  /** Returns the checkpoints in ascending order. */
  Iterator<Checkpoint> iterator() {
    return checkpoints.iterator();
  }

  int storedBytes() {
    int bytes = Integer.BYTES;
    for (Checkpoint checkpoint : checkpoints) {
      bytes += CHECKPOINT_BYTES + checkpoint.position().length;
    }
    return bytes;
  }

  void write(ByteBuffer out) {
    out.putInt(checkpoints.size());
    for (Checkpoint checkpoint : checkpoints) {
      out.putLong(checkpoint.historyThrough()).putLong(checkpoint.historyWeight());
      out.putInt(checkpoint.position().length).put(checkpoint.position());
    }
  }

  void read(ByteBuffer in) {
    for (int left = in.getInt(); left > 0; left--) {
      long historyThrough = in.getLong();
      long historyWeight = in.getLong();
      byte[] position = new byte[in.getInt()];
      in.get(position);
      checkpoints.add(new Checkpoint(position, historyThrough, historyWeight));
    }
  }
}
