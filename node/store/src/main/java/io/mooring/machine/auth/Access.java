package io.mooring.machine.auth;

import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The keys and leases that a request reads or writes, in a form common to all request types. This
 * is all that the {@link Authorizer} needs to know about a request. For a transaction, it covers
 * both branches and all compares, at every depth.
 *
 * @param privilege the minimum privilege that the caller must have
 * @param name the user or role that {@code OWN_USER} or {@code OWN_ROLE} refers to; otherwise empty
 * @param reads the key ranges that affect the response
 * @param writes the key ranges that may change
 * @param leasesRead leases whose attached keys must all be readable
 * @param leasesWritten leases whose attached keys must all be writable
 */
public record Access(
    Privilege privilege,
    String name,
    List<KeyRange> reads,
    List<KeyRange> writes,
    List<Long> leasesRead,
    List<Long> leasesWritten) {

  /** The minimum privilege that a caller must have. */
  public enum Privilege {
    /**
     * No privilege. Used for the members' own proposals, and for requests that need no credentials.
     */
    NOTHING,
    /** Any authenticated user. */
    USER,
    /** A user with permissions on all keys and leases in the request. */
    PERMISSIONS,
    /** The user named in the request, or a user with the root role. */
    OWN_USER,
    /** A user with the role named in the request, or with the root role. */
    OWN_ROLE,
    /** A user with the root role. */
    ROOT
  }

  /** Returns what a command accesses. */
  public static Access of(Command command) {
    return switch (command.getBodyCase()) {
      case PUT -> new Builder().put(command.getPut()).build();
      case DELETE_RANGE -> new Builder().deleteRange(command.getDeleteRange()).build();
      case TXN -> of(command.getTxn());
      case COMPACTION -> need(Privilege.ROOT);
      case LEASE_GRANT -> need(Privilege.USER);
      case LEASE_REVOKE -> writingKeysOf(command.getLeaseRevoke().getID());
      case ALARM ->
          need(command.getAlarm().getAction() == AlarmAction.GET ? Privilege.USER : Privilege.ROOT);
      case EXPIRE_LEASES, CHECKPOINT_LEASES, PUBLISH_MEMBER, FOUND_CLUSTER, CHECK_STATE ->
          need(Privilege.NOTHING);
      case AUTH -> of(command.getAuth());
      case ADD_MEMBER, REMOVE_MEMBER, UPDATE_MEMBER, PROMOTE_MEMBER, BODY_NOT_SET ->
          need(Privilege.ROOT);
    };
  }

  private static Access of(AuthCommand command) {
    return switch (command.getBodyCase()) {
      case STATUS, ISSUE_TOKEN -> need(Privilege.NOTHING);
      case USER_GET -> need(Privilege.OWN_USER, command.getUserGet().getName());
      case ROLE_GET -> need(Privilege.OWN_ROLE, command.getRoleGet().getRole());
      case ENABLE,
          DISABLE,
          USER_ADD,
          USER_LIST,
          USER_DELETE,
          USER_CHANGE_PASSWORD,
          USER_GRANT_ROLE,
          USER_REVOKE_ROLE,
          ROLE_ADD,
          ROLE_LIST,
          ROLE_DELETE,
          ROLE_GRANT_PERMISSION,
          ROLE_REVOKE_PERMISSION,
          BODY_NOT_SET ->
          need(Privilege.ROOT);
    };
  }

  /** Returns what a range request accesses. */
  public static Access of(RangeRequest request) {
    return new Builder().range(request).build();
  }

  /** Returns what a transaction accesses, in either branch. */
  public static Access of(TxnRequest request) {
    return new Builder().txn(request).build();
  }

  /** Returns read access to a range, as a watch needs. */
  public static Access reading(KeyRange keys) {
    return reading(List.of(keys));
  }

  /** Returns read access to several ranges. */
  public static Access reading(List<KeyRange> keys) {
    return new Access(Privilege.PERMISSIONS, "", keys, List.of(), List.of(), List.of());
  }

  /** Returns write access to a range. */
  public static Access writing(KeyRange keys) {
    return writing(List.of(keys));
  }

  /** Returns write access to several ranges. */
  public static Access writing(List<KeyRange> keys) {
    return new Access(Privilege.PERMISSIONS, "", List.of(), keys, List.of(), List.of());
  }

  /** Returns read access to all keys of the given leases. */
  public static Access readingKeysOf(List<Long> leaseIds) {
    List<Long> ids = Collections.unmodifiableList(leaseIds); // a copy could box millions of IDs
    return new Access(Privilege.PERMISSIONS, "", List.of(), List.of(), ids, List.of());
  }

  /** Returns write access to all keys of a lease, as a revocation or renewal needs. */
  public static Access writingKeysOf(long leaseId) {
    return new Access(Privilege.PERMISSIONS, "", List.of(), List.of(), List.of(), List.of(leaseId));
  }

  /** Returns the access for a request that involves no keys. */
  public static Access need(Privilege privilege) {
    return need(privilege, "");
  }

  private static Access need(Privilege privilege, String name) {
    return new Access(privilege, name, List.of(), List.of(), List.of(), List.of());
  }

  private static final class Builder {
    private final List<KeyRange> reads = new ArrayList<>();
    private final List<KeyRange> writes = new ArrayList<>();
    private final List<Long> leasesWritten = new ArrayList<>();

    Builder range(RangeRequest request) {
      reads.add(KeyRange.of(request.getKey(), request.getRangeEnd()));
      return this;
    }

    Builder put(PutRequest request) {
      KeyRange key = new KeyRange(request.getKey().toByteArray(), null, true);
      writes.add(key);
      if (request.getPrevKv()) {
        reads.add(key);
      }
      if (request.getLease() != 0) {
        leasesWritten.add(request.getLease());
      }
      return this;
    }

    Builder deleteRange(DeleteRangeRequest request) {
      KeyRange keys = KeyRange.of(request.getKey(), request.getRangeEnd());
      writes.add(keys);
      if (request.getPrevKv()) {
        reads.add(keys);
      }
      return this;
    }

    Builder txn(TxnRequest request) {
      for (Compare compare : request.getCompareList()) {
        reads.add(KeyRange.of(compare.getKey(), compare.getRangeEnd()));
      }
      request.getSuccessList().forEach(this::op);
      request.getFailureList().forEach(this::op);
      return this;
    }

    private void op(RequestOp op) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> range(op.getRequestRange());
        case REQUEST_PUT -> put(op.getRequestPut());
        case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
        case REQUEST_TXN -> txn(op.getRequestTxn());
        case REQUEST_NOT_SET -> {}
      }
    }

    Access build() {
      if (reads.isEmpty() && writes.isEmpty()) {
        return need(Privilege.NOTHING); // an empty transaction, which etcd allows without a user
      }
      return new Access(Privilege.PERMISSIONS, "", reads, writes, List.of(), leasesWritten);
    }
  }
}
