package io.mooring.sim;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.Compare.CompareResult;
import io.mooring.api.etcdserverpb.Compare.CompareTarget;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.check.Operation.Mode;
import io.mooring.check.Version;
import java.util.List;

/** Builds the requests for operations on registers and lists, and decodes their responses. */
public final class WorkloadRequests {

  private WorkloadRequests() {}

  /**
   * Creates a read of one register.
   *
   * @param revision the revision to read at, or 0 for the current revision
   */
  public static RangeRequest get(String register, Mode mode, long revision) {
    return RangeRequest.newBuilder()
        .setKey(bytes(register))
        .setSerializable(mode == Mode.SERIALIZABLE)
        .setRevision(revision)
        .build();
  }

  /** Creates a read of all elements of a list, in order. */
  public static RangeRequest list(String list, Mode mode, long revision) {
    String prefix = list + "/";
    return get(prefix, mode, revision).toBuilder()
        .setRangeEnd(KeySpace.prefixEnd(prefix))
        .setSortOrder(SortOrder.ASCEND)
        .setSortTarget(SortTarget.MOD)
        .build();
  }

  public static PutRequest put(String register, String value, boolean withPrevKv) {
    return PutRequest.newBuilder()
        .setKey(bytes(register))
        .setValue(bytes(value))
        .setPrevKv(withPrevKv)
        .build();
  }

  /** Creates a delete that returns the deleted value. */
  public static DeleteRangeRequest delete(String register) {
    return DeleteRangeRequest.newBuilder().setKey(bytes(register)).setPrevKv(true).build();
  }

  /** Like {@link #delete}, but as a range delete whose range contains no other register. */
  public static DeleteRangeRequest deleteAsRange(String register) {
    return delete(register).toBuilder().setRangeEnd(KeySpace.prefixEnd(register)).build();
  }

  /**
   * Creates a put that takes effect only if the register has the expected mod revision. Otherwise
   * it returns the current value.
   */
  public static TxnRequest compareAndSet(String register, long expectedMod, String value) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(bytes(register))
                .setTarget(CompareTarget.MOD)
                .setResult(CompareResult.EQUAL)
                .setModRevision(expectedMod))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put(register, value, false)))
        .addFailure(RequestOp.newBuilder().setRequestRange(get(register, Mode.LINEARIZABLE, 0)))
        .build();
  }

  /**
   * Creates a transaction that appends an element to a list and writes the list's twin key. If
   * {@code read} is true, it also returns the resulting list.
   */
  public static TxnRequest append(String list, String twin, String value, boolean read) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put(list + "/" + value, value, false)))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put(twin, value, false)));
    if (read) {
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(list(list, Mode.LINEARIZABLE, 0)));
    }
    return txn.build();
  }

  public static List<Version> versions(RangeResponse response) {
    return versions(response.getKvsList());
  }

  public static List<Version> versions(List<KeyValue> kvs) {
    return kvs.stream()
        .map(kv -> new Version(kv.getValue().toStringUtf8(), kv.getModRevision()))
        .toList();
  }

  private static ByteString bytes(String text) {
    return KeySpace.bytes(text);
  }
}
