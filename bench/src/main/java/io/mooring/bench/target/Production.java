package io.mooring.bench.target;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.mooring.api.authpb.Permission;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Connector.Credentials;
import io.mooring.bench.client.Endpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The security of the production guide, in a form that Mooring and etcd both take: members show
 * certificates to each other, and clients use TLS and a password.
 *
 * @param certificates what {@code mooring cert member} has made, which all members share
 */
public record Production(Path certificates) {
  /** A sentence for a report, with a blank before it. */
  public static final String DESCRIPTION =
      " With --production: TLS, authentication as a user with a role, and Mooring's registry"
          + " preset.";

  private static final String USER = "bench";
  private static final String ROOT = "root";
  private static final String PASSWORD = UUID.randomUUID().toString();

  /** Returns the flags of a member. */
  public List<String> flags() {
    List<String> flags = new ArrayList<>(peerFlags());
    flags.add("--cert-file=" + certificates.resolve("server.crt"));
    flags.add("--key-file=" + certificates.resolve("server.key"));
    flags.add("--auth-token-ttl=86400"); // a target idles while the others have their turns
    return flags;
  }

  /** Returns the flags for mutual TLS between members. */
  public List<String> peerFlags() {
    return List.of(
        "--peer-cert-file=" + certificates.resolve("peer.crt"),
        "--peer-key-file=" + certificates.resolve("peer.key"),
        "--peer-trusted-ca-file=" + certificates.resolve("peer-ca.crt"),
        "--peer-client-cert-auth=true");
  }

  /** Returns the guide's settings for a registry, without those that name a place. */
  public static List<String> registryFlags() {
    return List.of(
        "--preset=registry", "--quota-backend-bytes=2GiB", "--health-check-networks=127.0.0.1/32");
  }

  public Credentials user() {
    return credentials(USER);
  }

  public Credentials root() {
    return credentials(ROOT);
  }

  /** Returns a connector for thousands of programs, which share the processors of the members. */
  public Connector forCrowd(Connector loggedIn) throws IOException {
    return loggedIn.pinning(certificates.resolve("server.crt"));
  }

  private Credentials credentials(String name) {
    return new Credentials(
        certificates.resolve("client-ca.crt"), null, null, name + ":" + PASSWORD);
  }

  /** Logs both users in. A new cluster first gets them and their roles. */
  public static void logIn(Endpoint member, Connector root, Connector user) throws IOException {
    if (!root.logIn(member)) {
      enableUsers(new Auth(member, root));
      root.logIn(member);
    }
    user.logIn(member);
  }

  private static void enableUsers(Auth auth) throws IOException {
    for (String name : List.of(ROOT, USER)) {
      auth.call("UserAdd", AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD));
      auth.call("RoleAdd", AuthRoleAddRequest.newBuilder().setName(name));
      auth.call("UserGrantRole", AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name));
    }
    for (String prefix : List.of("bench", "/services/")) {
      Permission.Builder keys =
          Permission.newBuilder()
              .setPermType(Permission.Type.READWRITE)
              .setKey(ByteString.copyFromUtf8(prefix))
              .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"));
      auth.call(
          "RoleGrantPermission",
          AuthRoleGrantPermissionRequest.newBuilder().setName(USER).setPerm(keys));
    }
    auth.call("AuthEnable", Empty.newBuilder());
  }

  private record Auth(Endpoint member, Connector root) {
    void call(String method, MessageLite.Builder request) throws IOException {
      try {
        root.call(member, "/etcdserverpb.Auth/" + method, request.build(), Empty.parser());
      } catch (IOException e) {
        // An election may have ended an earlier attempt halfway.
        if (!String.valueOf(e.getMessage()).contains("already exists")) {
          throw e;
        }
      }
    }
  }
}
