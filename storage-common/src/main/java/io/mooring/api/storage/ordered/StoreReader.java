package io.mooring.api.storage.ordered;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads one consistent state, which consists of a heap state and a store view opened after it.
 * Snapshots and write batches share this class, and differ in where the heap part comes from.
 *
 * <p>To find a version, a read starts at the key's newest change (looking in the overlay, then
 * {@code latest}, then {@code dead}) and follows its {@link Links} back through the tail, {@code
 * history} and {@code base}.
 */
abstract class StoreReader implements VersionReader {

  final RecordCodec codec;
  private final OrderedEngine engine;
  private final VersionSlot lookupSlot = new VersionSlot();

  StoreReader(OrderedEngine engine, RecordCodec codec) {
    this.engine = engine;
    this.codec = codec;
  }

  /** Returns the key's newest change on the heap, or null. */
  abstract @Nullable Row overlayGet(byte[] key);

  abstract TreeCursor<Row> overlayCursor(byte[] from, byte @Nullable [] to);

  abstract ChangeWindow<Row> tail();

  abstract @Nullable TableRow tableOverlayGet(byte[] storeKey);

  abstract TreeCursor<TableRow> tableOverlayCursor(byte[] from, byte[] to);

  /**
   * Returns the highest main revision that these reads may see. The store view may contain newer
   * ones.
   */
  abstract long newestMain();

  /** Returns the lowest readable main revision. Older history may have been removed. */
  abstract long readableFrom();

  /**
   * Returns the store view, which was opened after the heap state was fetched. Throws if this
   * reader is closed.
   */
  abstract StoreView view();

  /** Returns an upper bound on the main revisions of the tombstones in {@code DEAD}. */
  abstract long highestTombstoneMain();

  /**
   * Returns the cached newest version of a key that is not in the overlay, or null on a cache miss.
   */
  @Nullable Row cached(byte[] key, boolean withPayload) {
    return engine.cache().newest(key);
  }

  /**
   * Returns true if a key is known to be absent from the newest state. Does not read the store. The
   * key must not be in the overlay.
   */
  boolean isKnownAbsent(byte[] key) {
    return false;
  }

  /** Called when a get does not find its key in {@code latest}. */
  void onStoreMiss() {}

  /**
   * Called with a key's newest change after it was read from the store, so that it can be cached.
   */
  void onRowRead(Row row) {
    engine.cache().offer(row, state().revision());
  }

  /**
   * Returns whether a get that has read this key's newest change should pass it to {@link
   * #onRowRead}.
   */
  boolean shouldCache(byte[] key) {
    return engine.cache().shouldAdmit(key);
  }

  /**
   * Called for each key whose newest change a range scan reads from the store. Both arguments are
   * borrowed.
   */
  void onRowScanned(ByteBuffer key, VersionSlot slot) {}

  @Override
  public abstract EngineState state();

  @Override
  public @Nullable Version get(byte[] key, long requestedRevision, boolean withPayload) {
    long atRevision = clampRevision(requestedRevision);
    try {
      Row newest = overlayGet(key);
      if (newest != null) {
        if (newest.main <= atRevision) {
          return newest.tombstone() ? null : newest.toVersion(withPayload);
        }
        lookupSlot.load(newest);
        return resolveVersion(key, atRevision, withPayload);
      }
      Row cached = cached(key, withPayload);
      if (cached != null && cached.main <= atRevision && (!withPayload || cached.hasPayload())) {
        return cached.toVersion(withPayload);
      }
      return highestTombstoneMain() <= atRevision && isKnownAbsent(key)
          ? null
          : readStoredVersion(key, atRevision, withPayload);
    } catch (EngineException e) {
      throw engine.reportFailure(e);
    }
  }

  /**
   * Reads a version from the store and times the read. The timing includes copying the value,
   * because a memory-mapped store accesses the disk only then.
   */
  private @Nullable Version readStoredVersion(byte[] key, long atRevision, boolean withPayload) {
    ColdDetector detector = engine.coldDetector();
    long beganNs = detector.nowNs();
    Version version =
        loadStored(key, atRevision, withPayload, lookupSlot)
            ? resolveVersion(key, atRevision, withPayload)
            : null;
    detector.record(
        beganNs, version == null || lookupSlot.reference ? 0 : lookupSlot.payloadLength);
    return version;
  }

