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
 * The latest changes, numbered without gaps. Immutable. A stream keeps only the number of its next
 * change, so nothing is buffered for a slow reader.
 *
 * @param end the number of the next change
 * @param completeAfter it has each change after this revision
 */
public record History(PersistentTree<Change> changes, long end, long completeAfter) {

  static final History EMPTY = new History(PersistentTree.empty(), 0, 0);

  /** Returns the number of the oldest change. */
  public long start() {
    return end - changes.size();
  }

  /** Returns a change from {@link #start} to before {@link #end}. */
  public Change get(long number) {
    return changes.valueAt(number - start());
  }

  /** Returns the number of the first change after a revision; {@link #end} if there is none. */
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

  /** Appends changes in the order of their revisions, and drops the oldest. For one thread. */
  static final class Writer {

    private final long maxBytes;
    private final TreeEditor<Change> changes = PersistentTree.<Change>empty().edit();
    private long end;
    private long completeAfter;
    private long bytes;

    /** The arrivals and departures of the newest revision that may be one half of a move. */
    private final Map<InstanceName, Long> halves = new HashMap<>();

    private long revision;

    Writer(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    void add(Change change) {
      if (change.revision() != revision || halves.size() > Limits.CATALOGUE_CHANGES) {
        halves.clear();
        revision = change.revision();
      }
      if (!joinsMove(change)) {
        changes.put(key(end++), change);
        bytes += change.sizeBytes();
      }
      while (changes.size() > Limits.CATALOGUE_CHANGES || bytes > maxBytes) {
        Change oldest = Check.present(changes.remove(key(end - changes.size())), "a change");
        bytes -= oldest.sizeBytes();
        missedUpTo(oldest.revision());
      }
    }

    /**
     * The Java client changes a status by moving the key between two prefixes in one transaction.
     * To readers that is one change, and not a departure and an arrival.
     */
    private boolean joinsMove(Change change) {
      Instance instance = change.instance();
      if (instance.source().layout() != Layout.MOORING
          || (change.before() != null && change.after() != null)) {
        return false;
      }
      InstanceName name = new InstanceName(change.service(), instance.id());
      Long number = halves.put(name, end);
      Change other = number == null ? null : changes.get(key(number));
      if (number == null || other == null || (other.after() == null) == (change.after() == null)) {
        return false;
      }
      Change left = change.after() == null ? change : other;
      Change arrived = change.after() == null ? other : change;
      Change move =
          new Change(change.service(), left.before(), arrived.after(), revision, change.unixMs());
      changes.put(key(number), move);
      bytes += move.sizeBytes() - other.sizeBytes();
      halves.remove(name);
      return true;
    }

    /** Takes note that changes up to a revision may be absent. */
    void missedUpTo(long missed) {
      completeAfter = Math.max(completeAfter, missed);
    }

    long bytes() {
      return bytes;
    }

    History publish() {
      halves.clear(); // readers may have seen them
      return new History(changes.freeze(), end, completeAfter);
    }

    private static byte[] key(long number) {
      return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }
  }
}
