package io.mooring.service;

import com.google.protobuf.ByteString;
import io.mooring.admission.Reserve.Claim;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.base.Limits;
import io.mooring.client.internal.NamespaceKeys;

/**
 * Recognizes the transaction in which an instance moves between its serving key and its standby
 * key. A program that keeps its own key, as with the Java client, changes its status in that way.
 * It must be able to take itself out of service in a full store, and to return.
 */
final class InstanceMoves {

  private InstanceMoves() {}

  /** Returns the claim of a move on the reserve; {@code NONE} for any other transaction. */
  static Claim claimOf(TxnRequest txn) {
    if (txn.getSuccessCount() != 2
        || !txn.getSuccess(0).hasRequestPut()
        || !txn.getSuccess(1).hasRequestDeleteRange()) {
      return Claim.NONE;
    }
    PutRequest put = txn.getSuccess(0).getRequestPut();
    DeleteRangeRequest delete = txn.getSuccess(1).getRequestDeleteRange();
    boolean replacesOneKey =
        delete.getRangeEnd().isEmpty()
            && requiresKey(txn, delete.getKey())
            && put.getValue().size() <= Limits.CATALOGUE_ENTRY_BYTES
            && txn.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
    if (!replacesOneKey) {
      return Claim.NONE;
    }
    String from = delete.getKey().toStringUtf8();
    String to = put.getKey().toStringUtf8();
    if (areKeysOfOneInstance(from, to)) {
      return Claim.REMOVAL;
    }
    return areKeysOfOneInstance(to, from) ? Claim.RECOVERY : Claim.NONE;
  }

  /** Without this condition, the transaction could add an instance. */
  private static boolean requiresKey(TxnRequest txn, ByteString key) {
    return txn.getCompareList().stream()
        .anyMatch(
            compare ->
                compare.getKey().equals(key)
                    && compare.getRangeEnd().isEmpty()
                    && compare.getTarget() == Compare.CompareTarget.MOD
                    && compare.getResult() == Compare.CompareResult.EQUAL
                    && compare.getModRevision() > 0);
  }

  private static boolean areKeysOfOneInstance(String serving, String standby) {
    NamespaceKeys keys = NamespaceKeys.ofKey(serving);
    return serving.startsWith(keys.serving())
        && standby.equals(keys.standby() + serving.substring(keys.serving().length()));
  }
}