  /**
   * Returns a key's version at the main revision before the given change, or null if it did not
   * exist. The change stays in its slot.
   */
  final @Nullable Version versionBefore(byte[] key, VersionSlot change) {
    long atRevision = clampRevision(change.main - 1);
    lookupSlot.main = change.main;
    lookupSlot.version = change.version;
    lookupSlot.copyLinks(change.links());
    lookupSlot.linksPending = false;
    return resolveVersion(key, atRevision, true);
  }

  private @Nullable Version resolveVersion(byte[] key, long atRevision, boolean withPayload) {
    return resolve(key, atRevision, lookupSlot)
        ? lookupSlot.toVersion(key.clone(), withPayload, codec)
        : null;
  }

  /**
   * Clamps a revision to what these reads may see. Passing a revision below {@link #readableFrom}
   * is a bug in the caller.
   */
  final long clampRevision(long requestedRevision) {
    if (requestedRevision < readableFrom()) {
      throw new IllegalArgumentException(
          "revision " + requestedRevision + " has been removed by compaction");
    }
    return Math.min(requestedRevision, newestMain());
  }

  /**
   * Loads a key's newest change from the store into the slot.
   *
   * @return false if the store has no change of the key that matters at the revision
   */
  private boolean loadStored(byte[] key, long atRevision, boolean withPayload, VersionSlot slot) {
    ByteBuffer stored = view().get(Space.LATEST, key);
    if (stored == null) {
      onStoreMiss();
      if (highestTombstoneMain() <= atRevision) {
        return false;
      }
      stored = view().get(Space.DEAD, key);
      if (stored == null) {
        return false;
      }
    }
    codec.decode(ByteBuffer.wrap(key), stored, slot);
    if (slot.reference && withPayload && slot.main <= atRevision) {
      fetchPayload(slot);
    }
    if (slot.main <= newestMain() && !slot.tombstone() && shouldCache(key)) {
      boolean cacheable = !slot.reference && slot.payloadLength <= RowCache.MAX_ROW_BYTES;
      onRowRead(slot.toRow(key.clone(), withPayload && cacheable, false, codec));
    }
    return true;
  }

  /**
   * Returns a key's newest change, possibly without its payload, or null if there is none. A batch
   * needs this change before each write.
   *
   * @param knownAbsent whether the key is known not to exist, so that only a tombstone is of
   *     interest
   */
  @Nullable Row newestChange(byte[] key, boolean knownAbsent) {
    Row newest = overlayGet(key);
    if (newest != null) {
      return newest;
    }
    if (!knownAbsent) {
      Row cached = cached(key, false);
      if (cached != null) {
        return cached;
      }
    } else if (highestTombstoneMain() < Math.max(1, engine.removedBelow())) {
      return null;
    }
    ByteBuffer stored = view().get(knownAbsent ? Space.DEAD : Space.LATEST, key);
    if (stored == null) {
      return null;
    }
    codec.decode(ByteBuffer.wrap(key), stored, lookupSlot);
    Row newestStored = lookupSlot.toRow(key, false, knownAbsent, codec);
    onRowRead(newestStored);
    return newestStored;
  }

  /**
   * Follows the links in a slot from a key's newest change back to its newest change at the given
   * revision.
   *
   * @return whether the key existed at that revision; if not, the slot's content is undefined
   */
  final boolean resolve(byte[] key, long atRevision, VersionSlot slot) {
    while (slot.main > atRevision) {
      RecordCodec.decodeLinks(slot);
      if (slot.previousMain == 0 || (slot.version == 1 && slot.previousMain <= atRevision)) {
        // This change created the key, so it is preceded by a tombstone or by nothing.
        return false;
      }
      long main = slot.previousMain;
      int sub = slot.previousSub;
      for (int i = slot.ancestorLongs - 2; i >= 0; i -= 2) {
        if (slot.ancestors[i] > atRevision) {
          main = slot.ancestors[i];
          sub = Links.subOf(slot.ancestors[i + 1]);
          break;
        }
      }
      load(key, main, sub, slot);
    }
    return !slot.tombstone();
  }

