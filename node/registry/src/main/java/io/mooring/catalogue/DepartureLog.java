package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The deletions of instances that this member has applied or copied from other members, with their
 * causes. The departure log is separate from the {@link ChangeHistory}, because the history fills
 * up quickly with other changes and cannot accept earlier revisions. Each entry includes the
 * instance, so entries survive compaction.
 *
 * <p>When full, the departure log first evicts departures that are more than an hour old, and then
 * the oldest departures of the service that has the most. A mass expiry or a crash loop in one
 * service therefore does not displace the departures of the others.
 *
 * <p>Once the catalog has started, only its thread writes. The public methods are thread-safe.
 */
public final class DepartureLog {

  private static final long PROTECTED_AGE_MS = TimeUnit.HOURS.toMillis(1);

  /** The heap overhead of an entry: its cause and its index entries. */
  private static final int ENTRY_BYTES = 128;

  private final long maxBytes;
  private final LongSupplier unixMs;

  /** Keyed by {@link #positionOf}. */
  private final TreeEditor<Change> departures = PersistentTree.<Change>empty().edit();

  private volatile PersistentTree<Change> published = PersistentTree.empty();

  /** The positions of each service's departures. */
  private final Map<ServiceName, NavigableSet<byte[]>> byService = new HashMap<>();

  /** The values of {@link #byService}. Each must be removed from this set while it changes. */
  private final NavigableSet<NavigableSet<byte[]>> largestFirst =
      new TreeSet<>(
          Comparator.<NavigableSet<byte[]>>comparingInt(positions -> -positions.size())
              .thenComparing(NavigableSet::first, Arrays::compareUnsigned));

  private long bytes;

  DepartureLog(long maxBytes, LongSupplier unixMs) {
    this.maxBytes = maxBytes;
    this.unixMs = unixMs;
  }

  /**
   * Returns a departure's position: its revision and key, which identify it and give the same order
   * on all members.
   */
  public static byte[] positionOf(Change departure) {
    return position(departure.revision(), departure.instance().key());
  }

  private static byte[] position(long revision, byte[] key) {
    return ByteBuffer.allocate(Long.BYTES + key.length).putLong(revision).put(key).array();
  }

  /**
   * Returns a page of departures starting at a position, oldest first. The page ends once its size
   * reaches {@code maxPageBytes}.
   */
  public List<Change> pageFrom(byte[] position, long maxPageBytes) {
    List<Change> page = new ArrayList<>();
    long usedBytes = 0;
    TreeCursor<Change> cursor = published.cursor(position, null);
    while (usedBytes < maxPageBytes && cursor.next()) {
      page.add(cursor.value());
      usedBytes += sizeBytes(cursor.value());
    }
    return page;
  }

  /** Returns the departures up to and including a revision, newest first. */
  public List<Change> upTo(long revision) {
    List<Change> found = new ArrayList<>();
    TreeCursor<Change> cursor = published.cursor(new byte[0], position(revision + 1, new byte[0]));
    while (cursor.next()) {
      found.add(cursor.value());
    }
    Collections.reverse(found);
    return found;
  }

  /** Returns whether a departure happened in the last hour. */
  boolean isRecent(Change departure) {
    return unixMs.getAsLong() - departure.unixMs() <= PROTECTED_AGE_MS;
  }

  /**
   * Adds departures and publishes them together. If a departure is already logged, the record with
   * the earlier timestamp is kept, because a lagging member applies a delete late.
   */
  void addAll(Iterator<Change> added) {
    if (!added.hasNext()) {
      return;
    }
    while (added.hasNext()) {
      Change departure = added.next();
      byte[] position = positionOf(departure);
      Change existing = departures.get(position);
      if (existing == null || departure.unixMs() < existing.unixMs()) {
        if (existing != null) {
          remove(position);
        }
        add(position, departure);
      }
      while (bytes > maxBytes) {
        remove(nextToEvict());
      }
    }
    published = departures.freeze();
  }

  private byte[] nextToEvict() {
    TreeCursor<Change> oldest = departures.cursor(new byte[0], null);
    return oldest.next() && !isRecent(oldest.value()) ? oldest.key() : largestFirst.first().first();
  }

  private void add(byte[] position, Change departure) {
    departures.put(position, departure);
    bytes += sizeBytes(departure);
    NavigableSet<byte[]> positions =
        byService.computeIfAbsent(
            departure.service(), service -> new TreeSet<>(Arrays::compareUnsigned));
    if (!positions.isEmpty()) {
      largestFirst.remove(positions);
    }
    positions.add(position);
    largestFirst.add(positions);
  }

  private void remove(byte[] position) {
    Change departure = Check.present(departures.remove(position), "no departure at this position");
    bytes -= sizeBytes(departure);
    NavigableSet<byte[]> positions =
        Check.present(
            byService.get(departure.service()), "departure is missing from the per-service index");
    largestFirst.remove(positions);
    positions.remove(position);
    if (positions.isEmpty()) {
      byService.remove(departure.service());
    } else {
      largestFirst.add(positions);
    }
  }

  private static int sizeBytes(Change departure) {
    return ENTRY_BYTES + departure.instance().key().length + departure.sizeBytes();
  }

  long bytes() {
    return bytes;
  }
}
