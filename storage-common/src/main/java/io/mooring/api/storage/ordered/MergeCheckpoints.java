package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;

/**
 * Positions of a merge pass, each with the newest revision that the history had when the pass was
 * there. The pass merges the keys above such a position later, and so with all their changes up to
 * that revision, or with newer ones. Positions and revisions rise together. Part of {@link
 * StoreMeta} and stored with it.
 *
 * <pre>
 *   | count 4 | each: history through 8 | history weight 8 | position length 4 | position |
 * </pre>
 */
final class MergeCheckpoints {

  /** A longer position is not recorded, so that long keys do not make the stored record grow. */
  static final int MAX_POSITION_BYTES = 256;

  private static final int CHECKPOINT_BYTES = 2 * Long.BYTES + Integer.BYTES;

  /** A position in key order and the history when the pass was there. */
  @SuppressWarnings("ArrayRecordComponent") // never changed or compared
  record Checkpoint(byte[] position, long historyThrough, long historyWeight) {}

  private final ArrayDeque<Checkpoint> checkpoints = new ArrayDeque<>();

  /** Adds a checkpoint. It replaces an earlier one at the same position, which proves less. */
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

  /** Removes the checkpoints that prove nothing above a revision. */
  void dropThrough(long main) {
    Checkpoint first = checkpoints.peek();
    while (first != null && first.historyThrough() <= main) {
      checkpoints.remove();
      first = checkpoints.peek();
    }
  }

  /** History weight at the last checkpoint, or {@code otherwise} when there is none. */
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

  /** The checkpoints in rising order. */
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
