package io.mooring.verify;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionCursor.Step;
import io.mooring.api.util.Buffers;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.hash.Digest;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks one state of any engine, in slices. It reads every record and its value, which makes the
 * engine verify their checksums. It then detects missing or stale records by comparing sums of
 * digests:
 *
 * <pre>
 *   rows of the small tables                        = the stored sum "rows"
 *   live keys                                       = the stored sum "live", and the stored count
 *   live keys with a lease                          = rows of LEASE_KEY
 *   keys at the compact revision + later changes    = live keys
 * </pre>
 *
 * <p>In the last equation, a put adds its own version and subtracts the previous one, and a delete
 * subtracts the version that the store returns for the preceding revision. Memory use is therefore
 * constant, and only deletes need a lookup.
 */
final class ContentCheck {

  /** A slice takes about a millisecond. */
  private static final int MAX_SLICE_RECORDS = 1_000;

  private static final int MAX_SLICE_BYTES = 1 << 20;
  private static final Table[] TABLES = Table.values();
  private static final byte[] EMPTY_KEY = {};

  private enum Phase {
    TABLES,
    OLDEST_KEYS,
    CHANGES,
    LIVE_KEYS,
    DONE
  }

  private final EngineState state;
  private final long oldestRevision;
  private final StateHash.@Nullable Sums storedSums;
  private final boolean mayBeRestored;
  private final StoreVerifier.@Nullable HistoryListener listener;
  private final Digest digest = new Digest();

  // Where the next slice begins.
  private Phase phase = Phase.TABLES;
  private int tableIndex;
  private byte[] fromKey = EMPTY_KEY;
  private Revision fromChange;

  private int sliceRecords;
  private long sliceBytes;

  private long rowSum;
  private long liveSum;
  private long liveKeys;

  // In an intact store, each of these ends up at 0.
  private long historyBalance;
  private long leaseBalance;
  private long unattachedKeys;

  /** The puts of the current revision, kept because the same transaction may delete their keys. */
  private final List<Put> puts = new ArrayList<>();

  /**
   * Earlier puts of the current revision, by key. They move here from {@link #puts} only when a
   * delete is seen, so most puts never enter this map.
   */
  private Map<ByteBuffer, Long> putDigests = new HashMap<>();

  private record Put(ByteBuffer key, long digest) {}

  /**
   * Creates a check of the snapshot's state.
   *
   * @param compactRevision the revision from which the history must be complete
   */
  ContentCheck(
      Snapshot snapshot, long compactRevision, StoreVerifier.@Nullable HistoryListener listener) {
    this.listener = listener;
    state = snapshot.state();
    oldestRevision = Math.max(1, compactRevision);
    fromChange = new Revision(oldestRevision, 0);
    if (state.appliedIndex() > 0 && !StateHash.isStored(snapshot)) {
      throw StoreCorruption.exception("its state hash is missing");
    }
    storedSums = StateHash.storedSums(snapshot);
    mayBeRestored = snapshot.tableGet(Table.META, AuthTable.stateKey()) != null;
  }

  /**
   * Whether the next slice must be read from the first snapshot. That is the case for the small
   * tables, which are not versioned.
   */
  boolean needsFirstSnapshot() {
    return phase == Phase.TABLES;
  }

  boolean hasReachedChanges() {
    return phase != Phase.TABLES && phase != Phase.OLDEST_KEYS;
  }

  /**
   * Returns the oldest revision that the remaining slices will read. Checking a delete requires the
   * preceding revision.
   */
  long oldestNeeded() {
    return Math.max(oldestRevision, fromChange.main() - 1);
  }

  /** Checks the next slice, and returns whether more remain. */
  boolean step(Snapshot snapshot) {
    sliceRecords = 0;
    sliceBytes = 0;
    boolean hasOldKeys = oldestRevision > 1 && oldestRevision < state.revision();
    Phase afterTables = hasOldKeys ? Phase.OLDEST_KEYS : Phase.CHANGES;
    phase =
        switch (phase) {
          case TABLES -> readTables(snapshot) ? afterTables : phase;
          case OLDEST_KEYS ->
              readKeys(snapshot, oldestRevision, this::addOldKey) ? Phase.CHANGES : phase;
          case CHANGES -> readChanges(snapshot) ? Phase.LIVE_KEYS : phase;
          case LIVE_KEYS ->
              readKeys(snapshot, state.revision(), this::addLiveKey) ? Phase.DONE : phase;
          case DONE -> phase;
        };
    if (phase == Phase.DONE) {
      compareSums();
    }
    return phase != Phase.DONE;
  }

  /**
   * Reads one slice of the tables. Like the other read methods, returns whether it reached the end.
   */
  private boolean readTables(Snapshot snapshot) {
    for (; tableIndex < TABLES.length; tableIndex++) {
      Table table = TABLES[tableIndex];
      try (TableCursor cursor = snapshot.tableScan(table, fromKey, null)) {
        while (cursor.next()) {
          advancePast(cursor.key());
          addRow(table, cursor);
          if (fillsSlice(cursor.key().length + cursor.value().length)) {
            return false;
          }
        }
      }
      fromKey = EMPTY_KEY;
    }
    return true;
  }

  private void addRow(Table table, TableCursor cursor) {
    rowSum += StateHash.rowContribution(digest, table, cursor);
    if (table == Table.LEASE_KEY) {
      leaseBalance -= digest.of(cursor.key());
      unattachedKeys--;
    }
  }

