package io.mooring.watch;

import io.mooring.apply.ChangeEvent;
import io.mooring.apply.RevisionEvents;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/**
 * A hub's most recent events, shared by all its watchers. The hub keeps advancing while a watcher
 * reads history from the engine. The remaining events are then served from here in the same event
 * loop task, so the watcher can reach the hub's revision even while writes continue.
 *
 * <p>Confined to the hub's event loop.
 */
final class RecentEvents {

  private final int maxRevisions;
  private final long maxBytes;
  private final ArrayDeque<RevisionEvents> revisions = new ArrayDeque<>();
  private long bytes;
  private long coveredFrom;
  private long prevKvKnownFrom;

  /**
   * Creates an empty buffer.
   *
   * @param nextRevision the first revision that will be added
   */
  RecentEvents(int maxRevisions, long maxBytes, long nextRevision) {
    this.maxRevisions = maxRevisions;
    this.maxBytes = maxBytes;
    reset(nextRevision);
  }

  /** Removes all events. */
  void reset(long nextRevision) {
    revisions.clear();
    bytes = 0;
    coveredFrom = nextRevision;
    prevKvKnownFrom = nextRevision;
  }

  /** Adds the next revision, and evicts the oldest ones to stay within the limits. */
  void add(RevisionEvents added) {
    revisions.addLast(added);
    bytes += added.sizeBytes();
    if (!prevKvKnown(added)) {
      prevKvKnownFrom = added.revision() + 1;
    }
    while (revisions.size() > maxRevisions || bytes > maxBytes) {
      RevisionEvents oldest = revisions.removeFirst();
      bytes -= oldest.sizeBytes();
      coveredFrom = oldest.revision() + 1;
    }
  }

  /**
   * Returns whether the buffer has all events starting at a revision, including their previous
   * values if {@code prevKv} is set.
   */
  boolean covers(long fromRevision, boolean prevKv) {
    return fromRevision >= coveredFrom && (!prevKv || fromRevision >= prevKvKnownFrom);
  }

  /**
   * Returns up to {@code maxCount} revisions that have events, in ascending order starting at
   * {@code revision}.
   */
  List<RevisionEvents> from(long revision, int maxCount) {
    ArrayList<RevisionEvents> found = new ArrayList<>();
    // Most requests are for the latest revisions, so search backward and then reverse.
    Iterator<RevisionEvents> newestFirst = revisions.descendingIterator();
    while (newestFirst.hasNext()) {
      RevisionEvents next = newestFirst.next();
      if (next.revision() < revision) {
        break;
      }
      found.add(next);
    }
    Collections.reverse(found);
    return found.size() > maxCount ? found.subList(0, maxCount) : found;
  }

  private static boolean prevKvKnown(RevisionEvents revision) {
    List<ChangeEvent> events = revision.events();
    for (int i = 0; i < events.size(); i++) {
      if (!events.get(i).prevKvKnown()) {
        return false;
      }
    }
    return true;
  }
}
