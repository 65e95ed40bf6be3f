package io.mooring.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import java.util.Locale;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Writes a random history: puts, deletes of keys and ranges, transactions, leases and compactions.
 * The same seed gives the same history on every server, so that hashes and backups of the servers
 * can be compared. The test data of {@code HashKvTest} depend on every detail of this class.
 */
public final class RandomHistory {

  private static final int KEYS = 200;
  private static final int LEASES = 20;
  private static final long TTL_SECONDS = 100_000;
  private static final int LARGEST_VALUE_BYTES = 300;

  private final RawClient client;
  private final Random random;
  private final TreeSet<Long> leases = new TreeSet<>();
  private final TreeSet<Long> compacted = new TreeSet<>();
  private long revision = 1;

  public RandomHistory(RawClient client, long seed) {
    this.client = client;
    this.random = new Random(seed);
  }

  /** The newest revision. */
  public long revision() {
    return revision;
  }

  /** The revisions of all compactions. */
  public SortedSet<Long> compacted() {
    return compacted;
  }

  /** Sends random writes, one after another. */
  public void write(int count) {
    for (int i = 0; i < count; i++) {
      int dice = random.nextInt(1000);
      if (dice < 600) {
        call("KV/Put", put(key()), PutResponse.getDefaultInstance());
      } else if (dice < 750) {
        call("KV/DeleteRange", delete(), DeleteRangeResponse.getDefaultInstance());
      } else if (dice < 930) {
        call("KV/Txn", txn(), TxnResponse.getDefaultInstance());
      } else if (dice < 990) {
        lease();
      } else {
        compact();
      }
    }
  }

  /** Deletes all keys. */
  public void clear() {
    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder().setKey(zero()).setRangeEnd(zero()).build();
    call("KV/DeleteRange", all, DeleteRangeResponse.getDefaultInstance());
  }

  /** Compacts at the newest revision. */
  public void compactAll() {
    if (compacted.add(revision)) {
      compact(revision);
    }
  }

  private void compact() {
    long from = compacted.isEmpty() ? 1 : compacted.last() + 1;
    if (from <= revision) {
      // Often at the end, where the newest change may be a delete.
      boolean last = random.nextInt(3) == 0;
      long at = last ? revision : from + random.nextInt((int) (revision - from + 1));
      compacted.add(at);
      compact(at);
    }
  }

  private void compact(long at) {
    // Waits for the end. While no key exists, etcd also hashes what a compaction has yet to remove.
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(at).setPhysical(true).build();
    call("KV/Compact", request, CompactionResponse.getDefaultInstance());
  }

  private void lease() {
    long id = 1L + random.nextInt(LEASES);
    if (leases.add(id)) {
      LeaseGrantRequest grant =
          LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS + id).build();
      call("Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance());
    } else {
      leases.remove(id);
      LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(id).build();
      call("Lease/LeaseRevoke", revoke, LeaseRevokeResponse.getDefaultInstance());
    }
  }

  private TxnRequest txn() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    TreeSet<Integer> keys = new TreeSet<>();
    for (int i = random.nextInt(8); i >= 0; i--) {
      keys.add(random.nextInt(KEYS));
    }
    for (int key : keys) {
      txn.addSuccess(
          random.nextInt(4) == 0
              ? RequestOp.newBuilder()
                  .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key(key)))
              : RequestOp.newBuilder().setRequestPut(put(key(key))));
    }
    return txn.build();
  }

  private PutRequest put(ByteString key) {
    byte[] value = new byte[random.nextInt(LARGEST_VALUE_BYTES)];
    random.nextBytes(value);
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value));
    if (!leases.isEmpty() && random.nextInt(4) == 0) {
      Long lease = leases.ceiling((long) random.nextInt(LEASES));
      put.setLease(lease == null ? leases.first() : lease);
    }
    return put.build();
  }

  private DeleteRangeRequest delete() {
    int from = random.nextInt(KEYS);
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(key(from));
    if (random.nextInt(4) == 0) {
      delete.setRangeEnd(key(from + random.nextInt(10)));
    }
    return delete.build();
  }

  private ByteString key() {
    return key(random.nextInt(KEYS));
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "/registry/pods/%04d", number));
  }

  private static ByteString zero() {
    return ByteString.copyFrom(new byte[1]);
  }

  private void call(String rpc, Message request, Message reply) {
    Message answer = client.call("etcdserverpb." + rpc, request, reply).value();
    ResponseHeader header =
        (ResponseHeader) answer.getField(answer.getDescriptorForType().findFieldByName("header"));
    revision = Math.max(revision, header.getRevision());
  }
}
