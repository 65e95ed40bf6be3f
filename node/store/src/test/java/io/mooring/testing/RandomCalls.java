package io.mooring.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.Compare.CompareResult;
import io.mooring.api.etcdserverpb.Compare.CompareTarget;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import java.util.Random;

/**
 * Generates random KV and Lease calls from a seed. They have few keys, values and leases, so they
 * often affect each other. Most are valid, some use values at the limits, and some are invalid.
 */
public final class RandomCalls {

  private static final String[] KEYS = {
    "a",
    "aa",
    "ab",
    "b",
    "ba",
    "b\u00ff",
    "c",
    "d",
    "\0",
    "a\0",
    "a\0b",
    "\u00ff",
    "\u00ff\u00ff",
    "longer-key"
  };
  private static final int MAX_LEASE = 8;
  private static final int UNKNOWN_ENUM = 9;

  private final Random random;

  /** The newest revision that a reply has shown. Random revisions are chosen near it. */
  private long revision = 1;

  public RandomCalls(long seed) {
    this.random = new Random(seed);
  }

  /**
   * A unary call.
   *
   * @param path service and method
   * @param reply default instance of the response type
   */
  public record Call(String path, Message request, Message reply) {}

  /** Tells the generator the store's current revision. */
  public void seen(long newRevision) {
    revision = Math.max(revision, newRevision);
  }

  /** Returns the next call. */
  public Call next() {
    int dice = random.nextInt(100);
    if (dice < 26) {
      return new Call("etcdserverpb.KV/Put", put(true), PutResponse.getDefaultInstance());
    }
    if (dice < 55) {
      return new Call("etcdserverpb.KV/Range", range(), RangeResponse.getDefaultInstance());
    }
    if (dice < 63) {
      return new Call(
          "etcdserverpb.KV/DeleteRange", delete(), DeleteRangeResponse.getDefaultInstance());
    }
    if (dice < 83) {
      return new Call(
          "etcdserverpb.KV/Txn",
          chance(50) ? txn(2, false) : txn(0, true),
          TxnResponse.getDefaultInstance());
    }
    if (dice < 86) {
      return new Call(
          "etcdserverpb.KV/Compact", compaction(), CompactionResponse.getDefaultInstance());
    }
    return lease();
  }

  public CompactionRequest compaction() {
    return CompactionRequest.newBuilder()
        .setRevision(chance(80) ? Math.max(1, revision - random.nextInt(60)) : revision())
        .build();
  }

  private Call lease() {
    int dice = random.nextInt(10);
    if (dice < 4) {
      return new Call(
          "etcdserverpb.Lease/LeaseGrant",
          LeaseGrantRequest.newBuilder()
              .setID(leaseId())
              .setTTL(chance(90) ? 5000 + random.nextInt(1000) : 9_000_000_001L)
              .build(),
          LeaseGrantResponse.getDefaultInstance());
    }
    if (dice < 6) {
      return new Call(
          "etcdserverpb.Lease/LeaseRevoke",
          LeaseRevokeRequest.newBuilder().setID(leaseId()).build(),
          LeaseRevokeResponse.getDefaultInstance());
    }
    if (dice < 7) {
      // Keep-alive is a stream. With one request, it looks like a unary call on the wire.
      return new Call(
          "etcdserverpb.Lease/LeaseKeepAlive",
          LeaseKeepAliveRequest.newBuilder().setID(random.nextInt(2 + MAX_LEASE) - 1).build(),
          LeaseKeepAliveResponse.getDefaultInstance());
    }
    if (dice < 9) {
      return new Call(
          "etcdserverpb.Lease/LeaseTimeToLive",
          LeaseTimeToLiveRequest.newBuilder()
              .setID(leaseId())
              .setKeys(random.nextBoolean())
              .build(),
          LeaseTimeToLiveResponse.getDefaultInstance());
    }
    return new Call(
        "etcdserverpb.Lease/LeaseLeases",
        LeaseLeasesRequest.getDefaultInstance(),
        LeaseLeasesResponse.getDefaultInstance());
  }

  /**
   * Creates a put.
   *
   * @param keeping whether the put may ask to keep the current value or lease
   */
  public PutRequest put(boolean keeping) {
    PutRequest.Builder put = PutRequest.newBuilder().setPrevKv(random.nextBoolean());
    if (!chance(2)) {
      put.setKey(key());
    }
    if (keeping && chance(8)) {
      put.setIgnoreValue(true);
    }
    if (keeping && chance(8)) {
      put.setIgnoreLease(true);
    }
    if (!put.getIgnoreValue() || chance(10)) {
      put.setValue(value());
    }
    if (chance(20) && (!put.getIgnoreLease() || chance(10))) {
      put.setLease(leaseId());
    }
    return put.build();
  }