  /**
   * Replaces the reference in a slot with the full record, which is borrowed until the view's next
   * get.
   */
  final void fetchPayload(VersionSlot slot) {
    long main = slot.main;
    int sub = slot.sub;
    ByteBuffer stored = view().get(Space.HISTORY, RevisionKey.of(main, sub), slot.payloadLength);
    if (stored == null) {
      throw codec.corrupt("at revision " + main + "." + sub + " is missing", null);
    }
    codec.decode(stored, slot);
    checkRevision(slot, main, sub);
  }

  /** Loads the change at a revision into the slot, from the heap or the store. */
  private void load(byte[] key, long main, int sub, VersionSlot slot) {
    Row row = tail().find(main, sub);
    if (row != null) {
      slot.load(row);
      return;
    }
    byte[] revision = RevisionKey.of(main, sub);
    ByteBuffer stored = view().get(Space.HISTORY, revision);
    if (stored != null) {
      codec.decode(stored, slot);
    } else {
      loadCompacted(key, main, sub, revision, slot);
    }
    checkRevision(slot, main, sub);
  }

  private void checkRevision(VersionSlot slot, long main, int sub) {
    if (slot.main != main || slot.sub != sub) {
      throw codec.corrupt(
          "at revision " + main + "." + sub + " refers to a different revision", null);
    }
  }

  /**
   * Loads a change that compaction has removed from {@code history}. It is in {@code base} if the
   * key's next change is in {@code history}, and still in {@code latest} if that next change has
   * not been stored yet.
   */
  private void loadCompacted(byte[] key, long main, int sub, byte[] revision, VersionSlot slot) {
    ByteBuffer stored = view().get(Space.BASE, revision);
    if (stored != null) {
      codec.decode(Compactor.BaseRow.record(stored), slot);
      return;
    }
    stored = view().get(Space.LATEST, key);
    if (stored == null) {
      throw codec.corrupt("at revision " + main + "." + sub + " is missing", null);
    }
    codec.decode(ByteBuffer.wrap(key), stored, slot);
  }

  @Override
  public VersionCursor range(byte[] from, byte @Nullable [] to, long atRevision) {
    return new ReadCursor.Versions(engine, this, from, to, clampRevision(atRevision));
  }

  @Override
  public ChangeCursor changes(Revision from, long toMain) {
    // Below the readable revisions, a pruned history contains only isolated rows that hold values,
    // so skip them.
    long readableFrom = readableFrom();
    Revision first = from.main() < readableFrom ? new Revision(readableFrom, 0) : from;
    return new ReadCursor.Changes(engine, this, first, Math.min(toMain, newestMain()));
  }

  @Override
  public byte @Nullable [] tableGet(Table table, byte[] key) {
    byte[] storeKey = TableRow.storeKey(table, key);
    TableRow pending = tableOverlayGet(storeKey);
    if (pending != null) {
      return pending.value();
    }
    try {
      ByteBuffer stored = view().get(Space.TABLE, storeKey);
      return stored == null ? null : tableValue(storeKey, stored);
    } catch (EngineException e) {
      throw engine.reportFailure(e);
    }
  }

  /** Extracts the value from {@code | crc 4 | value |} and verifies the checksum. */
  final byte[] tableValue(byte[] storeKey, ByteBuffer stored) {
    if (stored.remaining() < Integer.BYTES) {
      throw codec.corrupt("in a table is truncated", null);
    }
    int expected = stored.getInt();
    byte[] value = Buffers.toArray(stored);
    if (codec.checksum(storeKey, value) != expected) {
      throw codec.corrupt("in a table does not match its checksum", null);
    }
    return value;
  }

  @Override
  public TableCursor tableScan(Table table, byte[] from, byte @Nullable [] to) {
    byte[] storeFrom = TableRow.storeKey(table, from);
    byte[] storeTo =
        to == null ? new byte[] {(byte) (table.id() + 1)} : TableRow.storeKey(table, to);
    if (Arrays.compareUnsigned(storeFrom, storeTo) >= 0) {
      storeTo = storeFrom;
    }
    return new ReadCursor.TableRows(engine, this, storeFrom, storeTo);
  }
}
