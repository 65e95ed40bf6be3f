package io.mooring.client;

import io.mooring.api.authpb.UserAddOptions;
import io.mooring.api.etcdserverpb.AuthDisableRequest;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.AuthStatusRequest;
import io.mooring.api.etcdserverpb.AuthStatusResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.AuthUserGetRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserListRequest;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Transport;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Manages users and roles. Once authentication is enabled, these calls require the {@code root}
 * role. Adding something that already exists fails with {@code ALREADY_EXISTS}, and referring to
 * something that does not exist fails with {@code NOT_FOUND}.
 */
public final class Auth {

  private final Transport transport;

  Auth(Transport transport) {
    this.transport = transport;
  }

  /** Returns whether authentication is enabled. etcd 3.4 does not support this call. */
  public CompletableFuture<Boolean> isEnabled() {
    var request = AuthStatusRequest.getDefaultInstance();
    return transport.call(new Call<>(Rpc.AUTH_STATUS, request, AuthStatusResponse::getEnabled));
  }

  /** Enables authentication. The {@code root} user must exist and have the {@code root} role. */
  public CompletableFuture<Void> enable() {
    var request = AuthEnableRequest.getDefaultInstance();
    return transport.call(Call.withoutResult(Rpc.AUTH_ENABLE, request));
  }

  /** Disables authentication, which gives all clients full access. */
  public CompletableFuture<Void> disable() {
    var request = AuthDisableRequest.getDefaultInstance();
    return transport.call(Call.withoutResult(Rpc.AUTH_DISABLE, request));
  }

  /** Adds a user with a password. */
  public CompletableFuture<Void> addUser(String name, String password) {
    var request = AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build();
    return transport.call(Call.withoutResult(Rpc.USER_ADD, request));
  }

  /** Adds a user who authenticates with the common name of a client certificate. */
  public CompletableFuture<Void> addUserWithoutPassword(String name) {
    var request =
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build();
    return transport.call(Call.withoutResult(Rpc.USER_ADD, request));
  }

  /**
   * Changes a user's password. Clients configured with the old password can no longer authenticate.
   */
  public CompletableFuture<Void> changePassword(String name, String password) {
    var request =
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build();
    return transport.call(Call.withoutResult(Rpc.USER_CHANGE_PASSWORD, request));
  }

  /** Deletes a user. */
  public CompletableFuture<Void> deleteUser(String name) {
    var request = AuthUserDeleteRequest.newBuilder().setName(name).build();
    return transport.call(Call.withoutResult(Rpc.USER_DELETE, request));
  }

  /** Returns the names of all users. */
  public CompletableFuture<List<String>> users() {
    var request = AuthUserListRequest.getDefaultInstance();
    return transport.call(
        new Call<>(Rpc.USER_LIST, request, all -> List.copyOf(all.getUsersList())));
  }

  /** Returns a user's roles. */
  public CompletableFuture<List<String>> rolesOf(String user) {
    var request = AuthUserGetRequest.newBuilder().setName(user).build();
    return transport.call(
        new Call<>(Rpc.USER_GET, request, found -> List.copyOf(found.getRolesList())));
  }

  /** Grants a role to a user. */
  public CompletableFuture<Void> grantRole(String user, String role) {
    var request = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    return transport.call(Call.withoutResult(Rpc.USER_GRANT_ROLE, request));
  }

  /** Revokes a role from a user. */
  public CompletableFuture<Void> revokeRole(String user, String role) {
    var request = AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build();
    return transport.call(Call.withoutResult(Rpc.USER_REVOKE_ROLE, request));
  }

  /** Adds a role with no permissions. */
  public CompletableFuture<Void> addRole(String name) {
    var request = AuthRoleAddRequest.newBuilder().setName(name).build();
    return transport.call(Call.withoutResult(Rpc.ROLE_ADD, request));
  }

  /** Deletes a role and revokes it from its users. */
  public CompletableFuture<Void> deleteRole(String name) {
    var request = AuthRoleDeleteRequest.newBuilder().setRole(name).build();
    return transport.call(Call.withoutResult(Rpc.ROLE_DELETE, request));
  }

  /** Returns the names of all roles. */
  public CompletableFuture<List<String>> roles() {
    var request = AuthRoleListRequest.getDefaultInstance();
    return transport.call(
        new Call<>(Rpc.ROLE_LIST, request, all -> List.copyOf(all.getRolesList())));
  }

  /** Returns a role's permissions. */
  public CompletableFuture<List<Permission>> permissionsOf(String role) {
    var request = AuthRoleGetRequest.newBuilder().setRole(role).build();
    return transport.call(
        new Call<>(
            Rpc.ROLE_GET,
            request,
            found -> found.getPermList().stream().map(Permission::of).toList()));
  }

  /** Grants a permission to a role, replacing any existing permission for the same keys. */
  public CompletableFuture<Void> grantPermission(String role, Permission permission) {
    var request =
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(role)
            .setPerm(permission.proto())
            .build();
    return transport.call(Call.withoutResult(Rpc.ROLE_GRANT_PERMISSION, request));
  }

  /** Revokes a role's permission for exactly these keys. */
  public CompletableFuture<Void> revokePermission(String role, KeyRange keys) {
    var request =
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(keys.start)
            .setRangeEnd(keys.end)
            .build();
    return transport.call(Call.withoutResult(Rpc.ROLE_REVOKE_PERMISSION, request));
  }
}
