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
import org.jspecify.annotations.Nullable;

/**
 * Loads a database of etcd into an empty engine: all revisions, leases with their keys, users and
 * roles, whether authentication is on, and alarms about damage. The members are new ones.
 *
 * <p>The revisions are written like the original changes, in their order and in batches of bounded
 * size. The last commit then repeats the last compaction, and only this commit has an applied
 * index. Which bytes are written depends on the file and the members alone, so all members of a
 * cluster that load the same file have the same state hash.
 */
public final class DatabaseLoader {

  /** Applied index and term of a restored state: as if one entry had created all of it. */
  public static final long APPLIED = 1;

  private static final byte[] NOTHING = {};
  private static final long BATCH_BYTES = 4L << 20;

  /** Approximate size of a change without its key and value. */
  private static final long CHANGE_BYTES = 64;

  private final BoltReader database;
  private final MvccEngine engine;
  private final LongConsumer progress;
  private final StateHash hash;
  private final Set<Long> leases = new HashSet<>();
  private @Nullable WriteBatch open;
  private long openBytes;
  private long newestMain = 1;
  private long changes;
  private boolean bumped;

  /**
   * How the revisions change.
   *
   * @param bump how much the revision rises, so that it does not fall for clients that have seen
   *     revisions from after the backup
   * @param markCompacted whether all revisions up to the new one count as compacted, which cancels
   *     the old watches of such clients
   */
  public record Revisions(long bump, boolean markCompacted) {}

  /**
   * What was loaded.
   *
   * @param bumped whether the database has an entry without key and value. {@code etcdutl} writes
   *     it to raise the revision. It is not loaded, but etcd's HashKV counts it
   * @param historyDropped whether all revisions count as compacted because the database lacks some.
   *     A member would take such a history for damage
   */
  public record Loaded(EngineState state, boolean bumped, boolean historyDropped) {}

  /**
   * Creates a loader.
   *
   * @param engine empty; this thread is its apply thread
   * @param progress called with the number of loaded revisions, after each batch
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
   * Loads everything, durably.
   *
   * @param members of the new cluster
   * @throws IOException when the database is damaged; the engine is then of no use
   */
  public Loaded load(List<Member> members, Revisions revisions) throws IOException {
    try {
      Metadata metadata = Metadata.read(database);
      metadata.checkReadable();
      database.read("key", this::change);
      commitOpen();
      small(members);
      commitOpen();
      attachLeases();
      commitOpen();
      return finish(metadata.compactRevision(), revisions);
    } finally {
      if (open != null) {
        open.discard();
      }
    }
  }

  private void change(ByteBuffer key, ByteBuffer value) throws IOException {
    StoredRevision at = StoredRevision.of(key);
    if (open != null && openBytes > BATCH_BYTES && at.main() > newestMain) {
      commitOpen(); // never between the changes of one request
    }
    newestMain = at.main();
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
      // The engine refuses versions that contradict each other.
      throw BoltReader.damaged("revision " + at + ": " + e.getMessage());
    }
    openBytes += CHANGE_BYTES + value.remaining();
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

  /** Deletes a key. Its last version may have been compacted before the backup. */
  private void delete(StoredRevision at, ByteBuffer value) throws IOException {
    byte[] key = KeyValues.deletedKey(at, value);
    Revision revision = new Revision(at.main(), at.sub());
    hash.delete(new Version(key, 0, 0, 0, 0, 0, null), revision);
    batch().delete(revision, key);
  }

  /** Loads the buckets that are small, and writes the members. */
  private void small(List<Member> members) throws IOException {
    for (Member member : members) {
      row(Table.MEMBER, MemberTable.key(member.getID()), member.toByteArray());
    }
    database.read(
        "lease",
        (key, value) -> {
          Lease lease = lease(value);
          leases.add(lease.id());
          row(Table.LEASE, LeaseRows.key(lease.id()), LeaseRows.value(lease));
        });
    database.read(
        "alarm",
        (key, value) -> {
          AlarmMember alarm = parse("alarm", key, AlarmMember::parseFrom);
          // A member that no longer exists never ends its alarm, and writes would stay refused.
          if (alarm.getAlarm() != AlarmType.NOSPACE) {
            row(Table.ALARM, AlarmTable.key(alarm), NOTHING);
          }
        });
    loadAuth();
  }

