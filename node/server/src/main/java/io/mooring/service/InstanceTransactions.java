package io.mooring.service;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.base.Budget.Priority;
import io.mooring.base.Limits;
import io.mooring.machine.CommandFootprint;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Recognizes the transactions that change an instance's status or deregister it. The Java client
 * writes its own keys, so a member can identify these transactions only by their structure.
 */
final class InstanceTransactions {

  private static final int MAX_KEY_BYTES = 1_024;
  private static final Pattern SERVICE_AND_ID = Pattern.compile("[^/]+/[^/]+");

  private InstanceTransactions() {}

  /**
   * Returns whether a transaction is a deregistration by the Java client or a registry API. Both
   * compare an instance's serving and standby keys, and then only delete keys.
   */
  static boolean isDeregistration(TxnRequest txn) {
    return txn.getCompareCount() >= 2
        && txn.getSuccessCount() > 0
        && txn.getSuccessList().stream().allMatch(InstanceTransactions::deletesOneKey)
        && areKeysOfOneInstance(
            txn.getCompare(0).getKey().toStringUtf8(), txn.getCompare(1).getKey().toStringUtf8());
  }

  private static boolean deletesOneKey(RequestOp op) {
    return op.hasRequestDeleteRange() && op.getRequestDeleteRange().getRangeEnd().isEmpty();
  }

  /**
   * Returns how much of the store's space reserve a transaction may use. Moving an instance between
   * its serving and standby keys must succeed even when the store is full. Any other transaction is
   * {@code ORDINARY}.
   */
  static Priority priorityOf(TxnRequest txn) {
    if (txn.getSuccessCount() != 2
        || !txn.getSuccess(0).hasRequestPut()
        || !txn.getSuccess(1).hasRequestDeleteRange()) {
      return Priority.ORDINARY;
    }
    PutRequest put = txn.getSuccess(0).getRequestPut();
    DeleteRangeRequest delete = txn.getSuccess(1).getRequestDeleteRange();
    boolean replacesOneKey =
        delete.getRangeEnd().isEmpty()
            && requiresKey(txn, delete.getKey())
            && put.getValue().size() <= Limits.CATALOGUE_ENTRY_BYTES
            && txn.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
    if (!replacesOneKey) {
      return Priority.ORDINARY;
    }
    String from = delete.getKey().toStringUtf8();
    String to = put.getKey().toStringUtf8();
    if (areKeysOfOneInstance(from, to)) {
      return Priority.REMOVAL;
    }
    return areKeysOfOneInstance(to, from) ? Priority.RECOVERY : Priority.ORDINARY;
  }

  /**
   * Returns whether the transaction requires the key to exist. Without that condition, the
   * transaction could add an instance.
   */
  private static boolean requiresKey(TxnRequest txn, ByteString key) {
    return txn.getCompareList().stream()
        .anyMatch(compare ->
            compare.getKey().equals(key)
                && compare.getRangeEnd().isEmpty()
                && compare.getTarget() == Compare.CompareTarget.MOD
                && compare.getResult() == Compare.CompareResult.EQUAL
                && compare.getModRevision() > 0);
  }

  /**
   * If a transaction puts only an instance and its TTL checks, returns the key that it puts,
   * followed by the instance's other key. After a member has moved an instance, the Java client
   * puts the key that it last knew, and finds out about the move only if that transaction runs.
   */
  static List<ByteString> instanceKeysOf(Command command) {
    List<PutRequest> puts = command.hasTxn() ? CommandFootprint.of(command).puts() : List.of();
    if (puts.isEmpty() || puts.stream().anyMatch(put -> put.getKey().size() > MAX_KEY_BYTES)) {
      return List.of();
    }
    String key = puts.getFirst().getKey().toStringUtf8();
    NamespaceKeys keys = NamespaceKeys.ofKey(key);
    boolean serving = key.startsWith(keys.serving());
    if (!key.startsWith(keys.instances(serving))
        || !puts.stream()
            .skip(1)
            .allMatch(put -> put.getKey().toStringUtf8().startsWith(keys.alive()))) {
      return List.of();
    }
    String name = key.substring(keys.instances(serving).length());
    return SERVICE_AND_ID.matcher(name).matches()
        ? List.of(
            puts.getFirst().getKey(), ByteString.copyFromUtf8(keys.instances(!serving) + name))
        : List.of();
  }

  private static boolean areKeysOfOneInstance(String serving, String standby) {
    NamespaceKeys keys = NamespaceKeys.ofKey(serving);
    return serving.startsWith(keys.serving())
        && standby.equals(keys.standby() + serving.substring(keys.serving().length()));
  }
}
