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
 * Recognizes the transaction that moves an instance between its serving key and its standby key. An
 * application that manages its own key, as the Java client does, changes its status this way. It
 * must be able to take itself out of service, and return to service, even when the store is full.
 */
final class InstanceMoves {

  private InstanceMoves() {}

  /** Returns a move's claim on the reserve, or {@code NONE} for any other transaction. */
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

  /**
   * Returns whether the transaction requires the key to exist. Otherwise it could add an instance.
   */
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