  private void loadAuth() throws IOException {
    Map<String, byte[]> values = new HashMap<>();
    database.read("auth", (key, value) -> values.put(Metadata.text(key), Buffers.toArray(value)));
    byte[] enabled = values.getOrDefault("authEnabled", NOTHING);
    byte[] revision = values.getOrDefault("authRevision", NOTHING);
    AuthState state =
        AuthState.newBuilder()
            .setEnabled(enabled.length == 1 && enabled[0] == 1)
            .setRevision(revision.length < 8 ? 1 : Math.max(1, ByteBuffer.wrap(revision).getLong()))
            .build();
    row(Table.META, AuthTable.stateKey(), state.toByteArray());
    database.read(
        "authUsers",
        (name, value) -> {
          User user = parse("authUsers", value, User::parseFrom);
          // When a password was last changed is unknown. So this ends all signed tokens that are
          // older than the last change of users and roles; later ones are valid until they expire.
          UserRecord stored =
              UserRecord.newBuilder()
                  .setUser(user)
                  .setCredentialRevision(state.getRevision())
                  .build();
          row(Table.AUTH_USER, Buffers.toArray(name), stored.toByteArray());
        });
    database.read(
        "authRoles",
        (name, value) ->
            row(
                Table.AUTH_ROLE,
                Buffers.toArray(name),
                parse("authRoles", value, Role::parseFrom).toByteArray()));
  }

  /** Writes which keys are deleted with each lease. etcd does not store this: it reads all keys. */
  private void attachLeases() {
    if (leases.isEmpty()) {
      return;
    }
    try (Snapshot loaded = engine.snapshot();
        VersionCursor at = loaded.range(new byte[] {0}, null, Long.MAX_VALUE)) {
      while (at.next()) {
        if (leases.contains(at.leaseId())) {
          byte[] row = LeaseRows.attachment(at.leaseId(), Buffers.toArray(at.key()));
          batch().tablePut(Table.LEASE_KEY, row, LeaseRows.nothing());
          openBytes += CHANGE_BYTES + row.length;
          if (openBytes > BATCH_BYTES) {
            commitOpen();
          }
        }
      }
    }
  }

  private Loaded finish(long compactRevision, Revisions revisions) throws IOException {
    long revision = Math.max(newestMain, compactRevision);
    if (revision > Long.MAX_VALUE - revisions.bump()) {
      throw new IOException(
          "revision " + revision + " is too large to bump by " + revisions.bump());
    }
    revision += revisions.bump();
    boolean keepsHistory = !revisions.markCompacted() && compactRevision < revision;
    boolean historyDropped;
    try (Snapshot loaded = engine.snapshot()) {
      hash.recount(loaded);
      historyDropped = keepsHistory && !StoreVerifier.isSoundFrom(loaded, compactRevision);
    }
    long compact = keepsHistory && !historyDropped ? compactRevision : revision;
    hash.compact(compact);
    WriteBatch last = batch();
    hash.store(last);
    EngineState state = last.commit(APPLIED, APPLIED, revision, compact);
    open = null;
    long durable = engine.sync();
    Check.that(durable == APPLIED, "a restored state is not durable", durable);
    return new Loaded(state, bumped, historyDropped);
  }

  private void row(Table table, byte[] key, byte[] value) {
    hash.tablePut(batch(), table, key, value);
    openBytes += CHANGE_BYTES + key.length + value.length;
  }

  private WriteBatch batch() {
    WriteBatch current = open;
    if (current == null) {
      current = engine.begin();
      open = current;
      openBytes = 0;
    }
    return current;
  }

  /** Commits with applied index 0: a store that is loaded only in part never counts as complete. */
  private void commitOpen() {
    if (open != null) {
      open.commit(0, 0, newestMain, -1);
      open = null;
      progress.accept(changes);
    }
  }

  private static Lease lease(ByteBuffer value) throws IOException {
    UnknownFieldSet fields = parse("lease", value, UnknownFieldSet::parseFrom);
    long id = number(fields, 1);
    long ttl = number(fields, 2);
    if (id == 0 || ttl < 1) {
      throw BoltReader.damaged("lease " + Long.toHexString(id) + " with a TTL of " + ttl + " s");
    }
    return new Lease(id, ttl, Math.max(0, number(fields, 3)), APPLIED);
  }

  private static long number(UnknownFieldSet fields, int field) {
    List<Long> values = fields.getField(field).getVarintList();
    return values.isEmpty() ? 0 : values.get(values.size() - 1);
  }

  private interface Parser<T> {
    T parse(byte[] bytes) throws InvalidProtocolBufferException;
  }

  private static <T> T parse(String bucket, ByteBuffer bytes, Parser<T> parser) throws IOException {
    try {
      return parser.parse(Buffers.toArray(bytes));
    } catch (InvalidProtocolBufferException e) {
      throw BoltReader.damaged("an entry of bucket " + bucket + ": " + e.getMessage());
    }
  }
}
