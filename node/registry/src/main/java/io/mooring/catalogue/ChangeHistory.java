package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.config.catalogue.Layout;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * The most recent changes, with consecutive sequence numbers. Immutable. A stream keeps only the
 * number of its next change, so nothing is buffered for a slow reader.
 *
 * @param end the sequence number of the next change
 * @param completeAfter the history contains every change after this revision
 */
public record ChangeHistory(PersistentTree<Change> changes, long end, long completeAfter) {

  static final ChangeHistory EMPTY = new ChangeHistory(PersistentTree.empty(), 0, 0);

  /** Returns the sequence number of the oldest change. */
  public long start() {
    return end - changes.size();
  }

  /**
   * Returns the change with a sequence number from {@link #start}, inclusive, to {@link #end},
   * exclusive.
   */
  public Change get(long number) {
    return changes.valueAt(number - start());
  }

  /**
   * Returns the sequence number of the first change after a revision, or {@link #end} if there is
   * none.
   */
  public long firstAfter(long revision) {
    long low = start();
    long high = end;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (get(middle).revision() > revision) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /**
   * Appends changes in revision order, and drops the oldest ones to stay within the limits. Not
   * thread-safe.
   */
  static final class Writer {

    private final long maxBytes;
    private final TreeEditor<Change> changes = PersistentTree.<Change>empty().edit();
    private long end;
    private long completeAfter;
    private long bytes;

    /**
     * The sequence numbers of the latest revision's arrivals and departures, each of which may be
     * half of a move.
     */
    private final Map<InstanceName, Long> moveCandidates = new HashMap<>();

    private long revision;

    Writer(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    /** Returns true if the change completed a move, and was merged with its other half. */
    boolean add(Change change) {
      if (change.revision() != revision || moveCandidates.size() > Limits.CATALOGUE_CHANGES) {
        moveCandidates.clear();
        revision = change.revision();
      }
      boolean moved = tryMergeMove(change);
      if (!moved) {
        changes.put(key(end++), change);
        bytes += change.sizeBytes();
      }
      while (changes.size() > Limits.CATALOGUE_CHANGES || bytes > maxBytes) {
        Change oldest =
            Check.present(
                changes.remove(key(end - changes.size())),
                "the oldest change is missing from the history");
        bytes -= oldest.sizeBytes();
        markIncompleteUpTo(oldest.revision());
      }
      return moved;
    }

    /**
     * Merges a change with the other half of a move, and returns whether it did. The Java client
     * changes an instance's status by moving its key between two prefixes in one transaction.
     * Readers should see that as one change, not as a departure and an arrival.
     */
    private boolean tryMergeMove(Change change) {
      Instance instance = change.instance();
      if (instance.source().layout() != Layout.MOORING
          || (change.before() != null && change.after() != null)) {
        return false;
      }
      InstanceName name = new InstanceName(change.service(), instance.id());
      Long number = moveCandidates.put(name, end);
      Change other = number == null ? null : changes.get(key(number));
      if (number == null || other == null || (other.after() == null) == (change.after() == null)) {
        return false;
      }
      Change departure = change.after() == null ? change : other;
      Change arrival = change.after() == null ? other : change;
      Change move =
          new Change(
              change.service(),
              departure.before(),
              arrival.after(),
              revision,
              change.unixMs(),
              null);
      changes.put(key(number), move);
      bytes += move.sizeBytes() - other.sizeBytes();
      moveCandidates.remove(name);
      return true;
    }

    /** Records that changes up to a revision may be missing. */
    void markIncompleteUpTo(long missedRevision) {
      completeAfter = Math.max(completeAfter, missedRevision);
    }

    long bytes() {
      return bytes;
    }

    ChangeHistory freeze() {
      moveCandidates.clear(); // published changes must not be merged later
      return new ChangeHistory(changes.freeze(), end, completeAfter);
    }

    private static byte[] key(long number) {
      return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }
  }
}
