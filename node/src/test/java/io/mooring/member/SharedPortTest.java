package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.netty.GrpcSslContexts;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One client port with both {@code http} and {@code https}. */
@Tag("gate")
class SharedPortTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String PUT = "{\"key\":\"" + JsonClient.base64("a") + "\"}";

  private static TestAuthority authority;
  private static TestNode node;
  private static int port;

  @BeforeAll
  static void startWithUsers(@TempDir Path directory) throws IOException {
    authority = new TestAuthority(directory, "clients");
    authority.write("server", authority.issue("server", Use.SERVER));
    port = Tools.freePort();
    node =
        TestNode.start(
            directory.resolve("data"),
            "memory",
            "--listen-client-urls=http://127.0.0.1:%s,https://127.0.0.1:%s,http://127.0.0.1:0"
                .formatted(port, port),
            "--host-whitelist=127.0.0.1",
            "--bcrypt-cost=4",
            "--client-cert-auth",
            "--cert-file=" + directory.resolve("server.crt"),
            "--key-file=" + directory.resolve("server.key"),
            "--trusted-ca-file=" + authority.write("ca.crt"));
    JsonClient plain = new JsonClient(port);
    plain.post("/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"secret\"}");
    plain.post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    assertThat(plain.post("/v3/auth/enable", "").status()).isEqualTo(200);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void grpcWithTlsLogsInByItsCertificateAndPlainGrpcDoesNot() throws IOException {
    CertifiedKey key = authority.issue("root", Use.CLIENT);
    SslContext tls =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .trustManager(authority.write("client-ca.crt").toFile())
            .keyManager(key.key(), key.certificate())
            .build();
    try (RawClient secure = RawClient.secure(port, tls);
        RawClient plain = new RawClient(port)) {
      assertThat(put(secure).ok()).isTrue();
      assertThat(put(plain).status().getDescription()).isEqualTo("etcdserver: user name is empty");
    }
  }

  @Test
  void theHostWhitelistAppliesToPlainConnectionsOnly() throws IOException {
    SocketFactory tls = authority.client(authority.issue("x", Use.CLIENT)).getSocketFactory();
    assertThat(getVersion(tls, port)).startsWith("HTTP/1.1 200");
    assertThat(getVersion(SocketFactory.getDefault(), port)).startsWith("HTTP/1.1 421");
  }

  @Test
  void tlsDemandsACertificateOfTheCa() {
    JsonClient anonymous = new JsonClient(port, authority.client());
    assertThatThrownBy(() -> anonymous.post("/v3/kv/put", PUT))
        .hasCauseInstanceOf(IOException.class);
  }

  @Test
  void withoutACaTlsDemandsNoCertificate(@TempDir Path directory) throws IOException {
    TestAuthority servers = new TestAuthority(directory, "servers");
    servers.write("server", servers.issue("server", Use.SERVER));
    int shared = Tools.freePort();
    try (TestNode open =
        TestNode.start(
            directory.resolve("data"),
            "memory",
            "--listen-client-urls=http://127.0.0.1:%s,https://127.0.0.1:%s"
                .formatted(shared, shared),
            "--cert-file=" + directory.resolve("server.crt"),
            "--key-file=" + directory.resolve("server.key"))) {
      assertThat(getVersion(servers.client().getSocketFactory(), shared))
          .startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void anotherPlainPortHasNoTls() {
    SocketFactory tls = authority.client(authority.issue("x", Use.CLIENT)).getSocketFactory();
    assertThatThrownBy(() -> getVersion(tls, node.clientPort(1))).isInstanceOf(IOException.class);
  }

  private static RawClient.Reply<PutResponse> put(RawClient client) {
    return client.call(
        "etcdserverpb.KV/Put",
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build(),
        PutResponse.getDefaultInstance());
  }

  private static String getVersion(SocketFactory sockets, int port) throws IOException {
    try (Socket socket = sockets.createSocket("127.0.0.1", port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      String request = "GET /version HTTP/1.1\r\nHost: other\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
  }
}
