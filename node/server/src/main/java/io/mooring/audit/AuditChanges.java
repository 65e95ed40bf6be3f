package io.mooring.audit;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Permission;
import io.mooring.api.error.Secrets;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.machine.Outcome;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.mvcc.DeferredReads;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Builds the fields of an audit line that describe a command's changes: {@code action}, and either
 * {@code keys} or {@code target}. Every field is listed explicitly, so no value or password can
 * leak into the log.
 */
public final class AuditChanges {

  private final boolean auditsLeasedKeys;

  /**
   * Creates an instance.
   *
   * @param auditsLeasedKeys whether to record lease grants and revocations, and every put with a
   *     lease
   */
  AuditChanges(boolean auditsLeasedKeys) {
    this.auditsLeasedKeys = auditsLeasedKeys;
  }

  /** Describes a change to the member with the given ID. */
  public static JsonObject ofMember(String action, long id) {
    return of(action, member(id));
  }

  /** Describes a request to add a member that has no ID yet. */
  public static JsonObject ofNewMember(List<String> peerUrls, boolean learner) {
    return of(
        "member-add",
        new JsonObject()
            .put("peer_urls", escapeAll(peerUrls.stream().map(Secrets::safePrefix).toList()))
            .put("learner", learner));
  }

  /** Describes a change to a user. */
  public static JsonObject ofUser(String action, String name) {
    return of(action, user(name));
  }

  /** Describes a backup download. */
  public static JsonObject ofBackup() {
    return new JsonObject().put("action", "snapshot-save");
  }

  /**
   * Removes the name of a nonexistent user from a failed change. The name may be a misplaced
   * password or token, as in {@code user passwd ann:PASSWORD}.
   */
  static void omitUnknownUser(JsonObject change, AuthTable users) {
    JsonObject target = change.getJsonObject("target");
    if (target != null && target.getValue("user") instanceof String name && !exists(name, users)) {
      target.remove("user");
      if (target.isEmpty()) {
        change.remove("target");
      }
    }
  }

  /** Expects {@code name} as escaped by {@link KeyEscaper}. */
  private static boolean exists(String name, AuthTable users) {
    return name.contains("%")
        ? users.userNames().stream().map(KeyEscaper::of).anyMatch(name::equals)
        : users.user(name) != null;
  }

  /**
   * If the change targets a member, adds that member's name, or its peer URLs if it has no name.
   *
   * @param members the members before the change
   */
  static void addMemberName(JsonObject change, MemberTable members) {
    JsonObject target = change.getJsonObject("target");
    String id = target == null ? null : target.getString("member");
    Member member = id == null ? null : members.get(Long.parseUnsignedLong(id, 16));
    if (target == null || member == null) {
      return;
    }
    if (!member.getName().isEmpty()) {
      target.put("name", KeyEscaper.of(member.getName()));
    } else if (!target.containsKey("peer_urls")) {
      target.put("peer_urls", escapeAll(member.getPeerURLsList()));
    }
  }

  /**
   * Describes a command.
   *
   * @param applied null if the command was rejected or its outcome is unknown, in which case
   *     everything it could have changed is described
   * @param rejected whether the command is known to have changed nothing
   * @return null if the command changes nothing that is audited
   */
  @Nullable JsonObject describe(Command command, @Nullable Outcome applied, boolean rejected) {
    return switch (command.getBodyCase()) {
      case PUT, DELETE_RANGE, TXN -> ofKeys(command, applied, leasedPutFilter(applied, rejected));
      case COMPACTION ->
          of("compact", new JsonObject().put("revision", command.getCompaction().getRevision()));
      case LEASE_GRANT -> ofLease("lease-grant", command.getLeaseGrant().getID());
      case LEASE_REVOKE -> ofLease("lease-revoke", command.getLeaseRevoke().getID());
      case ALARM -> ofAlarm(command.getAlarm());
      case ADD_MEMBER ->
          of(
              "member-add",
              member(command.getAddMember().getId())
                  .put("peer_urls", escapeAll(command.getAddMember().getPeerUrlsList()))
                  .put("learner", command.getAddMember().getLearner()));
      case REMOVE_MEMBER -> ofMember("member-remove", command.getRemoveMember().getId());
      case PROMOTE_MEMBER -> ofMember("member-promote", command.getPromoteMember().getId());
      case UPDATE_MEMBER ->
          of(
              "member-update",
              member(command.getUpdateMember().getId())
                  .put("peer_urls", escapeAll(command.getUpdateMember().getPeerUrlsList())));
      case AUTH -> ofAuth(command.getAuth());
      case EXPIRE_LEASES,
          CHECKPOINT_LEASES,
          PUBLISH_MEMBER,
          FOUND_CLUSTER,
          CHECK_STATE,
          BODY_NOT_SET ->
          null; // No client call causes these.
    };
  }

