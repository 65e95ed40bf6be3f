package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.base.Limits;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stateless request validation, with checks in the same order as etcd's. The member that receives a
 * request validates it before proposing it, and the state machine relies on that. Thread-safe.
 */
public final class RequestValidation {

  /**
   * The recursion limit for protobuf decoders: the depth that a request may have, plus a few
   * enclosing messages. Each level of transaction nesting uses two levels of recursion, and log
   * entries from earlier releases may contain unknown fields nested up to 600 deep.
   */
  public static final int DECODE_RECURSION_LIMIT = 616;

  private RequestValidation() {}

  /** Returns the error for an invalid range, or null if it is valid. */
  public static @Nullable WireError range(RangeRequest request) {
    if (request.getKey().isEmpty()) {
      return EtcdError.KEY_NOT_PROVIDED;
    }
    boolean sortKnown =
        request.getSortOrder() != SortOrder.UNRECOGNIZED
            && request.getSortTarget() != SortTarget.UNRECOGNIZED;
    return sortKnown ? null : EtcdError.INVALID_SORT_OPTION;
  }

  /** Returns the error for an invalid put, or null if it is valid. */
  public static @Nullable WireError put(PutRequest request) {
    if (request.getKey().isEmpty()) {
      return EtcdError.KEY_NOT_PROVIDED;
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      return EtcdError.VALUE_PROVIDED;
    }
    return request.getIgnoreLease() && request.getLease() != 0 ? EtcdError.LEASE_PROVIDED : null;
  }

  /** Returns the error for an invalid delete, or null if it is valid. */
  public static @Nullable WireError deleteRange(DeleteRangeRequest request) {
    return request.getKey().isEmpty() ? EtcdError.KEY_NOT_PROVIDED : null;
  }

  /**
   * Returns the error for an invalid transaction, or null if it is valid.
   *
   * @param maxOps the operation limit. A nested transaction may use only what its enclosing
   *     transactions have left of it
   */
  public static @Nullable WireError txn(TxnRequest request, int maxOps) {
    WireError rejection = validateTxnLevel(request, maxOps, 1);
    if (rejection != null) {
      return rejection;
    }
    boolean hasDuplicates =
        DuplicateKeyCheck.hasDuplicates(request.getSuccessList())
            || DuplicateKeyCheck.hasDuplicates(request.getFailureList());
    return hasDuplicates ? EtcdError.DUPLICATE_KEY : null;
  }

  private static @Nullable WireError validateTxnLevel(TxnRequest txn, int maxOps, int depth) {
    int ops = Math.max(txn.getSuccessCount(), txn.getFailureCount());
    ops = Math.max(ops, txn.getCompareCount());
    if (ops > maxOps || depth > Limits.TXN_DEPTH) {
      return EtcdError.TOO_MANY_OPS;
    }
    for (Compare compare : txn.getCompareList()) {
      if (compare.getKey().isEmpty()) {
        return EtcdError.KEY_NOT_PROVIDED;
      }
    }
    WireError rejection = validateOps(txn.getSuccessList(), maxOps - ops, depth);
    return rejection != null ? rejection : validateOps(txn.getFailureList(), maxOps - ops, depth);
  }

  private static @Nullable WireError validateOps(List<RequestOp> ops, int maxNestedOps, int depth) {
    for (RequestOp op : ops) {
      WireError rejection =
          switch (op.getRequestCase()) {
            case REQUEST_RANGE -> range(op.getRequestRange());
            case REQUEST_PUT -> put(op.getRequestPut());
            case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
            case REQUEST_TXN -> validateTxnLevel(op.getRequestTxn(), maxNestedOps, depth + 1);
            case REQUEST_NOT_SET -> EtcdError.KEY_NOT_FOUND;
          };
      if (rejection != null) {
        return rejection;
      }
    }
    return null;
  }

