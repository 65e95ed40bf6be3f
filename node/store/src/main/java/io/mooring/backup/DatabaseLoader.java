package io.mooring.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.AuthState;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.util.Buffers;
import io.mooring.backup.bolt.BoltReader;
import io.mooring.base.Check;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.mooring.verify.StoreVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Loads an etcd database into an empty engine: all revisions, leases and their keys, users and
 * roles, the authentication setting, and corruption alarms. The members are replaced with new ones.
 *
 * <p>Revisions are replayed in their original order, in batches of bounded size. The final commit
 * then reapplies the last compaction, and is the only commit with an applied index. The bytes
 * written depend only on the file and the member list, so all members of a cluster that load the
 * same file have the same state hash.
 */
public final class DatabaseLoader {

  /** The applied index and term of a restored state, as if a single entry had created all of it. */
  public static final long RESTORED_INDEX_AND_TERM = 1;

  private static final byte[] NOTHING = {};
  private static final long BATCH_BYTES = 4L << 20;

  /** Approximate size of a change, excluding its key and value. */
  private static final long CHANGE_BYTES = 64;

  private final BoltReader database;
  private final MvccEngine engine;
  private final LongConsumer progress;
  private final StateHash hash;
  private final Set<Long> leases = new HashSet<>();
  private @Nullable WriteBatch openBatch;
  private long openBatchBytes;
  private long latestRevision = 1;
  private long changes;
  private boolean bumped;
  private RevisionGaps gaps = RevisionGaps.NONE;

  /**
   * Revision adjustments to make during a restore.
   *
   * @param resumeAt maps the backup's revision to that of the restored store, which is higher if
   *     clients may have seen revisions newer than the backup
   * @param markCompacted whether to mark all revisions up to the new one as compacted
   */
  public record RevisionOptions(LongUnaryOperator resumeAt, boolean markCompacted) {}

  /**
   * The result of a load.
   *
   * @param savedRevision the backup's revision
   * @param bumped whether the database contains an entry with no key or value, which {@code
   *     etcdutl} writes to bump the revision. That entry is not loaded, although etcd's HashKV
   *     includes it
   * @param historyDropped whether all revisions were marked as compacted because some are missing
   *     from the database. A member would treat a history with gaps as corrupt
   */
  public record Loaded(
      EngineState state, long savedRevision, boolean bumped, boolean historyDropped) {}

  /**
   * Creates a loader.
   *
   * @param engine an empty engine, for which the calling thread acts as the apply thread
   * @param progress called after each batch with the number of changes (puts and deletes) loaded so
   *     far
   */
  public DatabaseLoader(BoltReader database, MvccEngine engine, LongConsumer progress) {
    this.database = database;
    this.engine = engine;
    this.progress = progress;
    try (Snapshot empty = engine.snapshot()) {
      this.hash = StateHash.restore(empty);
    }
  }

  /**
   * Loads the whole database and makes it durable.
   *
   * @param members the members of the new cluster
   * @throws IOException if the database is corrupt, which leaves the engine unusable
   */
  public Loaded load(List<Member> members, RevisionOptions revisions) throws IOException {
    try {
      BackupMetadata metadata = BackupMetadata.read(database);
      metadata.checkReadable();
      gaps = metadata.gaps();
      if (gaps.contains(metadata.compactRevision())) {
        gaps = BackupMetadata.withoutUsed(gaps, metadata.compactRevision());
      }
      database.read("key", this::loadChange);
      commitBatch();
      loadSmallBuckets(members);
      commitBatch();
      attachLeases();
      commitBatch();
      return finish(metadata.compactRevision(), revisions);
    } finally {
      if (openBatch != null) {
        openBatch.discard();
      }
    }
  }