  /**
   * Selects the keys for which a put with a lease is recorded: those that previously had no lease,
   * or may have had none. Such a put overwrites a permanent key, which is then deleted with the
   * lease.
   */
  private Predicate<ByteString> leasedPutFilter(@Nullable Outcome applied, boolean rejected) {
    if (auditsLeasedKeys) {
      return key -> true;
    }
    return applied == null ? key -> !rejected : applied.newlyLeased()::contains;
  }

  private static @Nullable JsonObject ofKeys(
      Command command, @Nullable Outcome applied, Predicate<ByteString> leasedPuts) {
    JsonArray keys = new JsonArray();
    if (command.hasPut()) {
      addPut(keys, command.getPut(), leasedPuts);
    } else if (command.hasDeleteRange()) {
      DeleteRangeResponse reply = applied == null ? null : (DeleteRangeResponse) applied.response();
      addDelete(keys, command.getDeleteRange(), reply);
    } else if (applied == null) {
      addBothBranches(keys, command.getTxn(), leasedPuts);
    } else {
      addBranchThatRan(keys, command.getTxn(), txnReply(applied), leasedPuts);
    }
    if (keys.isEmpty()) {
      return null;
    }
    JsonObject change = new JsonObject().put("action", "write").put("keys", keys);
    return applied == null ? change : change.put("revision", applied.revision());
  }

  private static TxnResponse txnReply(Outcome applied) {
    DeferredReads deferred = applied.deferred();
    return Check.present(
        deferred == null ? (TxnResponse) applied.response() : deferred.txn(),
        "missing transaction response");
  }

  private static void addBranchThatRan(
      JsonArray keys, TxnRequest txn, TxnResponse reply, Predicate<ByteString> leasedPuts) {
    List<RequestOp> branch = reply.getSucceeded() ? txn.getSuccessList() : txn.getFailureList();
    for (int i = 0; i < branch.size(); i++) {
      RequestOp operation = branch.get(i);
      ResponseOp result = reply.getResponses(i);
      if (operation.hasRequestPut()) {
        addPut(keys, operation.getRequestPut(), leasedPuts);
      } else if (operation.hasRequestDeleteRange()) {
        // The response has no variant set if it is deferred (see DeferredReads).
        DeleteRangeResponse deleted =
            result.hasResponseDeleteRange() ? result.getResponseDeleteRange() : null;
        addDelete(keys, operation.getRequestDeleteRange(), deleted);
      } else if (operation.hasRequestTxn()) {
        addBranchThatRan(keys, operation.getRequestTxn(), result.getResponseTxn(), leasedPuts);
      }
    }
  }

