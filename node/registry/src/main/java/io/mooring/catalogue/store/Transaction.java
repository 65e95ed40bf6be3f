package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.admission.Reserve.Claim;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import org.jspecify.annotations.Nullable;

/**
 * Builds writes that take effect together, in their order, if all conditions hold. Each method
 * changes this object and returns it. Not thread-safe.
 *
 * <p>A full store refuses it only if it {@linkplain #put puts} a value, unless it is {@link
 * #claiming} the reserve. So deletes always pass, together with the marks that they {@link #touch}.
 */
public final class Transaction {

  private final TxnRequest.Builder request = TxnRequest.newBuilder();

  /** The most of the reserve that all of its steps may use. */
  private Claim claimOfSteps = Claim.REMOVAL;

  /** Null unless it is stated. */
  private @Nullable Claim statedClaim;

  /** Adds the condition that a key is as a read has found it, present or absent. */
  public Transaction ifUnchanged(StoredKey found) {
    return ifModRevision(new Keys(found.keyBytes(), ByteString.EMPTY), found.modRevision());
  }

  /** Adds the condition that a key was last written at a revision; 0 for an absent key. */
  public Transaction ifModRevision(String key, long modRevision) {
    return ifModRevision(Keys.key(key), modRevision);
  }

  private Transaction ifModRevision(Keys keys, long modRevision) {
    request.addCompare(
        Compare.newBuilder()
            .setKey(keys.first())
            .setRangeEnd(keys.end())
            .setTarget(Compare.CompareTarget.MOD)
            .setModRevision(modRevision));
    return this;
  }

  /** Adds the condition that none of some keys exists. */
  public Transaction ifAbsent(Keys keys) {
    return ifModRevision(keys, 0);
  }

  /** Adds the condition that a key exists, and has a value. */
  public Transaction ifValue(String key, ByteString value) {
    request.addCompare(
        Compare.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setTarget(Compare.CompareTarget.VALUE)
            .setValue(value));
    return this;
  }

  public Transaction put(String key, String value) {
    return put(key, value, 0);
  }

  public Transaction put(String key, ByteString value) {
    return put(key, value, 0);
  }

  /** Writes a key that ends with a lease; 0 for none. */
  public Transaction put(String key, String value, long leaseId) {
    return put(key, ByteString.copyFromUtf8(value), leaseId);
  }

  /** Writes a key that ends with a lease; 0 for none. */
  public Transaction put(String key, ByteString value, long leaseId) {
    limitClaimTo(Claim.NONE);
    return addPut(key, value, leaseId);
  }

  private Transaction addPut(String key, ByteString value, long leaseId) {
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value);
    request.addSuccess(RequestOp.newBuilder().setRequestPut(put.setLease(leaseId)));
    return this;
  }

  /** Writes a key of which only the revision counts. */
  public Transaction touch(String key) {
    return addPut(key, ByteString.EMPTY, 0);
  }

  public Transaction delete(String key) {
    return delete(Keys.key(key));
  }

  public Transaction delete(Keys keys) {
    request.addSuccess(
        RequestOp.newBuilder()
            .setRequestDeleteRange(
                DeleteRangeRequest.newBuilder().setKey(keys.first()).setRangeEnd(keys.end())));
    return this;
  }

  /** Adds a transaction as one step. Its conditions see the store before any write of this one. */
  public Transaction nested(Transaction inner) {
    limitClaimTo(inner.claim());
    request.addSuccess(inner.asStep());
    return this;
  }

  /** Adds what happens if a condition fails: the writes of another transaction, under its own. */
  public Transaction otherwise(Transaction alternative) {
    limitClaimTo(alternative.claim());
    if (alternative.request.getCompareCount() == 0) {
      request.addAllFailure(alternative.request.getSuccessList());
    } else {
      request.addFailure(alternative.asStep());
    }
    return this;
  }

  /** States how much of the reserve its puts may use, since they take something out or back in. */
  public Transaction claiming(Claim claim) {
    statedClaim = claim;
    return this;
  }

  /** Lets a full store take its puts, since they belong to a removal or a release. */
  public Transaction onReserve() {
    return claiming(Claim.REMOVAL);
  }

  Claim claim() {
    return statedClaim == null ? claimOfSteps : statedClaim;
  }

  private void limitClaimTo(Claim claim) {
    if (claim.compareTo(claimOfSteps) < 0) {
      claimOfSteps = claim;
    }
  }

  private RequestOp asStep() {
    return RequestOp.newBuilder().setRequestTxn(request()).build();
  }

  TxnRequest request() {
    return request.build();
  }
}
