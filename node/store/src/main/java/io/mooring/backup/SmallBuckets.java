package io.mooring.backup;

import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import io.mooring.base.WireBuffer;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.lease.Lease;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a view's small tables as etcd buckets. Numbers are 8 bytes, big-endian. Member IDs are
 * hexadecimal when used as keys.
 *
 * <pre>
 *   alarm            alarm                  ->  nothing
 *   auth             authEnabled            ->  one byte, 0 or 1
 *                    authRevision           ->  number
 *   authRoles        name                   ->  role
 *   authUsers        name                   ->  user
 *   cluster          clusterVersion         ->  such as 3.7.0; not in a backup
 *   lease            id                     ->  | 08 id | 10 TTL | 18 remaining TTL |
 *   members          id                     ->  member in JSON
 *   members_removed  id                     ->  "removed"
 *   meta             confState              ->  IDs of voters and learners in JSON
 *                    consistent_index, term ->  numbers: the last applied entry
 *                    finishedCompactRev     ->  revision, encoded as in the "key" bucket
 *                    scheduledCompactRev    ->  the same
 *                    mooringRevisionGaps    ->  RevisionGaps, if any; etcd ignores it
 * </pre>
 *
 * <p>A backup contains neither a cluster version nor a storage version, because etcd rejects a
 * database that claims a newer version than its own. Without them, etcd 3.4 and later treat the
 * file as a 3.5 database, which has the same buckets, and record their own versions after startup.
 */
final class SmallBuckets {

  private static final byte[] NOTHING = {};

  private final View view;
  private final @Nullable String clusterVersion;

  /**
   * Prepares the buckets.
   *
   * @param clusterVersion null for a backup
   */
  SmallBuckets(View view, @Nullable String clusterVersion) {
    this.view = view;
    this.clusterVersion = clusterVersion;
  }

  /** Lists the buckets that sort before {@code key}, in ascending order. */
  void listBeforeKeys(EtcdDatabase.Sink sink) {
    Map<byte[], byte[]> alarms = newSortedMap();
    for (AlarmMember alarm : view.alarms().list(AlarmType.NONE)) {
      alarms.put(alarm.toByteArray(), NOTHING);
    }
    list("alarm", alarms, sink);
    list("auth", auth(), sink);
    Map<byte[], byte[]> roles = newSortedMap();
    for (String name : view.auth().roleNames()) {
      Role role = Check.present(view.auth().role(name), "a listed role is missing");
      roles.put(role.getName().toByteArray(), role.toByteArray());
    }
    list("authRoles", roles, sink);
    Map<byte[], byte[]> users = newSortedMap();
    for (String name : view.auth().userNames()) {
      User user = Check.present(view.auth().user(name), "a listed user is missing");
      users.put(user.getName().toByteArray(), user.toByteArray());
    }
    list("authUsers", users, sink);
    Map<byte[], byte[]> cluster = newSortedMap();
    if (clusterVersion != null) {
      cluster.put(utf8("clusterVersion"), utf8(clusterVersion));
    }
    list("cluster", cluster, sink);
  }

  private Map<byte[], byte[]> auth() {
    AuthTable table = view.auth();
    Map<byte[], byte[]> auth = newSortedMap();
    if (table.enabled() || table.state().getDisabledRevision() > 0) {
      auth.put(utf8("authEnabled"), new byte[] {(byte) (table.enabled() ? 1 : 0)});
    }
    auth.put(utf8("authRevision"), bigEndian(table.revision()));
    return auth;
  }

  /** Adds an entry to the {@code lease} bucket. */
  static void listLease(Lease lease, EtcdDatabase.Sink sink) {
    WireBuffer value = new WireBuffer(3 * 11);
    value.writeInt64Field(1, lease.id());
    value.writeInt64Field(2, lease.ttlSeconds());
    value.writeInt64Field(3, lease.remainingSeconds());
    sink.addEntry(ByteBuffer.wrap(bigEndian(lease.id())), ByteBuffer.wrap(value.toByteArray()));
  }

  /** Lists the buckets that sort after {@code lease}, in ascending order. */
  void listAfterLeases(EtcdDatabase.Sink sink) {
    Map<byte[], byte[]> members = newSortedMap();
    for (Member member : view.members().list()) {
      members.put(utf8(Long.toHexString(member.getID())), utf8(json(member).encode()));
    }
    list("members", members, sink);
    Map<byte[], byte[]> removed = newSortedMap();
    for (long id : view.members().removed()) {
      removed.put(utf8(Long.toHexString(id)), utf8("removed"));
    }
    list("members_removed", removed, sink);
    list("meta", meta(), sink);
  }

  private Map<byte[], byte[]> meta() {
    JsonObject configuration = new JsonObject().put("voters", ids(view.members().voters()));
    if (!view.members().learners().isEmpty()) {
      configuration.put("learners", ids(view.members().learners()));
    }
    Map<byte[], byte[]> meta = newSortedMap();
    meta.put(utf8("confState"), utf8(configuration.put("auto_leave", false).encode()));
    meta.put(utf8("consistent_index"), bigEndian(view.appliedIndex()));
    meta.put(utf8("term"), bigEndian(view.appliedTerm()));
    if (view.compactRevision() >= 0) {
      byte[] revision = Buffers.toArray(new StoredEntry().encodeKey(view.compactRevision(), 0));
      meta.put(utf8("finishedCompactRev"), revision);
      meta.put(utf8("scheduledCompactRev"), revision);
    }
    if (!view.gaps().equals(RevisionGaps.NONE)) {
      meta.put(utf8(BackupMetadata.GAPS_KEY), view.gaps().encode());
    }
    return meta;
  }

  /** Omits empty fields, as etcd does. */
  private static JsonObject json(Member member) {
    JsonObject json =
        new JsonObject()
            .put("id", unsigned(member.getID()))
            .put("peerURLs", new JsonArray(member.getPeerURLsList()));
    if (member.getIsLearner()) {
      json.put("isLearner", true);
    }
    if (!member.getName().isEmpty()) {
      json.put("name", member.getName());
    }
    if (member.getClientURLsCount() > 0) {
      json.put("clientURLs", new JsonArray(member.getClientURLsList()));
    }
    return json;
  }

  private static JsonArray ids(Collection<Long> members) {
    return new JsonArray(members.stream().map(SmallBuckets::unsigned).toList());
  }

  private static BigInteger unsigned(long id) {
    return new BigInteger(Long.toUnsignedString(id));
  }

  private static Map<byte[], byte[]> newSortedMap() {
    return new TreeMap<>(Arrays::compareUnsigned);
  }

  private static byte[] bigEndian(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
  }

  private static byte[] utf8(String value) {
    return value.getBytes(StandardCharsets.UTF_8);
  }

  private static void list(String bucket, Map<byte[], byte[]> entries, EtcdDatabase.Sink sink) {
    sink.beginBucket(utf8(bucket));
    entries.forEach((key, value) -> sink.addEntry(ByteBuffer.wrap(key), ByteBuffer.wrap(value)));
  }
}
