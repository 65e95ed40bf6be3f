package io.mooring.it.compat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.UserAddOptions;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AuthDisableRequest;
import io.mooring.api.etcdserverpb.AuthDisableResponse;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteResponse;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleGetResponse;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthRoleListResponse;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.mooring.api.etcdserverpb.AuthStatusRequest;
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
import io.mooring.api.etcdserverpb.AuthUserListRequest;
import io.mooring.api.etcdserverpb.AuthUserListResponse;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleResponse;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.DefragmentResponse;
import io.mooring.testing.RandomCalls;
import io.mooring.testing.RandomCalls.Call;
import java.util.Random;

/** Generates random calls about users, roles and permissions from a seed, mostly valid ones. */
final class RandomAuthCalls {

  static final String[] USERS = {"root", "ann", "bob", "eve", "", "no-one"};
  private static final String[] ROLES = {"root", "reader", "writer", "admin", "", "nothing"};
  private static final String[] PASSWORDS = {"one", "two", ""};
  private static final String SERVICE = "etcdserverpb.Auth/";

  private final Random random;
  private final RandomCalls keys;

  /** Creates the generator; {@code keys} chooses the ranges of permissions. */
  RandomAuthCalls(long seed, RandomCalls keys) {
    this.random = new Random(seed);
    this.keys = keys;
  }

  /** Returns a call that turns authentication on if its users allow that. */
  static Call enable() {
    return call("AuthEnable", AuthEnableRequest.getDefaultInstance(), AuthEnableResponse.class);
  }

  /** Returns a login with one of the passwords. */
  Call login(String user) {
    return call(
        "Authenticate",
        AuthenticateRequest.newBuilder().setName(user).setPassword(password()).build(),
        AuthenticateResponse.class);
  }

  /** Returns the next call. */
  Call next() {
    return switch (random.nextInt(40)) {
      case 0 -> enable();
      case 1 ->
          random.nextInt(6) > 0
              ? enable()
              : call(
                  "AuthDisable",
                  AuthDisableRequest.getDefaultInstance(),
                  AuthDisableResponse.class);
      case 2, 3 ->
          call("AuthStatus", AuthStatusRequest.getDefaultInstance(), AuthStatusResponse.class);
      case 4, 5, 6, 7 ->
          call(
              "UserAdd",
              AuthUserAddRequest.newBuilder()
                  .setName(user())
                  .setPassword(password())
                  .setOptions(UserAddOptions.newBuilder().setNoPassword(random.nextInt(9) == 0))
                  .build(),
              AuthUserAddResponse.class);
      case 8, 9 ->
          call(
              "UserGet",
              AuthUserGetRequest.newBuilder().setName(user()).build(),
              AuthUserGetResponse.class);
      case 10 ->
          call("UserList", AuthUserListRequest.getDefaultInstance(), AuthUserListResponse.class);
      case 11 ->
          call(
              "UserDelete",
              AuthUserDeleteRequest.newBuilder().setName(user()).build(),
              AuthUserDeleteResponse.class);
      case 12, 13 ->
          call(
              "UserChangePassword",
              AuthUserChangePasswordRequest.newBuilder()
                  .setName(user())
                  .setPassword(PASSWORDS[random.nextInt(2)])
                  .build(),
              AuthUserChangePasswordResponse.class);
      case 14, 15, 16, 17, 18 ->
          call(
              "UserGrantRole",
              AuthUserGrantRoleRequest.newBuilder().setUser(user()).setRole(role()).build(),
              AuthUserGrantRoleResponse.class);
      case 19, 20 ->
          call(
              "UserRevokeRole",
              AuthUserRevokeRoleRequest.newBuilder().setName(user()).setRole(role()).build(),
              AuthUserRevokeRoleResponse.class);
      case 21, 22, 23 ->
          call(
              "RoleAdd",
              AuthRoleAddRequest.newBuilder().setName(role()).build(),
              AuthRoleAddResponse.class);
      case 24, 25 ->
          call(
              "RoleGet",
              AuthRoleGetRequest.newBuilder().setRole(role()).build(),
              AuthRoleGetResponse.class);
      case 26 ->
          call("RoleList", AuthRoleListRequest.getDefaultInstance(), AuthRoleListResponse.class);
      case 27 ->
          call(
              "RoleDelete",
              AuthRoleDeleteRequest.newBuilder().setRole(role()).build(),
              AuthRoleDeleteResponse.class);
      case 28, 29, 30, 31, 32, 33, 34 -> grant();
      case 35, 36 -> {
        ByteString key = keys.key();
        yield call(
            "RoleRevokePermission",
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(role())
                .setKey(key)
                .setRangeEnd(end(key))
                .build(),
            AuthRoleRevokePermissionResponse.class);
      }
      case 37 ->
          new Call(
              "etcdserverpb.Maintenance/Defragment",
              DefragmentRequest.getDefaultInstance(),
              DefragmentResponse.getDefaultInstance());
      default ->
          new Call(
              "etcdserverpb.Maintenance/Alarm",
              AlarmRequest.newBuilder().setActionValue(random.nextInt(2) * 2).build(),
              AlarmResponse.getDefaultInstance());
    };
  }

  private Call grant() {
    ByteString key = keys.key();
    Permission permission =
        Permission.newBuilder()
            .setPermTypeValue(random.nextInt(3))
            .setKey(key)
            .setRangeEnd(end(key))
            .build();
    return call(
        "RoleGrantPermission",
        AuthRoleGrantPermissionRequest.newBuilder().setName(role()).setPerm(permission).build(),
        AuthRoleGrantPermissionResponse.class);
  }

  /**
   * Returns the end of a permission's range, always the same for a key. With several ends, etcd
   * keeps the old permission beside the new one when a permission is granted again with another
   * type (it looks at the first one of the key only); Mooring replaces it.
   */
  private static ByteString end(ByteString key) {
    ByteString end = ByteString.copyFromUtf8(key.hashCode() % 2 == 0 ? "bb" : "d");
    boolean point = key.hashCode() % 3 == 0;
    boolean valid = ByteString.unsignedLexicographicalComparator().compare(key, end) < 0;
    return point ? ByteString.EMPTY : valid ? end : ByteString.copyFrom(new byte[1]);
  }

  /** Returns a user, seldom one that cannot exist. */
  String user() {
    return USERS[random.nextInt(10) == 0 ? random.nextInt(USERS.length) : random.nextInt(4)];
  }

  private String role() {
    return ROLES[random.nextInt(10) == 0 ? random.nextInt(ROLES.length) : random.nextInt(4)];
  }

  private String password() {
    return PASSWORDS[random.nextInt(20) == 0 ? 2 : random.nextInt(10) == 0 ? 1 : 0];
  }

  private static Call call(String method, Message request, Class<? extends Message> reply) {
    return new Call(
        SERVICE + method, request, com.google.protobuf.Internal.getDefaultInstance(reply));
  }
}