  private static void addBothBranches(
      JsonArray keys, TxnRequest txn, Predicate<ByteString> leasedPuts) {
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        if (operation.hasRequestPut()) {
          addPut(keys, operation.getRequestPut(), leasedPuts);
        } else if (operation.hasRequestDeleteRange()) {
          addDelete(keys, operation.getRequestDeleteRange(), null);
        } else if (operation.hasRequestTxn()) {
          addBothBranches(keys, operation.getRequestTxn(), leasedPuts);
        }
      }
    }
  }

  private static void addPut(JsonArray keys, PutRequest put, Predicate<ByteString> leasedPuts) {
    if (put.getLease() == 0) {
      keys.add(new JsonObject().put("put", KeyEscaper.of(put.getKey())));
    } else if (leasedPuts.test(put.getKey())) {
      keys.add(
          new JsonObject()
              .put("put", KeyEscaper.of(put.getKey()))
              .put("lease", Long.toHexString(put.getLease())));
    }
  }

  /** Expects a null {@code reply} if the number of deleted keys is unknown. */
  private static void addDelete(
      JsonArray keys, DeleteRangeRequest delete, @Nullable DeleteRangeResponse reply) {
    if (reply != null && reply.getDeleted() == 0) {
      return;
    }
    JsonObject entry = new JsonObject().put("delete", KeyEscaper.of(delete.getKey()));
    putRangeEnd(entry, delete.getRangeEnd());
    if (reply != null && !delete.getRangeEnd().isEmpty()) {
      entry.put("count", reply.getDeleted());
    }
    keys.add(entry);
  }

  private @Nullable JsonObject ofLease(String action, long id) {
    return auditsLeasedKeys
        ? of(action, new JsonObject().put("lease", Long.toHexString(id)))
        : null;
  }

  private static @Nullable JsonObject ofAlarm(AlarmRequest alarm) {
    JsonObject target = member(alarm.getMemberID()).put("alarm", alarm.getAlarm().name());
    return switch (alarm.getAction()) {
      case ACTIVATE -> of("alarm-raise", target);
      case DEACTIVATE -> of("alarm-disarm", target);
      case GET, UNRECOGNIZED -> null;
    };
  }

  private static @Nullable JsonObject ofAuth(AuthCommand auth) {
    return switch (auth.getBodyCase()) {
      case ENABLE -> new JsonObject().put("action", "auth-enable");
      case DISABLE -> new JsonObject().put("action", "auth-disable");
      case USER_ADD -> ofUser("user-add", auth.getUserAdd().getName());
      case USER_DELETE -> ofUser("user-delete", auth.getUserDelete().getName());
      case USER_CHANGE_PASSWORD -> ofUser("user-passwd", auth.getUserChangePassword().getName());
      case USER_GRANT_ROLE ->
          of(
              "user-grant-role",
              user(auth.getUserGrantRole().getUser())
                  .mergeIn(role(auth.getUserGrantRole().getRole())));
      case USER_REVOKE_ROLE ->
          of(
              "user-revoke-role",
              user(auth.getUserRevokeRole().getName())
                  .mergeIn(role(auth.getUserRevokeRole().getRole())));
      case ROLE_ADD -> of("role-add", role(auth.getRoleAdd().getName()));
      case ROLE_DELETE -> of("role-delete", role(auth.getRoleDelete().getRole()));
      case ROLE_GRANT_PERMISSION -> {
        Permission granted = auth.getRoleGrantPermission().getPerm();
        String role = auth.getRoleGrantPermission().getName();
        yield of(
            "role-grant-permission",
            permission(role, granted.getKey(), granted.getRangeEnd())
                .put("permission", granted.getPermType().name()));
      }
      case ROLE_REVOKE_PERMISSION -> {
        AuthRoleRevokePermissionRequest revoked = auth.getRoleRevokePermission();
        yield of(
            "role-revoke-permission",
            permission(revoked.getRole(), revoked.getKey(), revoked.getRangeEnd()));
      }
      case STATUS, USER_GET, USER_LIST, ROLE_GET, ROLE_LIST, ISSUE_TOKEN, BODY_NOT_SET -> null;
    };
  }

  private static JsonObject of(String action, JsonObject target) {
    return new JsonObject().put("action", action).put("target", target);
  }

  private static JsonObject member(long id) {
    return new JsonObject().put("member", Long.toHexString(id));
  }

  private static JsonObject user(String name) {
    return new JsonObject().put("user", KeyEscaper.of(name));
  }

  private static JsonObject role(String name) {
    return new JsonObject().put("role", KeyEscaper.of(name));
  }

  private static JsonObject permission(String role, ByteString key, ByteString end) {
    JsonObject permission = role(role).put("key", KeyEscaper.of(key));
    putRangeEnd(permission, end);
    return permission;
  }

  private static void putRangeEnd(JsonObject range, ByteString end) {
    if (!end.isEmpty()) {
      range.put("end", KeyEscaper.of(end));
    }
  }

  private static JsonArray escapeAll(List<String> texts) {
    return new JsonArray(texts.stream().map(KeyEscaper::of).toList());
  }
}