  public RangeRequest range() {
    RangeRequest.Builder range = RangeRequest.newBuilder();
    if (!chance(2)) {
      range.setKey(key());
    }
    range.setRangeEnd(end(range.getKey()));
    if (chance(30)) {
      range.setLimit(random.nextInt(6) - 1);
    }
    if (chance(40)) {
      range.setRevision(revision());
    }
    if (chance(40)) {
      range.setSortOrderValue(random.nextInt(SortOrder.values().length - 1));
      range.setSortTargetValue(random.nextInt(SortTarget.values().length - 1));
    }
    range.setSerializable(chance(30));
    range.setKeysOnly(chance(15));
    range.setCountOnly(chance(15));
    if (chance(15)) {
      range.setMinModRevision(revision());
    }
    if (chance(15)) {
      range.setMaxModRevision(revision());
    }
    if (chance(15)) {
      range.setMinCreateRevision(revision());
    }
    if (chance(15)) {
      range.setMaxCreateRevision(revision());
    }
    return range.build();
  }

  public DeleteRangeRequest delete() {
    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder().setPrevKv(random.nextBoolean());
    if (!chance(2)) {
      delete.setKey(key());
    }
    return delete.setRangeEnd(chance(50) ? end(delete.getKey()) : ByteString.EMPTY).build();
  }

  /**
   * Creates a transaction with the given number of nested levels.
   *
   * @param keeping whether its puts may keep the current value or lease. etcd 3.4 checks such puts
   *     against the state before the transaction, and panics if a nested delete has removed the key
   *     in the meantime
   */
  public TxnRequest txn(int depth, boolean keeping) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = random.nextInt(3); i > 0; i--) {
      txn.addCompare(compare());
    }
    for (int i = random.nextInt(4); i > 0; i--) {
      txn.addSuccess(operation(depth, keeping));
    }
    for (int i = random.nextInt(4); i > 0; i--) {
      txn.addFailure(operation(depth, keeping));
    }
    return txn.build();
  }

  private RequestOp operation(int depth, boolean keeping) {
    RequestOp.Builder operation = RequestOp.newBuilder();
    int dice = random.nextInt(100);
    if (dice < 40) {
      return operation.setRequestPut(put(keeping)).build();
    }
    if (dice < 70) {
      return operation.setRequestRange(range()).build();
    }
    if (dice < 85 || depth == 0) {
      return operation.setRequestDeleteRange(delete()).build();
    }
    return operation.setRequestTxn(txn(depth - 1, keeping)).build();
  }

  private Compare compare() {
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(key())
            .setResultValue(
                chance(5) ? UNKNOWN_ENUM : random.nextInt(CompareResult.values().length - 1));
    if (chance(15)) {
      compare.setRangeEnd(end(compare.getKey()));
    }
    CompareTarget target = CompareTarget.forNumber(random.nextInt(5));
    // Sometimes the target is unknown, or the operand is that of another one.
    compare.setTargetValue(
        chance(5) ? UNKNOWN_ENUM : chance(20) ? random.nextInt(5) : target.getNumber());
    switch (target) {
      case VERSION -> compare.setVersion(random.nextInt(3));
      case CREATE -> compare.setCreateRevision(chance(50) ? 0 : revision());
      case MOD -> compare.setModRevision(chance(30) ? 0 : revision());
      case VALUE -> compare.setValue(value());
      case LEASE -> compare.setLease(random.nextInt(MAX_LEASE));
      case UNRECOGNIZED -> throw new IllegalStateException();
    }
    return compare.build();
  }

  private ByteString value() {
    return chance(8)
        ? ByteString.copyFrom(new byte[200])
        : ByteString.copyFromUtf8(String.valueOf(random.nextInt(5)).repeat(random.nextInt(3)));
  }

  public long leaseId() {
    return 1L + random.nextInt(MAX_LEASE);
  }

  /** Returns one of a few keys, so that calls often use the same key. */
  public ByteString key() {
    return ByteString.copyFrom(
        KEYS[random.nextInt(KEYS.length)], java.nio.charset.StandardCharsets.ISO_8859_1);
  }

  /**
   * Returns no end, another key (which may be lower), the end of all keys, or the end of a prefix.
   */
  public ByteString end(ByteString key) {
    int dice = random.nextInt(10);
    if (dice < 4) {
      return ByteString.EMPTY;
    }
    if (dice < 7) {
      return key();
    }
    if (dice < 9 || key.isEmpty()) {
      return ByteString.copyFrom(new byte[1]);
    }
    byte[] end = key.toByteArray();
    end[end.length - 1]++;
    return ByteString.copyFrom(end);
  }

  /**
   * Returns a revision near the newest one. It is sometimes compacted, in the future, or negative.
   */
  public long revision() {
    int dice = random.nextInt(20);
    if (dice == 0) {
      return revision + 1 + random.nextInt(5);
    }
    if (dice == 1) {
      return -1;
    }
    if (dice == 2) {
      return 1 + random.nextInt((int) revision);
    }
    return Math.max(1, revision - random.nextInt(40));
  }

  /** Returns true with the given probability in percent. */
  public boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  public int nextInt(int bound) {
    return random.nextInt(bound);
  }
}
