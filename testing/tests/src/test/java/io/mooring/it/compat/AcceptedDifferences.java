package io.mooring.it.compat;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The reviewed differences between Debian's etcd 3.4, which the tests run, and etcd 3.7, which is
 * the contract. Each rule turns a reply of 3.4 into the reply that 3.7 would give. Any difference
 * that remains is a bug in Mooring.
 *
 * <ul>
 *   <li>{@code keys_only}: 3.7 answers from its index, which does not contain the lease; it reads
 *       the store, and so shows the lease, only to sort by value. 3.4 always shows the lease.
 *   <li>{@code prev_kv} in watch events: after compaction has removed the previous value, etcd
 *       promises nothing. Mooring may still show the value from memory where etcd does not.
 *   <li>A transaction with several faults: 3.7 checks operation by operation and reports the first
 *       fault. 3.4 checks all puts before all ranges, and within a put the key before the lease.
 *   <li>A delete at the compact revision itself: the contract keeps it visible to watches. 3.4
 *       loses it (etcd's bug 18089, fixed in later releases).
 * </ul>
 */
final class AcceptedDifferences {

  /**
   * State-dependent faults for which a transaction may be refused, such as a lease that does not
   * exist.
   */
  private static final Set<String> FAULTS =
      Set.of(
          EtcdError.KEY_NOT_FOUND.text(),
          EtcdError.COMPACTED.text(),
          EtcdError.FUTURE_REVISION.text(),
          EtcdError.LEASE_NOT_FOUND.text());

  private AcceptedDifferences() {}

  /** Returns the reply of 3.4 in the form that 3.7 would give. */
  static Message asOf37(Message request, Message reply) {
    if (request instanceof RangeRequest range && reply instanceof RangeResponse answer) {
      return range(range, answer);
    }
    if (request instanceof TxnRequest txn && reply instanceof TxnResponse answer) {
      return txn(txn, answer);
    }
    return reply;
  }

  /**
   * Returns whether two refusals are equal, or name two different faults of the same transaction.
   */
  static boolean sameRefusal(Message request, Status theirs, Status ours) {
    boolean same =
        ours.getCode() == theirs.getCode()
            && Objects.equals(ours.getDescription(), theirs.getDescription());
    return same || (request instanceof TxnRequest && isFault(theirs) && isFault(ours));
  }

  private static boolean isFault(Status refusal) {
    return FAULTS.contains(String.valueOf(refusal.getDescription()));
  }

  /** Returns whether two recordings of one watch are equal, apart from the accepted differences. */
  static boolean sameTape(List<String> theirs, List<String> ours) {
    int at = 0;
    for (String line : ours) {
      int previous = line.indexOf("prev_kv {");
      boolean same =
          at < theirs.size()
              && (theirs.get(at).equals(line)
                  || (previous > 0 && theirs.get(at).equals(line.substring(0, previous))));
      boolean keptTombstone = at == 1 && line.startsWith("type: DELETE");
      if (!same && !keptTombstone) {
        return false;
      }
      at += same ? 1 : 0;
    }
    return at == theirs.size();
  }

  private static RangeResponse range(RangeRequest request, RangeResponse reply) {
    boolean fromIndex =
        request.getKeysOnly() && request.getSortTarget() != RangeRequest.SortTarget.VALUE;
    if (!fromIndex) {
      return reply;
    }
    RangeResponse.Builder builder = reply.toBuilder();
    builder.getKvsBuilderList().forEach(KeyValue.Builder::clearLease);
    return builder.build();
  }

  private static TxnResponse txn(TxnRequest request, TxnResponse reply) {
    List<RequestOp> ops =
        reply.getSucceeded() ? request.getSuccessList() : request.getFailureList();
    TxnResponse.Builder builder = reply.toBuilder();
    for (int i = 0; i < ops.size(); i++) {
      RequestOp op = ops.get(i);
      if (op.hasRequestRange()) {
        builder
            .getResponsesBuilder(i)
            .setResponseRange(
                range(op.getRequestRange(), reply.getResponses(i).getResponseRange()));
      } else if (op.hasRequestTxn()) {
        builder
            .getResponsesBuilder(i)
            .setResponseTxn(txn(op.getRequestTxn(), reply.getResponses(i).getResponseTxn()));
      }
    }
    return builder.build();
  }
}