  /**
   * Detects keys that one list of operations puts twice, or both puts and deletes, because a
   * revision may contain only one change per key. This is etcd's rule (api/v3rpc/key.go), including
   * its quirks:
   *
   * <ul>
   *   <li>Both branches of a nested transaction may put the same key, because only one of them
   *       runs.
   *   <li>A delete with range_end "\0" never overlaps anything, because it is treated as an
   *       ordinary, empty range.
   *   <li>A nested transaction's puts are checked against the deletes in this list and in earlier
   *       nested transactions, but not in later ones.
   * </ul>
   *
   * <p>Deletes are stored as disjoint intervals and puts as sets, so each nesting level costs O(n
   * log n) for any request.
   */
  private static final class DuplicateKeyCheck {

    private static final Comparator<ByteString> ORDER =
        ByteString.unsignedLexicographicalComparator();

    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private final Set<ByteString> puts = new HashSet<>();

    /** The disjoint deleted intervals, as a map from first key to exclusive end. */
    private final TreeMap<ByteString, ByteString> deletes = new TreeMap<>(ORDER);

    private boolean hasDuplicates;

    private DuplicateKeyCheck() {}

    /** Returns whether a list of operations, including nested ones, changes a key twice. */
    static boolean hasDuplicates(List<RequestOp> ops) {
      return of(ops).hasDuplicates;
    }

    private static DuplicateKeyCheck of(List<RequestOp> ops) {
      DuplicateKeyCheck found = new DuplicateKeyCheck();
      for (RequestOp op : ops) {
        if (op.hasRequestDeleteRange()) {
          found.addDelete(op.getRequestDeleteRange());
        }
      }
      for (RequestOp op : ops) {
        if (op.hasRequestTxn() && !found.hasDuplicates) {
          found.addNested(
              of(op.getRequestTxn().getSuccessList()), of(op.getRequestTxn().getFailureList()));
        }
      }
      for (RequestOp op : ops) {
        if (op.hasRequestPut()) {
          found.addPut(op.getRequestPut().getKey());
        }
      }
      return found;
    }

    private void addNested(DuplicateKeyCheck then, DuplicateKeyCheck otherwise) {
      hasDuplicates |= then.hasDuplicates || otherwise.hasDuplicates;
      for (ByteString key : then.puts) {
        addPut(key);
      }
      for (ByteString key : otherwise.puts) {
        if (!then.puts.contains(key)) {
          addPut(key);
        }
      }
      then.deletes.forEach(this::addInterval);
      otherwise.deletes.forEach(this::addInterval);
    }

    private void addPut(ByteString key) {
      Map.Entry<ByteString, ByteString> below = deletes.floorEntry(key);
      boolean deleted = below != null && ORDER.compare(key, below.getValue()) < 0;
      hasDuplicates |= deleted || !puts.add(key);
    }

    private void addDelete(DeleteRangeRequest request) {
      ByteString start = request.getKey();
      ByteString end = request.getRangeEnd();
      addInterval(start, end.isEmpty() ? start.concat(ZERO) : end);
    }

    private void addInterval(ByteString start, ByteString end) {
      if (ORDER.compare(start, end) >= 0) {
        return;
      }
      ByteString from = start;
      ByteString to = end;
      Map.Entry<ByteString, ByteString> below = deletes.floorEntry(start);
      if (below != null && ORDER.compare(below.getValue(), start) >= 0) {
        from = below.getKey();
        to = max(to, below.getValue());
      }
      Map.Entry<ByteString, ByteString> inside = deletes.ceilingEntry(from);
      while (inside != null && ORDER.compare(inside.getKey(), to) <= 0) {
        to = max(to, inside.getValue());
        deletes.remove(inside.getKey());
        inside = deletes.ceilingEntry(from);
      }
      deletes.put(from, to);
    }

    private static ByteString max(ByteString a, ByteString b) {
      return ORDER.compare(a, b) >= 0 ? a : b;
    }
  }
}