  private boolean readKeys(
      Snapshot snapshot, long revision, BiConsumer<byte[], VersionCursor> sink) {
    try (VersionCursor cursor = snapshot.range(fromKey, null, revision)) {
      for (Step step = cursor.step(); step != Step.END; step = cursor.step()) {
        byte[] key = Buffers.toArray(cursor.key());
        advancePast(key);
        int bytes = key.length;
        if (step == Step.VERSION) {
          // Read the payload first. Until then, an engine may infer an old version's metadata from
          // its successor.
          bytes += cursor.payload().remaining();
          sink.accept(key, cursor);
        }
        if (fillsSlice(bytes)) {
          return false;
        }
      }
    }
    fromKey = EMPTY_KEY;
    return true;
  }

  private void addOldKey(byte[] key, VersionCursor cursor) {
    historyBalance += versionDigest(digest.of(key), cursor.createRevision(), cursor.version());
    if (listener != null) {
      listener.onOldVersion(key, cursor);
    }
  }

  private void addLiveKey(byte[] key, VersionCursor cursor) {
    long keyDigest = digest.of(key);
    liveSum += StateHash.liveContribution(keyDigest, cursor);
    liveKeys++;
    historyBalance -= versionDigest(keyDigest, cursor.createRevision(), cursor.version());
    if (cursor.leaseId() != 0) {
      leaseBalance += digest.of(LeaseRows.attachment(cursor.leaseId(), key));
      unattachedKeys++;
    }
  }

  private boolean readChanges(Snapshot snapshot) {
    try (ChangeCursor cursor =
        GapCheckingCursor.of(snapshot, fromChange, state.revision(), () -> oldestRevision)) {
      while (cursor.next()) {
        byte[] key = Buffers.toArray(cursor.key());
        int bytes = key.length + cursor.payload().remaining();
        fromChange = new Revision(cursor.modRevision(), cursor.modSub() + 1);
        if (listener != null) {
          listener.onChange(cursor);
        }
        if (cursor.modRevision() > oldestRevision) {
          addChange(snapshot, key, cursor);
        }
        if (fillsSlice(bytes)) {
          return false;
        }
      }
    }
    return true;
  }

  private void addChange(Snapshot snapshot, byte[] key, ChangeCursor cursor) {
    if (cursor.modSub() == 0) {
      puts.clear();
      putDigests = new HashMap<>();
    }
    if (cursor.tombstone()) {
      puts.forEach(put -> putDigests.put(put.key, put.digest));
      puts.clear();
      Long justPut = putDigests.remove(ByteBuffer.wrap(key));
      historyBalance -=
          justPut != null ? justPut : deletedVersionDigest(snapshot, key, cursor.modRevision());
      return;
    }
    long keyDigest = digest.of(key);
    long written = versionDigest(keyDigest, cursor.createRevision(), cursor.version());
    puts.add(new Put(ByteBuffer.wrap(key), written));
    historyBalance += written;
    if (cursor.version() > 1) {
      historyBalance -= versionDigest(keyDigest, cursor.createRevision(), cursor.version() - 1);
    }
  }

  private long deletedVersionDigest(Snapshot snapshot, byte[] key, long deletedAt) {
    Version deleted = snapshot.get(key, deletedAt - 1, false);
    if (deleted == null) {
      throw StoreCorruption.exception(
          "the history of a key deleted at revision " + deletedAt + " is missing");
    }
    return versionDigest(digest.of(key), deleted.createRevision(), deleted.version());
  }

  private void compareSums() {
    if (liveKeys != state.keyCount()) {
      throw StoreCorruption.exception(
          "it has %s keys, expected %s".formatted(liveKeys, state.keyCount()));
    }
    if (storedSums != null && liveSum != storedSums.live()) {
      throw StoreCorruption.exception("its keys do not match the stored checksum");
    }
    compareRows(rowSum);
    if (oldestRevision < state.revision() && historyBalance != 0) {
      throw StoreCorruption.exception(
          "its history from revision " + oldestRevision + " does not match its current keys");
    }
    // An etcd backup may contain keys whose lease no longer exists. Such keys get no LEASE_KEY row,
    // even if that lease ID is granted again. The only sign that a store was restored is that a
    // restore writes the authentication state.
    if (leaseBalance != 0 && !(mayBeRestored && unattachedKeys > 0)) {
      throw StoreCorruption.exception("its leases and their attached keys are inconsistent");
    }
  }

  void compareRows(long sum) {
    if (storedSums != null && sum != storedSums.rows()) {
      throw StoreCorruption.exception(
          "its leases, members, users and alarms do not match the stored checksum");
    }
  }

  /**
   * Advances the position past a key. Rejects out-of-order keys, which could otherwise make the
   * slices repeat forever.
   */
  private void advancePast(byte[] key) {
    if (Arrays.compareUnsigned(key, fromKey) < 0) {
      throw StoreCorruption.exception("its keys are out of order");
    }
    fromKey = KeyRange.successor(key);
  }

  private boolean fillsSlice(int recordBytes) {
    sliceRecords++;
    sliceBytes += recordBytes;
    return sliceRecords >= MAX_SLICE_RECORDS || sliceBytes >= MAX_SLICE_BYTES;
  }

  private static long versionDigest(long keyDigest, long createRevision, long version) {
    return Digest.chain(Digest.chain(keyDigest, createRevision), version);
  }
}
