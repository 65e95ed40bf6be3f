package io.mooring.machine;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthDisableResponse;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteResponse;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleGetResponse;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.mooring.api.etcdserverpb.AuthRoleListResponse;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.mooring.api.etcdserverpb.AuthStatusResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordResponse;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteResponse;
import io.mooring.api.etcdserverpb.AuthUserGetRequest;
import io.mooring.api.etcdserverpb.AuthUserGetResponse;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.api.etcdserverpb.AuthUserListResponse;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleResponse;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.AuthState;
import io.mooring.api.internalpb.IssueToken;
import io.mooring.api.internalpb.IssuedToken;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.hash.StateHash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine's users, roles and permissions. Only this class modifies them, and it always
 * updates the in-memory table and the engine rows together. Checks run in the same order as in etcd
 * (server/auth/store.go). Confined to the apply thread.
 */
final class AuthStore {

  private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);

  private final StateHash hash;
  private AuthTable table;

  AuthStore(AuthTable table, StateHash hash) {
    this.table = table;
    this.hash = hash;
  }

  AuthTable table() {
    return table;
  }

  /**
   * Executes a command that has already been authorized.
   *
   * @param index the command's log index
   */
  CommandResult apply(WriteBatch batch, long index, AuthCommand command) {
    return switch (command.getBodyCase()) {
      case ENABLE -> enable(batch);
      case DISABLE -> disable(batch);
      case STATUS ->
          CommandResult.executed(
              AuthStatusResponse.newBuilder()
                  .setEnabled(table.enabled())
                  .setAuthRevision(table.revision())
                  .build());
      case USER_ADD -> addUser(batch, command.getUserAdd());
      case USER_GET -> getUser(command.getUserGet());
      case USER_LIST ->
          CommandResult.executed(
              AuthUserListResponse.newBuilder().addAllUsers(table.userNames()).build());
      case USER_DELETE -> deleteUser(batch, command.getUserDelete());
      case USER_CHANGE_PASSWORD -> changePassword(batch, command.getUserChangePassword());
      case USER_GRANT_ROLE -> grantRole(batch, command.getUserGrantRole());
      case USER_REVOKE_ROLE -> revokeRole(batch, command.getUserRevokeRole());
      case ROLE_ADD -> addRole(batch, command.getRoleAdd());
      case ROLE_GET -> getRole(command.getRoleGet());
      case ROLE_LIST ->
          CommandResult.executed(
              AuthRoleListResponse.newBuilder().addAllRoles(table.roleNames()).build());
      case ROLE_DELETE -> deleteRole(batch, command.getRoleDelete());
      case ROLE_GRANT_PERMISSION -> grantPermission(batch, command.getRoleGrantPermission());
      case ROLE_REVOKE_PERMISSION -> revokePermission(batch, command.getRoleRevokePermission());
      case ISSUE_TOKEN -> issueToken(index, command.getIssueToken());
      case BODY_NOT_SET ->
          throw new IllegalStateException("entry " + index + " holds an unknown auth command");
    };
  }

  private CommandResult enable(WriteBatch batch) {
    if (!table.enabled()) {
      User root = table.user(AuthTable.ROOT);
      if (root == null) {
        return CommandResult.rejected(EtcdError.ROOT_USER_MISSING);
      }
      if (!root.getRolesList().contains(AuthTable.ROOT)) {
        return CommandResult.rejected(EtcdError.ROOT_ROLE_MISSING);
      }
      put(batch, table.state().toBuilder().setEnabled(true).build());
    }
    return CommandResult.executed(AuthEnableResponse.getDefaultInstance());
  }

  private CommandResult disable(WriteBatch batch) {
    if (table.enabled()) {
      long revision = table.revision() + 1;
      put(
          batch,
          AuthState.newBuilder().setRevision(revision).setDisabledRevision(revision).build());
    }
    return CommandResult.executed(AuthDisableResponse.getDefaultInstance());
  }

  private CommandResult addUser(WriteBatch batch, AuthUserAddRequest request) {
    if (request.getName().isEmpty()) {
      return CommandResult.rejected(EtcdError.USER_EMPTY);
    }
    if (table.user(request.getName()) != null) {
      return CommandResult.rejected(EtcdError.USER_EXISTS);
    }
    ByteString password = ByteString.EMPTY;
    if (!request.getOptions().getNoPassword()) {
      ByteString decodedHash = decodePasswordHash(request.getHashedPassword());
      if (decodedHash == null) {
        return CommandResult.rejected(EtcdError.NO_PASSWORD_USER);
      }
      password = decodedHash;
    }
    User user =
        User.newBuilder()
            .setName(ByteString.copyFromUtf8(request.getName()))
            .setPassword(password)
            .setOptions(request.getOptions())
            .build();
    putWithNewCredentials(batch, user);
    return CommandResult.executed(AuthUserAddResponse.getDefaultInstance());
  }

  private CommandResult getUser(AuthUserGetRequest request) {
    User user = table.user(request.getName());
    return user == null
        ? CommandResult.rejected(EtcdError.USER_NOT_FOUND)
        : CommandResult.executed(
            AuthUserGetResponse.newBuilder().addAllRoles(user.getRolesList()).build());
  }

  private CommandResult deleteUser(WriteBatch batch, AuthUserDeleteRequest request) {
    String name = request.getName();
    if (table.enabled() && name.equals(AuthTable.ROOT)) {
      return CommandResult.rejected(EtcdError.INVALID_AUTH_MANAGEMENT);
    }
    if (table.user(name) == null) {
      return CommandResult.rejected(EtcdError.USER_NOT_FOUND);
    }
    hash.tableDelete(batch, Table.AUTH_USER, AuthTable.key(name));
    table = table.withoutUser(name);
    incrementRevision(batch);
    return CommandResult.executed(AuthUserDeleteResponse.getDefaultInstance());
  }

  private CommandResult changePassword(WriteBatch batch, AuthUserChangePasswordRequest request) {
    User user = table.user(request.getName());
    if (user == null) {
      return CommandResult.rejected(EtcdError.USER_NOT_FOUND);
    }
    ByteString password = ByteString.EMPTY;
    if (!user.getOptions().getNoPassword()) {
      ByteString decodedHash = decodePasswordHash(request.getHashedPassword());
      if (decodedHash == null) {
        return CommandResult.rejected(EtcdError.NO_PASSWORD_USER);
      }
      password = decodedHash;
    }
    putWithNewCredentials(batch, user.toBuilder().setPassword(password).build());
    return CommandResult.executed(AuthUserChangePasswordResponse.getDefaultInstance());
  }

  private CommandResult grantRole(WriteBatch batch, AuthUserGrantRoleRequest request) {
    UserRecord record = table.userRecord(request.getUser());
    if (record == null) {
      return CommandResult.rejected(EtcdError.USER_NOT_FOUND);
    }
    String role = request.getRole();
    if (!role.equals(AuthTable.ROOT) && table.role(role) == null) {
      return CommandResult.rejected(EtcdError.ROLE_NOT_FOUND);
    }
    List<String> roles = new ArrayList<>(record.getUser().getRolesList());
    if (!roles.contains(role)) {
      roles.add(role);
      putRoles(batch, record, roles);
      incrementRevision(batch);
    }
    return CommandResult.executed(AuthUserGrantRoleResponse.getDefaultInstance());
  }

  private CommandResult revokeRole(WriteBatch batch, AuthUserRevokeRoleRequest request) {
    String name = request.getName();
    String role = request.getRole();
    if (table.enabled() && name.equals(AuthTable.ROOT) && role.equals(AuthTable.ROOT)) {
      return CommandResult.rejected(EtcdError.INVALID_AUTH_MANAGEMENT);
    }
    UserRecord record = table.userRecord(name);
    if (record == null) {
      return CommandResult.rejected(EtcdError.USER_NOT_FOUND);
    }
    List<String> roles = new ArrayList<>(record.getUser().getRolesList());
    if (!roles.remove(role)) {
      return CommandResult.rejected(EtcdError.ROLE_NOT_GRANTED);
    }
    putRoles(batch, record, roles);
    incrementRevision(batch);
    return CommandResult.executed(AuthUserRevokeRoleResponse.getDefaultInstance());
  }

  private CommandResult addRole(WriteBatch batch, AuthRoleAddRequest request) {
    if (request.getName().isEmpty()) {
      return CommandResult.rejected(EtcdError.ROLE_EMPTY);
    }
    if (table.role(request.getName()) != null) {
      return CommandResult.rejected(EtcdError.ROLE_EXISTS);
    }
    put(batch, Role.newBuilder().setName(ByteString.copyFromUtf8(request.getName())).build());
    incrementRevision(batch);
    return CommandResult.executed(AuthRoleAddResponse.getDefaultInstance());
  }

  private CommandResult getRole(AuthRoleGetRequest request) {
    Role role = table.role(request.getRole());
    if (role == null) {
      return CommandResult.rejected(EtcdError.ROLE_NOT_FOUND);
    }
    AuthRoleGetResponse.Builder response = AuthRoleGetResponse.newBuilder();
    if (request.getRole().equals(AuthTable.ROOT)) {
      response.addPerm(
          Permission.newBuilder().setPermType(Permission.Type.READWRITE).setRangeEnd(OPEN_END));
    } else {
      response.addAllPerm(role.getKeyPermissionList());
    }
    return CommandResult.executed(response.build());
  }

  private CommandResult deleteRole(WriteBatch batch, AuthRoleDeleteRequest request) {
    String name = request.getRole();
    if (table.enabled() && name.equals(AuthTable.ROOT)) {
      return CommandResult.rejected(EtcdError.INVALID_AUTH_MANAGEMENT);
    }
    if (table.role(name) == null) {
      return CommandResult.rejected(EtcdError.ROLE_NOT_FOUND);
    }
    hash.tableDelete(batch, Table.AUTH_ROLE, AuthTable.key(name));
    table = table.withoutRole(name);
    for (String userName : table.userNames()) {
      UserRecord record = table.userRecord(userName);
      if (record != null && record.getUser().getRolesList().contains(name)) {
        List<String> roles = new ArrayList<>(record.getUser().getRolesList());
        roles.remove(name);
        putRoles(batch, record, roles);
      }
    }
    incrementRevision(batch);
    return CommandResult.executed(AuthRoleDeleteResponse.getDefaultInstance());
  }

  private CommandResult grantPermission(WriteBatch batch, AuthRoleGrantPermissionRequest request) {
    if (!request.hasPerm()) {
      return CommandResult.rejected(EtcdError.PERMISSION_NOT_GIVEN);
    }
    Permission granted = request.getPerm();
    if (!isValidRange(granted.getKey(), granted.getRangeEnd())) {
      return CommandResult.rejected(EtcdError.INVALID_AUTH_MANAGEMENT);
    }
    Role role = table.role(request.getName());
    if (role == null) {
      return CommandResult.rejected(EtcdError.ROLE_NOT_FOUND);
    }
    List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
    permissions.removeIf(existing -> hasRange(existing, granted.getKey(), granted.getRangeEnd()));
    permissions.add(granted);
    permissions.sort((a, b) -> compare(a.getKey(), b.getKey()));
    put(batch, role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build());
    incrementRevision(batch);
    return CommandResult.executed(AuthRoleGrantPermissionResponse.getDefaultInstance());
  }

  private CommandResult revokePermission(
      WriteBatch batch, AuthRoleRevokePermissionRequest request) {
    Role role = table.role(request.getRole());
    if (role == null) {
      return CommandResult.rejected(EtcdError.ROLE_NOT_FOUND);
    }
    List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
    if (!permissions.removeIf(
        existing -> hasRange(existing, request.getKey(), request.getRangeEnd()))) {
      return CommandResult.rejected(EtcdError.PERMISSION_NOT_GRANTED);
    }
    put(batch, role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build());
    incrementRevision(batch);
    return CommandResult.executed(AuthRoleRevokePermissionResponse.getDefaultInstance());
  }

  /**
   * Validates a new token, which every member learns about through this command. The token is
   * rejected if the user's credentials have changed since the proposer checked the password.
   */
  private CommandResult issueToken(long index, IssueToken request) {
    if (!table.enabled()) {
      return CommandResult.rejected(EtcdError.AUTH_NOT_ENABLED);
    }
    UserRecord record = table.userRecord(request.getUser());
    if (record == null) {
      return CommandResult.rejected(EtcdError.AUTH_FAILED);
    }
    if (record.getCredentialRevision() != request.getCredentialRevision()) {
      return CommandResult.rejected(
          EtcdError.OLD_AUTH_REVISION); // the proposer checks the password again
    }
    return CommandResult.executed(IssuedToken.newBuilder().setIndex(index).build());
  }

  /** Stores a user, and invalidates all of that user's earlier tokens. */
  private void putWithNewCredentials(WriteBatch batch, User user) {
    incrementRevision(batch);
    put(
        batch,
        UserRecord.newBuilder().setUser(user).setCredentialRevision(table.revision()).build());
  }

  private void putRoles(WriteBatch batch, UserRecord record, List<String> roles) {
    roles.sort(AuthStore::compareNames);
    User user = record.getUser().toBuilder().clearRoles().addAllRoles(roles).build();
    put(batch, record.toBuilder().setUser(user).build());
  }

  private void put(WriteBatch batch, UserRecord record) {
    byte[] key = record.getUser().getName().toByteArray();
    hash.tablePut(batch, Table.AUTH_USER, key, record.toByteArray());
    table = table.with(record);
  }

  private void put(WriteBatch batch, Role role) {
    hash.tablePut(batch, Table.AUTH_ROLE, role.getName().toByteArray(), role.toByteArray());
    table = table.with(role);
  }

  private void put(WriteBatch batch, AuthState state) {
    hash.tablePut(batch, Table.META, AuthTable.stateKey(), state.toByteArray());
    table = table.with(state);
  }

  private void incrementRevision(WriteBatch batch) {
    put(batch, table.state().toBuilder().setRevision(table.revision() + 1).build());
  }

  /**
   * Decodes a bcrypt hash from the Base64 form that clients and proposers send. Returns null if it
   * is not valid Base64.
   */
  private static @Nullable ByteString decodePasswordHash(String base64) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static boolean isValidRange(ByteString key, ByteString rangeEnd) {
    return !key.isEmpty()
        && (rangeEnd.isEmpty() || rangeEnd.equals(OPEN_END) || compare(key, rangeEnd) < 0);
  }

  private static boolean hasRange(Permission permission, ByteString key, ByteString rangeEnd) {
    return permission.getKey().equals(key) && permission.getRangeEnd().equals(rangeEnd);
  }

  /** Orders names by their UTF-8 bytes, as Go does. Java's string order differs for some names. */
  private static int compareNames(String a, String b) {
    return Arrays.compareUnsigned(AuthTable.key(a), AuthTable.key(b));
  }

  private static int compare(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b);
  }
}
