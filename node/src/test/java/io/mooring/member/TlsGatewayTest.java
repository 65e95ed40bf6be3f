package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.JsonClient;
import io.mooring.testing.JsonClient.Answer;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JSON gateway on a port with TLS, over HTTP/2. */
@Tag("gate")
class TlsGatewayTest {

  private static final String PUT = "{\"key\":\"" + JsonClient.base64("a") + "\"}";

  @TempDir Path directory;

  /** By gRPC this client would be root. A certificate of a proxy would make all its users root. */
  @Test
  @Covers("X7")
  void theNameInACertificateIsNoUser() throws IOException {
    TestAuthority authority = new TestAuthority(directory, "clients");
    authority.write("server", authority.issue("server", Use.SERVER));
    try (TestNode node =
        TestNode.start(
            directory.resolve("data"),
            "memory",
            "--listen-client-urls=https://127.0.0.1:0",
            "--client-cert-auth",
            "--bcrypt-cost=4",
            "--cert-file=" + directory.resolve("server.crt"),
            "--key-file=" + directory.resolve("server.key"),
            "--trusted-ca-file=" + authority.write("ca.crt"))) {
      JsonClient client =
          new JsonClient(node.clientPort(), authority.client(authority.issue("root", Use.CLIENT)));
      assertThat(client.post("/v3/kv/put", PUT).status()).isEqualTo(200);
      String root = "{\"name\":\"root\",\"password\":\"secret\"}";
      client.post("/v3/auth/user/add", root);
      client.post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
      client.post("/v3/auth/enable", "");
      Answer refused = client.post("/v3/kv/put", PUT);
      assertThat(refused.status()).isEqualTo(400);
      assertThat(refused.body().getString("message"))
          .isEqualTo(
              "CommonName of client sending a request against gateway will be ignored and not used"
                  + " as expected");
      String token = client.post("/v3/auth/authenticate", root).body().getString("token");
      assertThat(client.post("/v3/kv/put", PUT, "Authorization", token).status()).isEqualTo(200);
    }
  }
}
