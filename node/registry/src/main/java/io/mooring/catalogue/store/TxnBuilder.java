package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.base.Budget.Priority;
import org.jspecify.annotations.Nullable;

/**
 * Builds a transaction: writes that are applied atomically and in order if all conditions hold.
 * Each method modifies this object and returns it. Not thread-safe.
 *
 * <p>A full store rejects a transaction only if it {@linkplain #put puts} a value without {@link
 * #withPriority using} the reserve. Deletes are therefore always accepted, along with any marker
 * keys that they {@link #touch}.
 */
public final class TxnBuilder {

  private final TxnRequest.Builder request = TxnRequest.newBuilder();

  /** The highest priority that every step qualifies for. */
  private Priority priorityOfSteps = Priority.REMOVAL;

  /** The explicit priority, which takes precedence; null if none was set. */
  private @Nullable Priority explicitPriority;

  /** Requires that a key is unchanged since it was read, whether it was present or absent. */
  public TxnBuilder ifUnchanged(StoredKey found) {
    return ifModRevision(new Keys(found.keyBytes(), ByteString.EMPTY), found.modRevision());
  }

  /** Requires that a key has the given mod revision, which is 0 for an absent key. */
  public TxnBuilder ifModRevision(String key, long modRevision) {
    return ifModRevision(Keys.key(key), modRevision);
  }

  private TxnBuilder ifModRevision(Keys keys, long modRevision) {
    request.addCompare(
        Compare.newBuilder()
            .setKey(keys.first())
            .setRangeEnd(keys.end())
            .setTarget(Compare.CompareTarget.MOD)
            .setModRevision(modRevision));
    return this;
  }

  /** Requires that none of the keys exists. */
  public TxnBuilder ifAbsent(Keys keys) {
    return ifModRevision(keys, 0);
  }

  /** Requires that a key exists and has the given value. */
  public TxnBuilder ifValue(String key, ByteString value) {
    request.addCompare(
        Compare.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setTarget(Compare.CompareTarget.VALUE)
            .setValue(value));
    return this;
  }

  public TxnBuilder put(String key, String value) {
    return put(key, value, 0);
  }

  public TxnBuilder put(String key, ByteString value) {
    return put(key, value, 0);
  }

  /** Puts a key attached to a lease, or to none if {@code leaseId} is 0. */
  public TxnBuilder put(String key, String value, long leaseId) {
    return put(key, ByteString.copyFromUtf8(value), leaseId);
  }

  /** Puts a key attached to a lease, or to none if {@code leaseId} is 0. */
  public TxnBuilder put(String key, ByteString value, long leaseId) {
    limitPriorityTo(Priority.ORDINARY);
    return addPut(key, value, leaseId);
  }

  private TxnBuilder addPut(String key, ByteString value, long leaseId) {
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value);
    request.addSuccess(RequestOp.newBuilder().setRequestPut(put.setLease(leaseId)));
    return this;
  }

  /** Puts an empty marker key. Only its mod revision matters. */
  public TxnBuilder touch(String key) {
    return addPut(key, ByteString.EMPTY, 0);
  }

  public TxnBuilder delete(String key) {
    return delete(Keys.key(key));
  }

  public TxnBuilder delete(Keys keys) {
    request.addSuccess(
        RequestOp.newBuilder()
            .setRequestDeleteRange(
                DeleteRangeRequest.newBuilder().setKey(keys.first()).setRangeEnd(keys.end())));
    return this;
  }

  /**
   * Adds a nested transaction as one step. Its conditions are evaluated before any write of the
   * outer transaction.
   */
  public TxnBuilder nested(TxnBuilder inner) {
    limitPriorityTo(inner.priority());
    request.addSuccess(inner.asStep());
    return this;
  }

  /**
   * Sets the failure branch: if a condition fails, {@code alternative} runs instead, subject to its
   * own conditions.
   */
  public TxnBuilder otherwise(TxnBuilder alternative) {
    limitPriorityTo(alternative.priority());
    if (alternative.request.getCompareCount() == 0) {
      request.addAllFailure(alternative.request.getSuccessList());
    } else {
      request.addFailure(alternative.asStep());
    }
    return this;
  }

  /**
   * Sets how much of a full store's reserve the puts may use. Use this for puts that take something
   * out of service or return it to service.
   */
  public TxnBuilder withPriority(Priority priority) {
    explicitPriority = priority;
    return this;
  }

  /** Lets the puts succeed in a full store, because they are part of a removal or a release. */
  public TxnBuilder onReserve() {
    return withPriority(Priority.REMOVAL);
  }

  Priority priority() {
    return explicitPriority == null ? priorityOfSteps : explicitPriority;
  }

  private void limitPriorityTo(Priority priority) {
    if (priority.compareTo(priorityOfSteps) < 0) {
      priorityOfSteps = priority;
    }
  }

  private RequestOp asStep() {
    return RequestOp.newBuilder().setRequestTxn(request()).build();
  }

  TxnRequest request() {
    return request.build();
  }
}