  private void loadChange(ByteBuffer key, ByteBuffer value) throws IOException {
    StoredRevision at = StoredRevision.of(key);
    if (openBatch != null && openBatchBytes > BATCH_BYTES && at.main() > latestRevision) {
      commitBatch(); // never in the middle of a revision
    }
    latestRevision = at.main();
    gaps = BackupMetadata.withoutUsed(gaps, latestRevision);
    if (!value.hasRemaining()) {
      bumped = true;
      return;
    }
    try {
      if (at.tombstone()) {
        delete(at, value);
      } else {
        put(at, KeyValues.parse(at, value));
      }
    } catch (IllegalStateException e) {
      // The engine rejects versions that contradict each other.
      throw BoltReader.corrupt("revision " + at + ": " + e.getMessage());
    }
    openBatchBytes += CHANGE_BYTES + value.remaining();
    changes++;
  }

  private void put(StoredRevision at, KeyValue kv) {
    byte[] key = kv.getKey().toByteArray();
    long create = kv.getCreateRevision();
    long version = kv.getVersion();
    long lease = kv.getLease();
    byte[] payload = KeyValueCodec.encode(key, create, at.main(), version, kv.getValue(), lease);
    hash.put(null, new Version(key, create, at.main(), at.sub(), version, lease, payload));
    batch().put(new Revision(at.main(), at.sub()), key, create, version, lease, payload);
  }

  /** Deletes a key, whose last version may have been compacted before the backup was taken. */
  private void delete(StoredRevision at, ByteBuffer value) throws IOException {
    byte[] key = KeyValues.deletedKey(at, value);
    Revision revision = new Revision(at.main(), at.sub());
    hash.delete(new Version(key, 0, 0, 0, 0, 0, null), revision);
    batch().delete(revision, key);
  }

  /** Writes the new members and loads the small buckets. */
  private void loadSmallBuckets(List<Member> members) throws IOException {
    for (Member member : members) {
      putRow(Table.MEMBER, MemberTable.key(member.getID()), member.toByteArray());
    }
    database.read(
        "lease",
        (key, value) -> {
          Lease lease = parseLease(value);
          leases.add(lease.id());
          putRow(Table.LEASE, LeaseRows.key(lease.id()), LeaseRows.value(lease));
        });
    database.read(
        "alarm",
        (key, value) -> {
          AlarmMember alarm = parse("alarm", key, AlarmMember::parseFrom);
          // Skip NOSPACE alarms. The member that raised one no longer exists and would never clear
          // it, so writes would be rejected indefinitely.
          if (alarm.getAlarm() != AlarmType.NOSPACE) {
            putRow(Table.ALARM, AlarmTable.key(alarm), NOTHING);
          }
        });
    loadAuth();
  }

  private void loadAuth() throws IOException {
    Map<String, byte[]> values = new HashMap<>();
    database.read(
        "auth", (key, value) -> values.put(BackupMetadata.text(key), Buffers.toArray(value)));
    byte[] enabled = values.getOrDefault("authEnabled", NOTHING);
    byte[] revision = values.getOrDefault("authRevision", NOTHING);
    AuthState state =
        AuthState.newBuilder()
            .setEnabled(enabled.length == 1 && enabled[0] == 1)
            .setRevision(revision.length < 8 ? 1 : Math.max(1, ByteBuffer.wrap(revision).getLong()))
            .build();
    putRow(Table.META, AuthTable.stateKey(), state.toByteArray());
    database.read(
        "authUsers",
        (name, value) -> {
          User user = parse("authUsers", value, User::parseFrom);
          // The backup does not record when a password last changed. Using the auth revision
          // invalidates all signed tokens issued before the last change to users or roles. Newer
          // tokens stay valid until they expire.
          UserRecord stored =
              UserRecord.newBuilder()
                  .setUser(user)
                  .setCredentialRevision(state.getRevision())
                  .build();
          putRow(Table.AUTH_USER, Buffers.toArray(name), stored.toByteArray());
        });
    database.read(
        "authRoles",
        (name, value) ->
            putRow(
                Table.AUTH_ROLE,
                Buffers.toArray(name),
                parse("authRoles", value, Role::parseFrom).toByteArray()));
  }

