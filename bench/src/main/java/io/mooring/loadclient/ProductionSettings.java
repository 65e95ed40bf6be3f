package io.mooring.loadclient;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.mooring.api.authpb.Permission;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.loadclient.GrpcConnector.Credentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The production guide's security settings, in a form that both Mooring and etcd accept: members
 * use mutual TLS, and clients use TLS and a password.
 *
 * @param certificates the output directory of {@code mooring cert member}, which all members share
 */
public record ProductionSettings(Path certificates) {
  /** A sentence for the report, with a leading space. */
  public static final String DESCRIPTION =
      " With --production: TLS, authentication as a user with a role, and Mooring's registry"
          + " preset.";

  private static final String USER = "bench";
  private static final String ROOT = "root";
  private static final String PASSWORD = UUID.randomUUID().toString();

  /** Returns a member's flags for client and peer TLS and for the token lifetime. */
  public List<String> flags() {
    List<String> flags = new ArrayList<>(peerFlags());
    flags.addAll(serverFlags());
    flags.add("--auth-token-ttl=86400"); // tokens must outlast the other targets' turns
    return flags;
  }

  /** Returns the TLS flags of etcd's gRPC proxy, which is also a client of the members. */
  public List<String> proxyFlags() {
    List<String> flags = new ArrayList<>(serverFlags());
    // The proxy accepts --cacert only together with a client certificate that has no common name.
    flags.add("--insecure-skip-tls-verify");
    return flags;
  }

  private List<String> serverFlags() {
    return List.of(
        "--cert-file=" + certificates.resolve("server.crt"),
        "--key-file=" + certificates.resolve("server.key"));
  }

  /** Returns the flags for mutual TLS between members. */
  public List<String> peerFlags() {
    return List.of(
        "--peer-cert-file=" + certificates.resolve("peer.crt"),
        "--peer-key-file=" + certificates.resolve("peer.key"),
        "--peer-trusted-ca-file=" + certificates.resolve("peer-ca.crt"),
        "--peer-client-cert-auth=true");
  }

  /** Returns the production guide's registry settings, except those that name a location. */
  public static List<String> registryFlags() {
    return List.of(
        "--preset=registry",
        "--auto-compaction-by-space=true",
        "--quota-backend-bytes=2GiB",
        "--health-check-networks=127.0.0.1/32");
  }

  public Credentials user() {
    return credentials(USER);
  }

  public Credentials root() {
    return credentials(ROOT);
  }

  /**
   * Returns a connector with cheap handshakes, for thousands of clients that share the members'
   * CPUs.
   */
  public GrpcConnector forManyClients(GrpcConnector loggedIn) throws IOException {
    return loggedIn.withPinnedCertificate(certificates.resolve("server.crt"));
  }

  private Credentials credentials(String name) {
    return new Credentials(
        certificates.resolve("client-ca.crt"), null, null, name + ":" + PASSWORD);
  }

  /**
   * Logs in both users. On a new cluster, first creates them and their roles and enables
   * authentication.
   */
  public static void logIn(Endpoint member, GrpcConnector root, GrpcConnector user)
      throws IOException {
    if (!root.logIn(member)) {
      enableAuthentication(new Auth(member, root));
      root.logIn(member);
    }
    user.logIn(member);
  }

  private static void enableAuthentication(Auth auth) throws IOException {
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

  private record Auth(Endpoint member, GrpcConnector root) {
    void call(String method, MessageLite.Builder request) throws IOException {
      try {
        root.call(member, "/etcdserverpb.Auth/" + method, request.build(), Empty.parser());
      } catch (IOException e) {
        // An election may have interrupted an earlier attempt halfway.
        if (!String.valueOf(e.getMessage()).contains("already exists")) {
          throw e;
        }
      }
    }
  }
}
