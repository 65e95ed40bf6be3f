package io.mooring.machine.hash;

import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A hash of the whole replicated state at one applied index. Members with the same log have the
 * same hash, regardless of their engines, batching, restarts, installed Raft snapshots and engine
 * maintenance. It has three parts, all of which are updated incrementally without scanning the
 * store:
 *
 * <ul>
 *   <li><b>writes</b> is a hash chain over all changes in order: versions with their values,
 *       tombstones, table rows and compactions. Nothing is ever removed from it, so a compaction
 *       costs one step no matter how much it frees. Every step is injective, so once two members
 *       have written something different, their hashes differ from then on.
 *   <li><b>live</b> is the sum of the digests of all live keys, with their revisions, version and
 *       lease. A put subtracts the digest of the version that it replaces, whose metadata it has
 *       already read. Values are excluded, because a delete would otherwise have to read the old
 *       value in order to subtract it.
 *   <li><b>rows</b> is the sum of the digests of all rows in the small tables, such as leases,
 *       members and alarms.
 * </ul>
 *
 * <p>The chain shows that members made the same changes, and the sums show what is actually stored.
 * {@link #computeSums} recomputes the sums from an engine in one full scan, and the verifier does
 * so in slices. {@code LEASE_KEY} rows are not hashed, because they can be derived from the leases
 * of live keys.
 *
 * <p>Every engine commit stores the hash in the {@code state-hash} row of {@link Table#META}:
 *
 * <pre>
 * | hash version 1 | writes 8 | live 8 | rows 8 | checkpoint index 8, hash 8 |*  oldest first
 * </pre>
 *
 * <p>Whenever the applied index is a multiple of {@link #CHECKPOINT_INTERVAL_ENTRIES}, the hash is
 * recorded as a {@link Checkpoint}. Members compare checkpoints outside the Raft log. Confined to
 * the apply thread.
 */
public final class StateHash {

  /**
   * The version of the hash algorithm. Increment it whenever the same history would produce a
   * different hash.
   */
  public static final int HASH_VERSION = 2;

  /** The number of log entries between checkpoints. */
  public static final int CHECKPOINT_INTERVAL_ENTRIES = 1_024;

  /**
   * The number of checkpoints stored with each commit, so that a member can still be compared after
   * a restart.
   */
  static final int STORED_CHECKPOINTS = 16;

  /**
   * The number of checkpoints kept in memory. Members compare a checkpoint within seconds, and it
   * must be retained until then even at the highest write rate.
   */
  static final int RETAINED_CHECKPOINTS = 1_024;

  private static final byte[] ROW = "state-hash".getBytes(StandardCharsets.US_ASCII);
  private static final int HEADER_BYTES = 1 + 3 * Long.BYTES;

  // Change types in the chain. These numbers are part of the hash.
  private static final long PUT = 1;
  private static final long DELETE = 2;
  private static final long ROW_PUT = 3;
  private static final long ROW_DELETE = 4;
  private static final long COMPACT = 5;

  /**
   * The <b>live</b> and <b>rows</b> sums, which {@link #computeSums} can recompute from a store.
   */
  public record Sums(long live, long rows) {}

  private final Digest digest = new Digest();
  private final boolean valid;
  private List<Checkpoint> checkpoints = List.of();
  private long writes;
  private long live;
  private long rows;

  private StateHash(boolean valid) {
    this.valid = valid;
  }

  /**
   * Returns a placeholder for a state machine that has skipped some changes. It takes no
   * checkpoints and stores nothing, so its meaningless value never reaches an engine or another
   * member.
   */
  public static StateHash unknown() {
    return new StateHash(false);
  }

  /** Restores the hash from an engine's latest commit. */
  public static StateHash restore(VersionReader reader) {
    StateHash hash = new StateHash(true);
    byte[] row = reader.tableGet(Table.META, ROW);
    if (row == null) {
      Check.that(
          reader.state().appliedIndex() == 0,
          "state hash missing from an engine with applied entries (M15)");
      return hash;
    }
    Check.that(row.length >= HEADER_BYTES, "state hash row is too short (M15)", row.length);
    ByteBuffer fields = ByteBuffer.wrap(row);
    Check.that(fields.get() == HASH_VERSION, "unsupported state hash version (M15)", row[0]);
    hash.writes = fields.getLong();
    hash.live = fields.getLong();
    hash.rows = fields.getLong();
    while (fields.hasRemaining()) {
      hash.addCheckpoint(new Checkpoint(fields.getLong(), fields.getLong()));
    }
    return hash;
  }

  /** Returns whether a state has a stored hash, which it does once any entry has been applied. */
  public static boolean isStored(VersionReader reader) {
    return reader.tableGet(Table.META, ROW) != null;
  }

  /** Returns a state's stored sums, or null if it has no hash of the current version. */
  public static @Nullable Sums storedSums(VersionReader reader) {
    byte[] row = reader.tableGet(Table.META, ROW);
    boolean valid = row != null && row.length >= HEADER_BYTES && row[0] == HASH_VERSION;
    return valid ? restore(reader).sums() : null;
  }

  /** Computes the sums of a reader's latest state with a full scan. */
  public static Sums computeSums(VersionReader reader) {
    Digest digest = new Digest();
    long live = 0;
    try (VersionCursor cursor = reader.range(new byte[] {0}, null, Long.MAX_VALUE)) {
      while (cursor.next()) {
        byte[] key = new byte[cursor.key().remaining()];
        cursor.key().get(key);
        live += liveContribution(digest.of(key), cursor);
      }
    }
    return new Sums(live, rowSum(reader));
  }

  /**
   * Computes {@link Sums#rows} by scanning the stored rows of the tables that the state machine
   * keeps in memory.
   */
  public static long rowSum(VersionReader reader) {
    Digest digest = new Digest();
    long rows = 0;
    for (Table table : EnumSet.complementOf(EnumSet.of(Table.LEASE_KEY))) {
      try (TableCursor cursor = reader.tableScan(table, new byte[0], null)) {
        while (cursor.next()) {
          rows += rowContribution(digest, table, cursor);
        }
      }
    }
    return rows;
  }

  /** Returns the contribution of the cursor's current version to {@link Sums#live}. */
  public static long liveContribution(long keyDigest, VersionCursor cursor) {
    return versionDigest(
        keyDigest,
        cursor.modRevision(),
        cursor.modSub(),
        cursor.createRevision(),
        cursor.version(),
        cursor.leaseId());
  }

  /** Returns the contribution of the cursor's current row to {@link Sums#rows}. */
  public static long rowContribution(Digest digest, Table table, TableCursor cursor) {
    return isHashed(table, cursor.key())
        ? rowDigest(digest, table, cursor.key(), cursor.value())
        : 0;
  }

  public Sums sums() {
    return new Sums(live, rows);
  }

  /**
   * Updates the hash for a put.
   *
   * @param previous the version being replaced, or null for a new key
   * @param written the new version, including its payload
   */
  public void put(@Nullable Version previous, Version written) {
    long keyDigest = digest.of(written.key());
    if (previous != null) {
      live -= versionDigest(keyDigest, previous);
    }
    live += versionDigest(keyDigest, written);
    append(PUT);
    append(written.modRevision());
    append(written.modSub());
    // The payload contains the key, revisions, version, lease and value.
    append(digest.of(Check.present(written.payload(), "put is missing its payload (M15)")));
  }

  /** Updates the hash for the deletion of a live version. */
  public void delete(Version deleted, Revision revision) {
    long keyDigest = digest.of(deleted.key());
    live -= versionDigest(keyDigest, deleted);
    append(DELETE);
    append(revision.main());
    append(revision.sub());
    append(keyDigest);
  }

  /** Updates the hash for a compaction. */
  public void compact(long revision) {
    append(COMPACT);
    append(revision);
  }

  /**
   * Writes a row to a small table, and updates the hash. All puts to small tables go through this
   * method or its overload.
   */
  public void tablePut(WriteBatch batch, Table table, byte[] key, byte[] value) {
    tablePut(batch, table, key, batch.tableGet(table, key), value);
  }

  /**
   * Writes a row whose current value the caller already knows, which saves reading the store.
   *
   * @param oldValue null if the row does not exist
   */
  public void tablePut(
      WriteBatch batch, Table table, byte[] key, byte @Nullable [] oldValue, byte[] value) {
    subtractRow(table, key, oldValue);
    rows += rowDigest(digest, table, key, value);
    append(ROW_PUT);
    append(table.id());
    append(digest.of(key));
    append(digest.of(value));
    batch.tablePut(table, key, value);
  }

  /** Deletes a row from a small table, if it exists, and updates the hash. */
  public void tableDelete(WriteBatch batch, Table table, byte[] key) {
    tableDelete(batch, table, key, batch.tableGet(table, key));
  }

  /**
   * Deletes a row whose current value the caller already knows. {@code oldValue} is null if the row
   * does not exist.
   */
  public void tableDelete(WriteBatch batch, Table table, byte[] key, byte @Nullable [] oldValue) {
    subtractRow(table, key, oldValue);
    if (oldValue != null) {
      append(ROW_DELETE);
      append(table.id());
      append(digest.of(key));
      batch.tableDelete(table, key);
    }
  }

  private void subtractRow(Table table, byte[] key, byte @Nullable [] oldValue) {
    Check.that(isHashed(table, key), "not a table that is hashed row by row (M15)", table.id());
    if (oldValue != null) {
      rows -= rowDigest(digest, table, key, oldValue);
    }
  }

  /**
   * Recomputes the sums from a store that was bulk loaded. The chain continues from the loaded
   * changes, so members that load the same backup have the same hash.
   */
  public void recomputeSums(VersionReader loaded) {
    Sums sums = computeSums(loaded);
    live = sums.live();
    rows = sums.rows();
  }

  /** Returns the hash of the current state. */
  public long value(long revision, long compactRevision) {
    long value = Digest.chain(writes, live);
    value = Digest.chain(value, rows);
    value = Digest.chain(value, revision);
    return Digest.chain(value, compactRevision);
  }

  /** Called after each applied entry; takes a checkpoint if one is due. */
  public void onApplied(long index, long revision, long compactRevision) {
    if (valid && index % CHECKPOINT_INTERVAL_ENTRIES == 0) {
      addCheckpoint(new Checkpoint(index, value(revision, compactRevision)));
    }
  }

  /** Returns the retained checkpoints as an immutable list, oldest first. */
  public List<Checkpoint> checkpoints() {
    return checkpoints;
  }

  private void addCheckpoint(Checkpoint checkpoint) {
    List<Checkpoint> extended = new ArrayList<>(newest(RETAINED_CHECKPOINTS - 1));
    extended.add(checkpoint);
    checkpoints = Collections.unmodifiableList(extended);
  }

  private List<Checkpoint> newest(int count) {
    return checkpoints.subList(Math.max(0, checkpoints.size() - count), checkpoints.size());
  }

  /** Writes the hash to a batch. This must be the last write before the commit. */
  public void store(WriteBatch batch) {
    if (!valid) {
      return;
    }
    List<Checkpoint> stored = newest(STORED_CHECKPOINTS);
    ByteBuffer fields = ByteBuffer.allocate(HEADER_BYTES + stored.size() * 2 * Long.BYTES);
    fields.put((byte) HASH_VERSION).putLong(writes).putLong(live).putLong(rows);
    for (Checkpoint checkpoint : stored) {
      fields.putLong(checkpoint.index()).putLong(checkpoint.hash());
    }
    batch.tablePut(Table.META, ROW, fields.array());
  }

  private void append(long number) {
    writes = Digest.chain(writes, number);
  }

  /**
   * Returns false for the row that stores the hash itself, and for LEASE_KEY rows, which can be
   * derived from the live keys.
   */
  private static boolean isHashed(Table table, byte[] key) {
    return table != Table.LEASE_KEY && !(table == Table.META && Arrays.equals(key, ROW));
  }

  private static long versionDigest(long keyDigest, Version version) {
    return versionDigest(
        keyDigest,
        version.modRevision(),
        version.modSub(),
        version.createRevision(),
        version.version(),
        version.leaseId());
  }

  private static long versionDigest(
      long keyDigest,
      long modRevision,
      int modSub,
      long createRevision,
      long version,
      long leaseId) {
    long element = Digest.chain(keyDigest, modRevision);
    element = Digest.chain(element, modSub);
    element = Digest.chain(element, createRevision);
    element = Digest.chain(element, version);
    return Digest.chain(element, leaseId);
  }

  private static long rowDigest(Digest digest, Table table, byte[] key, byte[] value) {
    long element = Digest.chain(table.id(), digest.of(key));
    return Digest.chain(element, digest.of(value));
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "writes %x live %x rows %x checkpoints %s",
        writes,
        live,
        rows,
        newest(STORED_CHECKPOINTS));
  }

  /**
   * A member's state hash at an applied index.
   *
   * @param index a multiple of {@link StateHash#CHECKPOINT_INTERVAL_ENTRIES}, or 0 for {@link
   *     #NONE}
   * @param hash the hash of the whole state immediately after that entry
   */
  public record Checkpoint(long index, long hash) {

    /** The placeholder used until the first checkpoint is taken. */
    public static final Checkpoint NONE = new Checkpoint(0, 0);
  }
}