  /**
   * Writes the rows that attach keys to leases. etcd does not store this mapping, but rebuilds it
   * by scanning all keys.
   */
  private void attachLeases() {
    if (leases.isEmpty()) {
      return;
    }
    try (Snapshot loaded = engine.snapshot();
        VersionCursor cursor = loaded.range(new byte[] {0}, null, Long.MAX_VALUE)) {
      while (cursor.next()) {
        if (leases.contains(cursor.leaseId())) {
          byte[] row = LeaseRows.attachment(cursor.leaseId(), Buffers.toArray(cursor.key()));
          batch().tablePut(Table.LEASE_KEY, row, LeaseRows.emptyValue());
          openBatchBytes += CHANGE_BYTES + row.length;
          if (openBatchBytes > BATCH_BYTES) {
            commitBatch();
          }
        }
      }
    }
  }

  private Loaded finish(long compactRevision, RevisionOptions revisions) throws IOException {
    long saved = Math.max(Math.max(latestRevision, compactRevision), gaps.lastResumed());
    long revision;
    try {
      revision = revisions.resumeAt().applyAsLong(saved);
    } catch (ArithmeticException e) {
      throw new IOException("revision " + saved + " is too large to bump by that amount", e);
    }
    if (revision > saved && !revisions.markCompacted()) {
      gaps = gaps.with(saved, revision);
    }
    if (!gaps.equals(RevisionGaps.NONE)) {
      putRow(Table.META, RevisionGaps.rowKey(), gaps.encode());
      commitBatch();
    }
    boolean keepsHistory = !revisions.markCompacted();
    boolean historyDropped;
    try (Snapshot loaded = engine.snapshot()) {
      hash.recomputeSums(loaded);
      historyDropped =
          keepsHistory
              && compactRevision < latestRevision
              && !StoreVerifier.isIntactFrom(loaded, compactRevision);
    }
    long newCompactRevision = keepsHistory && !historyDropped ? compactRevision : revision;
    hash.compact(newCompactRevision);
    WriteBatch last = batch();
    hash.store(last);
    EngineState state =
        last.commit(RESTORED_INDEX_AND_TERM, RESTORED_INDEX_AND_TERM, revision, newCompactRevision);
    openBatch = null;
    long durable = engine.sync();
    Check.that(durable == RESTORED_INDEX_AND_TERM, "a restored state is not durable", durable);
    return new Loaded(state, saved, bumped, historyDropped);
  }

  private void putRow(Table table, byte[] key, byte[] value) {
    hash.tablePut(batch(), table, key, value);
    openBatchBytes += CHANGE_BYTES + key.length + value.length;
  }

  private WriteBatch batch() {
    WriteBatch current = openBatch;
    if (current == null) {
      current = engine.begin();
      openBatch = current;
      openBatchBytes = 0;
    }
    return current;
  }

  /**
   * Commits with applied index 0, so that a partially loaded store is never mistaken for a complete
   * one.
   */
  private void commitBatch() {
    if (openBatch != null) {
      openBatch.commit(0, 0, latestRevision, -1);
      openBatch = null;
      progress.accept(changes);
    }
  }

  private static Lease parseLease(ByteBuffer value) throws IOException {
    UnknownFieldSet fields = parse("lease", value, UnknownFieldSet::parseFrom);
    long id = readVarintField(fields, 1);
    long ttl = readVarintField(fields, 2);
    if (id == 0 || ttl < 1) {
      throw BoltReader.corrupt("lease " + Long.toHexString(id) + " with a TTL of " + ttl + " s");
    }
    return new Lease(id, ttl, Math.max(0, readVarintField(fields, 3)), RESTORED_INDEX_AND_TERM);
  }

  private static long readVarintField(UnknownFieldSet fields, int field) {
    List<Long> values = fields.getField(field).getVarintList();
    return values.isEmpty() ? 0 : values.getLast();
  }

  private interface Parser<T> {
    T parse(byte[] bytes) throws InvalidProtocolBufferException;
  }

  private static <T> T parse(String bucket, ByteBuffer bytes, Parser<T> parser) throws IOException {
    try {
      return parser.parse(Buffers.toArray(bytes));
    } catch (InvalidProtocolBufferException e) {
      throw BoltReader.corrupt("an entry of bucket " + bucket + ": " + e.getMessage());
    }
  }
}
