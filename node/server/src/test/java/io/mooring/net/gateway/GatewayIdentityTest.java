package io.mooring.net.gateway;

import static io.mooring.testing.JsonClient.base64;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.net.http.MemberFixture;
import io.mooring.testing.JsonClient;
import io.mooring.testing.JsonClient.Answer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A caller of the gateway is the user whose token it sends. Nothing else gives it an identity. */
class GatewayIdentityTest {

  private static final String PUT = "{\"key\":\"" + base64("a") + "\"}";

  @TempDir Path directory;
  private MemberFixture member;
  private JsonClient client;
  private String token = "";

  @BeforeEach
  void enableAuth() throws Exception {
    member = new MemberFixture(directory);
    client = new JsonClient(member.wire.port());
    assertOk(client.post("/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"secret\"}"));
    assertOk(client.post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}"));
    assertOk(client.post("/v3/auth/enable", "{}"));
    Answer login =
        client.post("/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"secret\"}");
    assertOk(login);
    token = login.body().getString("token");
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  private static void assertOk(Answer answer) {
    assertThat(answer.status()).as("%s", answer.body()).isEqualTo(200);
  }

  @Test
  @Covers("X7")
  void tokensMayHaveAPrefix() throws IOException {
    assertOk(client.post("/v3/kv/put", PUT, "Authorization", token));
    assertOk(client.post("/v3/kv/put", PUT, "Authorization", "Bearer " + token));
    assertOk(client.post("/v3/kv/put", PUT, "Grpc-Metadata-Token", token));
    Answer wrong = client.post("/v3/kv/put", PUT, "Authorization", "x" + token);
    assertThat(wrong.status()).isEqualTo(401);
    assertThat(wrong.header("WWW-Authenticate")).isEqualTo("etcdserver: invalid auth token");
    assertThat(wrong.body().getInteger("code")).isEqualTo(16);
  }

  @Test
  @Covers({"X7", "X14"})
  void nothingButATokenMakesAUser() throws IOException {
    for (String header :
        new String[] {
          "User",
          "X-Forwarded-User",
          "X-Forwarded-For",
          "Grpc-Metadata-User",
          "Grpc-Metadata-Username",
          "Grpc-Metadata-grpcgateway-authorization",
          "Grpcgateway-Accept"
        }) {
      assertAnonymous(client.post("/v3/kv/put", PUT, header, "root"));
    }
    // Without the prefix, a header is not metadata.
    assertAnonymous(client.post("/v3/kv/put", PUT, "Token", token));
    assertAnonymous(client.post("/v3/kv/put", PUT, "Cookie", "token=" + token));
  }

  @Test
  void theBasicCredentialsOfAProxyAreNeitherATokenNorAUser() throws IOException {
    String basic = "Basic " + base64("root:secret");
    assertAnonymous(client.post("/v3/kv/put", PUT, "Authorization", basic));
    assertOk(client.post("/v3/kv/put", PUT, "Authorization", basic, "Grpc-Metadata-Token", token));
  }

  private static void assertAnonymous(Answer answer) {
    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.body().getString("message")).isEqualTo("etcdserver: user name is empty");
  }

  @Test
  @Covers("X7")
  void aWebSocketFallsBackToTheTokenCookie() throws Exception {
    assertThat(range(builder().header("Cookie", "a=b; token=" + token))).startsWith("{\"header\"");
    assertThat(range(builder().header("Cookie", "token=stale").subprotocols("Bearer", token)))
        .startsWith("{\"header\"");
    assertThat(range(builder().header("Cookie", "token=stale"))).contains("invalid auth token");
  }

  private static WebSocket.Builder builder() {
    return HttpClient.newHttpClient().newWebSocketBuilder();
  }

  private String range(WebSocket.Builder builder) throws Exception {
    TextMessages replies = new TextMessages();
    URI url = URI.create("ws://127.0.0.1:" + member.wire.port() + "/v3/kv/range");
    builder.buildAsync(url, replies).get(20, TimeUnit.SECONDS).sendText(PUT, true).join();
    return replies.next();
  }

  @Test
  @Covers("X7")
  void aWebSocketHasItsTokenAmongTheProtocols() throws Exception {
    TextMessages replies = new TextMessages();
    WebSocket socket =
        HttpClient.newHttpClient()
            .newWebSocketBuilder()
            .subprotocols("Bearer", token)
            .buildAsync(
                URI.create("ws://127.0.0.1:" + member.wire.port() + "/v3/kv/range"), replies)
            .get(20, TimeUnit.SECONDS);
    assertThat(socket.getSubprotocol()).isEqualTo("Bearer");
    socket.sendText(PUT, true).join();
    assertThat(replies.next()).startsWith("{\"header\":{");
    assertThat(replies.next()).isEqualTo(TextMessages.CLOSED);
  }
}
