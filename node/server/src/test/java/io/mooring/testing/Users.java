package io.mooring.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;

/** Calls of the Auth service that several tests need, against any server. */
public final class Users {

  private Users() {}

  /** Adds the user root with a password, and switches authentication on. */
  public static void enable(RawClient client, String password) {
    call(
        client,
        "UserAdd",
        AuthUserAddRequest.newBuilder().setName("root").setPassword(password).build(),
        AuthUserAddResponse.getDefaultInstance());
    call(
        client,
        "UserGrantRole",
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build(),
        AuthUserGrantRoleResponse.getDefaultInstance());
    call(
        client,
        "AuthEnable",
        AuthEnableRequest.getDefaultInstance(),
        AuthEnableResponse.getDefaultInstance());
  }

  /** Returns a token. */
  public static String logIn(RawClient client, String user, String password) {
    return authenticate(client, user, password).value().getToken();
  }

  public static RawClient.Reply<AuthenticateResponse> authenticate(
      RawClient client, String user, String password) {
    return client.call(
        "etcdserverpb.Auth/Authenticate",
        AuthenticateRequest.newBuilder().setName(user).setPassword(password).build(),
        AuthenticateResponse.getDefaultInstance());
  }

  /** Calls a method of the Auth service, and fails if it is refused. */
  public static <R extends Message> R call(
      RawClient client, String method, Message request, R reply) {
    return client.call("etcdserverpb.Auth/" + method, request, reply).value();
  }

  /** Returns how a server answers a read with a token. */
  public static Status read(int port, String token) {
    try (RawClient client = RawClient.withToken(port, token)) {
      return client
          .call(
              "etcdserverpb.KV/Range",
              RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build(),
              RangeResponse.getDefaultInstance())
          .status();
    }
  }
}
