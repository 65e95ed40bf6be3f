package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members serve with the extreme values that etcd accepts. */
@Tag("gate")
class UnusualSettingsTest {

  private static final String KEY = "{\"key\":\"" + JsonClient.base64("a") + "\"}";
  private static final String ROOT = "{\"name\":\"root\",\"password\":\"secret\"}";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--quota-backend-bytes=9223372036854775807 --max-request-bytes=10737418240"
            + " --max-txn-ops=18446744073709551615 --max-concurrent-streams=4294967295"
            + " --max-learners=9223372036854775807 --auth-token-ttl=18446744073709551615"
            + " --bcrypt-cost=4294967295 --auto-compaction-retention=9223372036854775807"
            + " --watch-progress-notify-interval=2562047h --grpc-keepalive-min-time=2562047h"
            + " --grpc-keepalive-interval=2562047h --grpc-keepalive-timeout=2562047h"
            + " --warning-apply-duration=2562047h --warning-unary-request-duration=2562047h",
        "--name=a/b%c --max-concurrent-streams=0 --max-learners=0 --auth-token= --bcrypt-cost=0"
            + " --auth-token-ttl=0 --auto-compaction-retention=-1h --grpc-keepalive-interval=-1s"
            + " --watch-progress-notify-interval=-1s --warning-apply-duration=-1s",
      })
  void aMemberServesAUser(String flags) throws IOException {
    try (TestNode node = TestNode.start(directory, "lmdb", flags.split(" "))) {
      JsonClient client = new JsonClient(node.clientPort());
      client.post("/v3/auth/user/add", ROOT);
      client.post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
      assertThat(client.post("/v3/auth/enable", "").status()).isEqualTo(200);
      String token = client.post("/v3/auth/authenticate", ROOT).body().getString("token");
      String txn = "{\"success\":[{\"request_put\":" + KEY + "}]}";
      assertThat(client.post("/v3/kv/txn", txn, "Authorization", token).status()).isEqualTo(200);
      assertThat(client.post("/v3/kv/range", KEY, "Authorization", token).body().getString("count"))
          .isEqualTo("1");
    }
  }

  @Test
  void anOlderCipherSuiteThatIsNamedIsNegotiated() throws IOException {
    TestAuthority authority = new TestAuthority(directory, "ca");
    authority.write("server", authority.issue("server", Use.SERVER));
    String[] suites =
        Stream.of("ECDSA", "RSA")
            .map(key -> "TLS_ECDHE_" + key + "_WITH_AES_128_CBC_SHA")
            .toArray(String[]::new);
    try (TestNode node =
            TestNode.start(
                directory.resolve("data"),
                "memory",
                "--listen-client-urls=https://127.0.0.1:0",
                "--cert-file=" + directory.resolve("server.crt"),
                "--key-file=" + directory.resolve("server.key"),
                "--cipher-suites=TLS_RSA_WITH_RC4_128_SHA," + String.join(",", suites));
        SSLSocket socket =
            (SSLSocket)
                authority
                    .client()
                    .getSocketFactory()
                    .createSocket("127.0.0.1", node.clientPort())) {
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.startHandshake();
      assertThat(suites).contains(socket.getSession().getCipherSuite());
    }
  }
}
