package io.mooring.machine.mvcc;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads one revision with later changes overlaid on it, which is the state that an operation in the
 * middle of a transaction sees. Confined to the reading thread. Does not close the underlying
 * reader.
 */
final class OverlaidReader implements VersionReader {

  private final VersionReader reader;
  private final long revision;

  /** The keys that were put and not subsequently deleted. */
  private final TreeMap<byte[], Version> puts = new TreeMap<>(Arrays::compareUnsigned);

  /**
   * The deleted ranges, keyed by their first key. They are disjoint and have exclusive ends, and
   * the last may be unbounded.
   */
  private final TreeMap<byte[], KeyRange> deleted = new TreeMap<>(Arrays::compareUnsigned);

  /** Overlays the changes, in order, on a reader's revision. */
  OverlaidReader(VersionReader reader, long revision, List<DeferredReads.Change> changes) {
    this.reader = reader;
    this.revision = revision;
    for (DeferredReads.Change change : changes) {
      Version put = change.put();
      if (put != null) {
        puts.put(put.key(), put);
      } else if (!change.keys().isEmpty()) {
        delete(change.keys());
      }
    }
  }

  private void delete(KeyRange keys) {
    byte[] from = keys.from();
    byte[] to = keys.point() ? KeyRange.successor(from) : keys.to();
    (to == null ? puts.tailMap(from, true) : puts.subMap(from, true, to, false)).clear();
    // Merge with all overlapping or adjacent ranges.
    Map.Entry<byte[], KeyRange> before = deleted.floorEntry(from);
    if (before != null && reaches(before.getValue().to(), from)) {
      from = before.getKey();
      to = laterEnd(to, before.getValue().to());
    }
    Map.Entry<byte[], KeyRange> next = deleted.ceilingEntry(from);
    while (next != null && reaches(to, next.getKey())) {
      to = laterEnd(to, next.getValue().to());
      deleted.remove(next.getKey());
      next = deleted.ceilingEntry(from);
    }
    deleted.put(from, new KeyRange(from, to, false));
  }

  private static boolean reaches(byte @Nullable [] end, byte[] key) {
    return end == null || Arrays.compareUnsigned(end, key) >= 0;
  }

  private static byte @Nullable [] laterEnd(byte @Nullable [] a, byte @Nullable [] b) {
    if (a == null || b == null) {
      return null;
    }
    return Arrays.compareUnsigned(a, b) >= 0 ? a : b;
  }

  /** Returns whether a change hides the stored version of a key. */
  private boolean isShadowed(byte[] key) {
    if (puts.containsKey(key)) {
      return true;
    }
    Map.Entry<byte[], KeyRange> range = deleted.floorEntry(key);
    return range != null && range.getValue().contains(key);
  }

  @Override
  public EngineState state() {
    return reader.state();
  }

  @Override
  public @Nullable Version get(byte[] key, long atRevision, boolean withPayload) {
    Check.that(atRevision == revision, "the changes belong to another revision", atRevision);
    Version put = puts.get(key);
    return put != null || isShadowed(key) ? put : reader.get(key, revision, withPayload);
  }

  @Override
  public VersionCursor range(byte[] from, byte @Nullable [] to, long atRevision) {
    Check.that(atRevision == revision, "the changes belong to another revision", atRevision);
    if (to != null && Arrays.compareUnsigned(from, to) >= 0) {
      return new MergingCursor(reader.range(from, to, revision), List.<Version>of().iterator());
    }
    var inside = to == null ? puts.tailMap(from, true) : puts.subMap(from, true, to, false);
    return new MergingCursor(reader.range(from, to, revision), inside.values().iterator());
  }

  @Override
  public ChangeCursor changes(Revision from, long toMain) {
    throw new IllegalStateException("a reply never reads changes");
  }

  @Override
  public byte @Nullable [] tableGet(Table table, byte[] key) {
    throw new IllegalStateException("a reply never reads tables");
  }

  @Override
  public TableCursor tableScan(Table table, byte[] from, byte @Nullable [] to) {
    throw new IllegalStateException("a reply never reads tables");
  }

  /** Merges the overlaid puts with the stored versions that are not hidden, in key order. */
  private final class MergingCursor extends MixedCursor {
    private final VersionCursor stored;
    private final Iterator<Version> overlaidPuts;
    private byte @Nullable [] storedKey;
    private @Nullable Version put;
    private boolean begun;
    private boolean atPut;

    MergingCursor(VersionCursor stored, Iterator<Version> overlaidPuts) {
      this.stored = stored;
      this.overlaidPuts = overlaidPuts;
    }

    @Override
    public boolean next() {
      if (!begun || !atPut) {
        nextStored();
      }
      if (!begun || atPut) {
        put = overlaidPuts.hasNext() ? overlaidPuts.next() : null;
      }
      begun = true;
      byte[] key = storedKey;
      Version first = put;
      atPut = first != null && (key == null || Arrays.compareUnsigned(first.key(), key) < 0);
      return atPut ? moveTo(Check.present(first, "no put")) : key != null && moveTo(stored);
    }

    private void nextStored() {
      storedKey = null;
      while (storedKey == null && stored.next()) {
        byte[] key = Buffers.toArray(stored.key());
        storedKey = isShadowed(key) ? null : key;
      }
    }

    @Override
    public void close() {
      stored.close();
    }
  }
}
