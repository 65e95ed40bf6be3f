package io.mooring.fuzz;

import static io.mooring.net.http.Http2Bytes.frame;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.testing.Covers;
import io.mooring.net.gateway.RandomMessages;
import io.mooring.net.gateway.RandomMessages.JsonRequest;
import io.mooring.net.grpc.EtcdApi;
import io.mooring.net.grpc.GrpcMethod;
import io.mooring.net.http.Http2Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/** Damaged input at the port for clients: each protocol and every RPC. */
@Tag("gate")
class ClientPortFuzzTest {

  /** Calls that may rightly keep the member from serving. */
  private static final List<String> HARMFUL = List.of("AuthEnable", "MemberAdd", "Alarm");

  private static final Set<String> HARMFUL_PATHS =
      Set.of("/v3/auth/enable", "/v3/cluster/member/add", "/v3/maintenance/alarm");

  /** Calls that wait for other clients, even when their own client sends no more. */
  private static final List<String> WAITING = List.of("Lock", "Campaign");

  private static final int CALLS = 30;

  @TempDir private static Path directory;
  private static FuzzedMember member;

  @BeforeAll
  static void start() {
    member = new FuzzedMember(directory);
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  private static void run(TestReporter reporter, String decoder, int rounds, Fuzzer.Round round) {
    Fuzzer.run(reporter, decoder, rounds, round, member::assertUnharmed);
  }

  /** Sends bytes to the member, and sometimes leaves it time for an answer. */
  private static void exchange(Mutator mutator, byte[] input) throws Exception {
    FuzzedMember.exchange(member.clientPort(), input, mutator.random().nextInt(4) == 0 ? 5 : 0);
  }

  private static final byte[] PUT =
      Http2Bytes.message(
          PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build().toByteArray());

  private static final byte[] WATCH =
      Http2Bytes.message(
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")))
              .build()
              .toByteArray());

  /** Connections with all kinds of frames. */
  private static List<List<byte[]>> connections() {
    byte[] put = Http2Bytes.headers("/etcdserverpb.KV/Put");
    byte[] watch = Http2Bytes.headers("/etcdserverpb.Watch/Watch", "hasleader", "true");
    List<byte[]> halves = Http2Bytes.split(put, 20);
    byte[] padded = ByteBuffer.allocate(4 + PUT.length).put((byte) 3).put(PUT).array();
    byte[] prioritized =
        ByteBuffer.allocate(5 + put.length).putInt(0).put((byte) 9).put(put).array();
    return List.of(
        List.of(
            Http2Bytes.PREFACE,
            frame(Http2Bytes.SETTINGS, 0, 0, new byte[] {0, 3, 0, 0, 0, 100, 0, 4, 0, 0, 1, 0}),
            frame(Http2Bytes.SETTINGS, Http2Bytes.ACK, 0),
            frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, 1, put),
            frame(Http2Bytes.DATA, Http2Bytes.END_STREAM, 1, PUT),
            frame(Http2Bytes.HEADERS, 0, 3, halves.get(0)),
            frame(Http2Bytes.CONTINUATION, Http2Bytes.END_HEADERS, 3, halves.get(1)),
            frame(Http2Bytes.DATA, Http2Bytes.PADDED, 3, padded),
            frame(Http2Bytes.PING, 0, 0, new byte[8]),
            frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS | Http2Bytes.END_STREAM, 3, put)),
        List.of(
            Http2Bytes.PREFACE,
            frame(Http2Bytes.SETTINGS, 0, 0),
            frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, 1, watch),
            frame(Http2Bytes.DATA, 0, 1, WATCH),
            frame(Http2Bytes.WINDOW_UPDATE, 0, 1, new byte[] {0, 0, 1, 0}),
            frame(Http2Bytes.WINDOW_UPDATE, 0, 0, new byte[] {0, 0, 1, 0}),
            frame(
                Http2Bytes.HEADERS,
                Http2Bytes.END_HEADERS | Http2Bytes.WITH_PRIORITY,
                3,
                prioritized),
            frame(Http2Bytes.PRIORITY, 0, 3, new byte[] {0, 0, 0, 1, 7}),
            frame(Http2Bytes.DATA, 0, 3, PUT),
            frame(Http2Bytes.RST_STREAM, 0, 3, new byte[] {0, 0, 0, 8}),
            frame(99, 0, 0, new byte[3]),
            frame(Http2Bytes.GOAWAY, 0, 0, new byte[8])),
        List.of(
            ("GET /health HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, HTTP2-Settings\r\n"
                    + "Upgrade: h2c\r\nHTTP2-Settings: AAMAAABkAAQAAP__\r\n\r\n")
                .getBytes(US_ASCII),
            Http2Bytes.PREFACE,
            frame(Http2Bytes.SETTINGS, 0, 0),
            frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, 3, put),
            frame(Http2Bytes.DATA, Http2Bytes.END_STREAM, 3, PUT)));
  }

  @Test
  @Covers("X22")
  void http2Frames(TestReporter reporter) {
    List<List<byte[]>> connections = connections();
    run(
        reporter,
        "HTTP/2 frames",
        60,
        mutator -> exchange(mutator, mutator.damageParts(mutator.pick(connections))));
  }

  /** Sends damaged requests to all RPCs. Each call gets an end. */
  @Test
  @Covers("X22")
  void requestsOfEveryRpc(TestReporter reporter) {
    List<GrpcMethod> methods =
        EtcdApi.METHODS.stream().filter(method -> !HARMFUL.contains(method.name())).toList();
    run(reporter, "requests of every RPC", 10, mutator -> callAll(mutator, methods));
  }

  private static void callAll(Mutator mutator, List<GrpcMethod> methods) throws Exception {
    try (GrpcExchange exchange = new GrpcExchange(member.clientPort())) {
      for (int i = 0; i < CALLS; i++) {
        call(exchange, mutator, mutator.pick(methods));
      }
      exchange.awaitEnds();
    }
  }

  private static void call(GrpcExchange exchange, Mutator mutator, GrpcMethod method) {
    RandomMessages messages = new RandomMessages(mutator.random());
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    boolean severalRequests = method.kind() == GrpcMethod.Kind.BIDI_STREAM;
    for (int i = severalRequests ? mutator.random().nextInt(5) : 1; i > 0; i--) {
      byte[] valid = messages.next(EtcdApi.descriptor(method).getInputType()).toByteArray();
      body.writeBytes(Http2Bytes.message(mutator.damage(valid, List.of())));
    }
    boolean endless = method.kind() != GrpcMethod.Kind.UNARY || WAITING.contains(method.name());
    exchange.call(method.path(), body.toByteArray(), "grpc-timeout", endless ? "20m" : "10S");
  }

  private static final List<String> HEADERS =
      List.of(
          "Authorization: Bearer abc",
          "Grpc-Timeout: 5S",
          "Grpc-Metadata-hasleader: true",
          "Origin: http://example.com",
          "Expect: 100-continue",
          "Transfer-Encoding: chunked",
          "Content-Encoding: gzip",
          "Connection: close",
          "Accept: text/html, application/openmetrics-text");

  private static final List<String> PAGES =
      List.of(
          "/",
          "/version",
          "/health?serializable=true&exclude=NOSPACE",
          "/livez?verbose",
          "/readyz/data_corruption?exclude=a%20b",
          "/v3/kv/../kv/put?x=%zz#y");

  @Test
  @Covers("X22")
  void jsonAndPages(TestReporter reporter) {
    run(
        reporter,
        "JSON and pages",
        100,
        mutator -> {
          Random random = mutator.random();
          JsonRequest request = new RandomMessages(random).nextJson(HARMFUL_PATHS);
          byte[] body = request.json().getBytes(UTF_8);
          if (random.nextBoolean()) {
            body = mutator.damage(body, List.of());
          }
          boolean get = random.nextInt(4) == 0;
          List<byte[]> lines = new ArrayList<>();
          String path = get ? mutator.pick(PAGES) : request.path();
          lines.add(((get ? "GET " : "POST ") + path + " HTTP/1.1\r\n").getBytes(UTF_8));
          lines.add("Host: a:1\r\n".getBytes(UTF_8));
          lines.add(("Content-Length: " + body.length + "\r\n").getBytes(UTF_8));
          lines.add((mutator.pick(HEADERS) + "\r\n").getBytes(UTF_8));
          lines.add("\r\n".getBytes(UTF_8));
          lines.add(body);
          ByteArrayOutputStream whole = new ByteArrayOutputStream();
          lines.forEach(whole::writeBytes);
          exchange(
              mutator, random.nextBoolean() ? whole.toByteArray() : mutator.damageParts(lines));
        });
  }

  /** Returns a frame of a WebSocket with a mask of zeros. */
  private static byte[] webSocketFrame(int opcode, byte[] payload) {
    return ByteBuffer.allocate(8 + payload.length)
        .put((byte) opcode)
        .put((byte) (0x80 | 126))
        .putShort((short) payload.length)
        .putInt(0)
        .put(payload)
        .array();
  }

  @Test
  @Covers("X22")
  void webSockets(TestReporter reporter) {
    byte[] create = "{\"create_request\":{\"key\":\"YQ==\",\"watch_id\":7}}".getBytes(UTF_8);
    byte[] cancel = "{\"cancel_request\":{\"watch_id\":7}}".getBytes(UTF_8);
    List<byte[]> halves = Http2Bytes.split(create, 9);
    List<byte[]> connection =
        List.of(
            ("GET /v3/watch HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
                    + "Sec-WebSocket-Protocol: Bearer, abc\r\n\r\n")
                .getBytes(US_ASCII),
            webSocketFrame(0x81, create),
            webSocketFrame(0x89, "ping".getBytes(UTF_8)),
            webSocketFrame(0x01, halves.get(0)),
            webSocketFrame(0x80, halves.get(1)),
            webSocketFrame(0x82, cancel),
            webSocketFrame(0x88, new byte[] {3, -24}));
    run(reporter, "WebSockets", 100, mutator -> exchange(mutator, mutator.damageParts(connection)));
  }
}
