package io.mooring.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.auth.KeyFiles;
import io.mooring.it.ServerProcess;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member that knows secrets of every kind. Neither its log, from the banner to the last line and
 * with the finest level, nor the pages for diagnosis show any of them.
 */
@Tag("gate")
class SecretsIT {

  private static final String KEY = "secretKey7531";
  private static final String USER_PASSWORD = "secretUser7532";
  private static final String SIGNING_KEY = "secretSigning7533";
  private static final String FLAG = "secretFlag7534";
  private static final String VARIABLE = "secretVariable7535";
  private static final String ROLE = "secretRole7536";

  private static final List<String> OPEN_PAGES =
      List.of(
          "/",
          "/version",
          "/health",
          "/metrics",
          "/livez?verbose",
          "/readyz?verbose",
          "/debug/vars");

  /** Pages of etcd and of other servers that show commands, settings or data. */
  private static final List<String> CLOSED_PAGES =
      List.of(
          "/debug/pprof/",
          "/debug/pprof/cmdline",
          "/debug/requests",
          "/config/local/log",
          "/v2/keys",
          "/v2/stats/self",
          "/members",
          "/raft",
          "/.git/config",
          "/../../etc/passwd");

  @TempDir Path temp;

  private final int clientPort = Tools.freePort();
  private final int peerPort = Tools.freePort();
  private final int metricsPort = Tools.freePort();

  @Test
  @Covers({"X15", "X20"})
  void logAndPagesShowNoSecrets() throws Exception {
    TestAuthority authority = new TestAuthority(temp, "one");
    authority.write("a", authority.issue("server", Use.SERVER));
    List<String> secrets =
        new ArrayList<>(List.of(KEY, USER_PASSWORD, SIGNING_KEY, FLAG, VARIABLE, ROLE));
    secrets.add(Files.readAllLines(temp.resolve("a.key")).get(1));
    try (ServerProcess server = start()) {
      server.whenReady("ready to serve client requests");
      try (RawClient client = new RawClient(clientPort)) {
        Users.enable(client, USER_PASSWORD);
        String token = Users.logIn(client, "root", USER_PASSWORD);
        secrets.add(token.substring(token.lastIndexOf('.') + 1));
        RawClient root = client.as(token);
        PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY)).build();
        root.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).value();
        Users.call(
            root,
            "RoleAdd",
            AuthRoleAddRequest.newBuilder().setName(ROLE).build(),
            AuthRoleAddResponse.getDefaultInstance());
        Users.authenticate(client, "root", SIGNING_KEY);
      }
      for (int port : new int[] {clientPort, metricsPort, peerPort}) {
        for (String page : OPEN_PAGES) {
          assertThat(new JsonClient(port).get(page).body())
              .as(page)
              .doesNotContain(secrets)
              .doesNotContain(temp.toString());
        }
        for (String page : CLOSED_PAGES) {
          assertThat(new JsonClient(port).get(page).statusCode())
              .as("%d %s", port, page)
              .isEqualTo(404);
        }
      }
      server.sigterm();
      assertThat(server.awaitEnd()).isZero();
      assertThat(server.output()).contains("DEBUG", "stopped").doesNotContain(secrets);
    }
  }

  private ServerProcess start() throws IOException {
    String clientUrl = ServerProcess.url(clientPort);
    String peerUrl = ServerProcess.url(peerPort);
    return ServerProcess.bare(
        Map.of("ETCD_DISCOVERY_USER", VARIABLE, "ETCD_UNKNOWN", VARIABLE),
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--storage-engine=memory",
            // Without a URL with TLS the member would not read its key.
            "--listen-client-urls=" + clientUrl + ",https://127.0.0.1:0",
            "--advertise-client-urls=" + clientUrl,
            "--listen-peer-urls=" + peerUrl,
            "--initial-advertise-peer-urls=" + peerUrl,
            "--listen-metrics-urls=" + ServerProcess.url(metricsPort),
            "--cert-file=" + temp.resolve("a.crt"),
            "--key-file=" + temp.resolve("a.key"),
            "--auth-token=jwt,sign-method=HS256,priv-key=" + new KeyFiles(temp).secret(SIGNING_KEY),
            "--discovery-password=" + FLAG,
            "--enable-pprof=true",
            "--metrics=extensive",
            "--log-format=console",
            "--log-level=debug"));
  }
}
