package io.mooring.net.gateway;

import static io.mooring.testing.JsonClient.base64;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryAccount;
import io.mooring.net.http.MemberFixture;
import io.mooring.testing.JsonClient;
import io.mooring.testing.JsonClient.Answer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Single calls over HTTP, answered by a whole member. */
class JsonGatewayTest {

  @TempDir private static Path directory;
  private static MemberFixture member;
  private static JsonClient client;

  @BeforeAll
  static void start() throws Exception {
    member = new MemberFixture(directory);
    client = new JsonClient(member.wire.port());
  }

  @AfterAll
  static void stop() throws Exception {
    member.close();
  }

  private static void assertError(Answer answer, int status, int code, String text) {
    assertThat(answer.status()).isEqualTo(status);
    assertThat(answer.body()).isEqualTo(new JsonObject().put("code", code).put("message", text));
    assertThat(answer.header("Content-Type")).isEqualTo("application/json");
  }

  @Test
  @Covers("J4")
  void unfinishedRequestsCountUntilTheirClientsLeave() throws Exception {
    MemoryAccount memory = member.wire.gatewayMemory;
    String large = JsonClient.key("large").put("value", base64("v".repeat(100_000))).encode();
    try (RawExchange stalled =
        new RawExchange(member.wire.port(), "/v3/kv/put", "Content-Length: 1000000")) {
      stalled.send("{\"value\":\"" + "A".repeat(100_000));
      Awaitility.await().until(() -> memory.usedBytes() > 100_000);
      long othersBytes = memory.capacityBytes();
      memory.acquire(othersBytes);
      Answer refused = client.post("/v3/kv/put", large);
      Answer small = client.post("/v3/kv/range", JsonClient.key("absent").encode());
      memory.release(othersBytes);
      assertError(refused, 429, 8, "etcdserver: too many requests");
      assertThat(small.status()).isEqualTo(200);
    }
    Awaitility.await().until(() -> memory.usedBytes() == 0);
  }

  @Test
  void putsAndReads() throws IOException {
    // curl -d sends the content type of a form.
    Answer put =
        client.post(
            "/v3/kv/put",
            "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64("a"), base64("1")),
            "Content-Type",
            "application/x-www-form-urlencoded");
    assertThat(put.status()).isEqualTo(200);
    assertThat(put.header("Content-Type")).isEqualTo("application/json");
    assertThat(put.header("Grpc-Metadata-Content-Type")).isEqualTo("application/grpc");
    assertThat(put.header("Content-Length")).isNotEmpty();
    String revision = put.body().getJsonObject("header").getString("revision");
    Answer range = client.post("/v3beta/kv/range", "{\"key\":\"%s\"}".formatted(base64("a")));
    assertThat(range.body().getString("count")).isEqualTo("1");
    assertThat(range.body().getJsonArray("kvs"))
        .isEqualTo(
            new JsonArray()
                .add(
                    new JsonObject()
                        .put("key", base64("a"))
                        .put("create_revision", revision)
                        .put("mod_revision", revision)
                        .put("version", "1")
                        .put("value", base64("1"))));
    Answer nothing = client.post("/v3/kv/range", "{\"key\":\"%s\"}".formatted(base64("absent")));
    assertThat(nothing.body().fieldNames()).containsExactly("header");
  }

  @Test
  void anEmptyBodyIsAnEmptyRequest() throws IOException {
    assertThat(client.post("/v3/maintenance/status", "").body().getString("version"))
        .isEqualTo("3.7.1");
    assertThat(client.post("/v3/maintenance/defragment", " \n").body()).isEqualTo(new JsonObject());
    assertError(client.post("/v3/kv/put", ""), 400, 3, "etcdserver: key is not provided");
  }

  @Test
  void errorsHaveTheStatusOfTheirCode() throws IOException {
    String key = base64("a");
    assertError(
        client.post("/v3/kv/range", "{\"key\":\"" + key + "\",\"revision\":1000000}"),
        400,
        11,
        "etcdserver: mvcc: required revision is a future revision");
    assertError(
        client.post("/v3/cluster/member/update", "{\"ID\":\"77\",\"peerURLs\":[\"http://a:1\"]}"),
        404,
        5,
        "etcdserver: member not found");
    member.wire.hasLeader(false);
    assertError(
        client.post("/v3/kv/put", "{\"key\":\"" + key + "\"}", "Grpc-Metadata-hasleader", "true"),
        503,
        14,
        "etcdserver: no leader");
    member.wire.hasLeader(true);
  }

  @Test
  @Covers("B42")
  void malformedRequestsAreRefused() throws IOException {
    assertError(
        client.post("/v3/kv/put", "{\"key\":\"a$\"}"),
        400,
        3,
        "invalid request: /key must be a base64 string");
    assertError(
        client.post("/v3/kv/put", "{\"key\":\"YQ==\""),
        400,
        3,
        "invalid request: unexpected end of JSON input");
    assertError(
        client.post("/v3/kv/put", "key=a"), 400, 3, "invalid request: must be a JSON object");
    assertError(
        client.post("/v3/kv/put", "{}", "Grpc-Timeout", "soon"),
        400,
        3,
        "invalid grpc-timeout: soon");
  }

  /** The refusal arrives while most of the body is missing, so the server cannot have kept it. */
  @Test
  @Covers("B43")
  void tooDeepAndTooLongRequestsAreRefusedEarly() {
    int port = member.wire.port();
    try (RawExchange deep = new RawExchange(port, "/v3/kv/txn", "Content-Length: 1000000")) {
      deep.send("{\"a\":" + "[".repeat(100));
      assertThat(deep.await("}"))
          .startsWith("HTTP/1.1 400 ")
          .endsWith("\"invalid request: must not be nested deeper than 100 levels\"}");
    }
    try (RawExchange announced =
        new RawExchange(port, "/v3/kv/put", "Content-Length: 1000000000", "Expect: 100-continue")) {
      assertThat(announced.await("}"))
          .startsWith("HTTP/1.1 413 ")
          .endsWith(
              "{\"code\":8,\"message\":\"mooring: the request is longer than 4194304 bytes\"}");
    }
    try (RawExchange endless = new RawExchange(port, "/v3/kv/put", "Transfer-Encoding: chunked")) {
      endless.sendChunk("{\"value\":\"");
      String part = "A".repeat(1 << 20);
      for (int i = 0; i < 5; i++) {
        endless.sendChunk(part);
      }
      assertThat(endless.await("}")).startsWith("HTTP/1.1 413 ");
    }
  }

  @Test
  void aRequestAboveTheLimitOfGrpcIsRefused() throws IOException {
    Answer answer =
        client.post("/v3/kv/put", "{\"value\":\"%s\"}".formatted("AAAA".repeat(700_000)));
    assertError(answer, 413, 8, "grpc: received message larger than max (2100005 vs. 2097152)");
  }

  @Test
  @Covers("B44")
  void onlyPostAndOnlyKnownPaths() throws IOException {
    assertError(client.answer("GET /v3/kv/put", ""), 501, 12, "Method Not Allowed");
    assertError(client.answer("PUT /v3/kv/put", "{}"), 501, 12, "Method Not Allowed");
    assertError(client.post("/v3/nope", "{}"), 404, 5, "Not Found");
    assertError(client.post("/v3/kv/put/", "{}"), 404, 5, "Not Found");
    assertError(client.post("/v3/kv/rangestream", "{}"), 404, 5, "Not Found");
  }
}
