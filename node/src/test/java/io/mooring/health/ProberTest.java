package io.mooring.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.catalogue.Probe;
import io.mooring.config.IpNetwork;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.net.dial.HostResolver;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Probes of a server of this test, which is at 127.0.0.1: the only address that may be probed. */
@Tag("gate")
class ProberTest {

  private static final String SECRET = "secret-text";
  private static final Duration STALL = Duration.ofMillis(1_200);
  private static final List<String> SEEN = new CopyOnWriteArrayList<>();

  private static Vertx vertx;
  private static VertxLoop loop;
  private static Prober prober;
  private static int port;
  private static int otherPort;
  private static int junkPort;
  private static int processingPort;

  @BeforeAll
  static void start() {
    vertx = Vertx.vertx();
    loop = new VertxLoop(vertx.getOrCreateContext());
    prober =
        new Prober(
            loop,
            new ProbePolicy(
                List.of(IpNetwork.parse("127.0.0.1")),
                Set.of(),
                () -> MemberTable.EMPTY,
                HostResolver.SYSTEM));
    port = listen();
    otherPort = listen();
    junkPort = answerAlways(SECRET + " x y\r\n\r\n");
    processingPort =
        answerAlways(
            "HTTP/1.1 102 Processing\r\n\r\n".repeat(2)
                + "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  }

  private static int answerAlways(String response) {
    return vertx
        .createNetServer()
        .connectHandler(socket -> socket.handler(request -> socket.write(response)))
        .listen(0, "127.0.0.1")
        .await()
        .actualPort();
  }

  private static int listen() {
    return vertx
        .createHttpServer()
        .requestHandler(ProberTest::serve)
        .listen(Tools.freePort(), "127.0.0.1")
        .await()
        .actualPort();
  }

  @AfterAll
  static void stop() {
    vertx.close().await();
  }

  private static void serve(HttpServerRequest request) {
    SEEN.add(request.method() + " " + request.uri() + " " + request.getHeader("Token"));
    HttpServerResponse response = request.response();
    switch (request.path()) {
      case "/hang" -> {}
      case "/named" ->
          response.setStatusCode(request.authority().host().equals("0.0.0.0") ? 200 : 400).end();
      case "/large-headers" -> response.putHeader("Set-Cookie", "c".repeat(40_000)).end();
      case "/unescaped" ->
          response.setStatusCode(302).putHeader("Location", "/200?a=b|c d&e=[100%]#x y").end();
      case "/after-stall" -> {
        loop.execute(() -> LockSupport.parkNanos(STALL.toNanos()));
        response.setStatusCode(302).putHeader("Location", "/200").end();
      }
      case "/endless" -> response.setChunked(true).write(SECRET.repeat(10_000));
      case "/loop" -> response.setStatusCode(302).putHeader("Location", "loop").end();
      case "/to" ->
          response.setStatusCode(307).putHeader("Location", request.getParam("url")).end();
      case "/grpc.health.v1.Health/Check" -> request.body().onSuccess(body -> grpc(body, response));
      default ->
          response
              .setStatusCode(Integer.parseInt(request.path().substring(1)))
              .setStatusMessage(SECRET)
              .end(SECRET);
    }
  }

  private static void grpc(Buffer body, HttpServerResponse response) {
    response.putHeader("content-type", "application/grpc");
    if (body.toString().endsWith("unknown")) {
      response.putHeader("grpc-status", "5").putHeader("grpc-message", SECRET).end();
    } else {
      byte status = (byte) (body.toString().endsWith("sick") ? 2 : 1);
      response
          .putTrailer("grpc-status", "0")
          .end(Buffer.buffer(new byte[] {0, 0, 0, 0, 2, 8, status}));
    }
  }

  private static String probe(String url, long timeoutMs, Probe.Options options) {
    String target =
        url.replace("HERE", "127.0.0.1:" + port)
            .replace("OTHER", "127.0.0.1:" + otherPort)
            .replace("PROCESSING", "127.0.0.1:" + processingPort)
            .replace("JUNK", "127.0.0.1:" + junkPort)
            .replace("CLOSED", "127.0.0.1:" + Tools.freePort());
    Promise<ProbeResult> verdict = Promise.promise();
    loop.execute(
        () -> prober.probe(new Probe(target, 1_000, timeoutMs, 1, 1, options)).onComplete(verdict));
    return verdict
        .future()
        .map(it -> (it.state().text() + " " + it.reason()).strip())
        .otherwise(cause -> "not probed")
        .await();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          http://HERE/200                           | passing
          http://HERE/429                           | warning HTTP 429
          http://HERE/503                           | critical HTTP 503
          http://HERE/endless                       | passing
          http://HERE/large-headers                 | passing
          http://PROCESSING/                        | passing
          'http://HERE/unescaped?x=|'               | passing
          http://HERE/to?url=/200                   | passing
          http://HERE/to?url=http://OTHER/500       | critical HTTP 500
          http://HERE/to?url=http://127.0.0.2:1/    | critical redirected to an address that is not allowed for probes
          http://HERE/to?url=tcp://HERE             | critical cannot follow the redirects
          http://HERE/loop                          | critical cannot follow the redirects
          http://JUNK/                              | critical the connection closed without a valid response
          https://JUNK/                             | critical the TLS handshake failed
          http://CLOSED/                            | critical connection refused
          http://127.0.0.2:1/                       | not probed
          tcp://HERE                                | passing
          tcp://CLOSED                              | critical connection refused
          grpc://HERE                               | passing
          grpc://HERE/sick                          | critical gRPC health NOT_SERVING
          grpc://HERE/unknown                       | critical gRPC status 5
          """)
  void aVerdictQuotesNothingOfTheServer(String url, String verdict) {
    assertThat(probe(url, 30_000, Probe.Options.DEFAULT)).isEqualTo(verdict);
  }

  @Test
  void aServerThatHangsFailsAtTheTimeout() {
    assertThat(probe("http://HERE/hang", 100, Probe.Options.DEFAULT))
        .isEqualTo("critical no answer within 100 ms");
  }

  @Test
  @Covers("G2")
  void aStallOfTheProberIsNoTimeoutOfTheServer() {
    // Loads the classes of a redirect, so that the work beside the stall takes no time to speak of.
    assertThat(probe("http://HERE/to?url=/200", 30_000, Probe.Options.DEFAULT))
        .isEqualTo("passing");

    assertThat(probe("http://HERE/after-stall", STALL.toMillis() - 200, Probe.Options.DEFAULT))
        .isEqualTo("passing");
  }

  @Test
  void headersFollowARedirectOnlyToTheSameServer() {
    Probe.Options options = new Probe.Options("POST", Map.of("Token", "t"), "body", true, true, "");
    assertThat(probe("http://HERE/to?url=/201", 30_000, options)).isEqualTo("passing");
    assertThat(probe("http://HERE/to?url=http://OTHER/202", 30_000, options)).isEqualTo("passing");
    assertThat(SEEN).contains("POST /201 t", "GET /202 null");
  }

  /** The policy refuses the address 0.0.0.0, so these pass only at that of the host. */
  @Test
  void aProbeOnBehalfOfAHostKeepsItsNameAndItsAddressThroughRedirects() {
    String own = "http://0.0.0.0:" + port;
    String other = "http://0.0.0.0:" + otherPort;
    for (String path :
        List.of("/named", "/to?url=" + own + "/named", "/to?url=" + other + "/named")) {
      Probe probe =
          new Probe(own + path, 1_000, 30_000, 1, 1, Probe.Options.DEFAULT).onBehalfOf("127.0.0.1");
      assertThat(probe(probe.url(), 30_000, probe.options())).as(path).isEqualTo("passing");
    }
    assertThat(probe("http://HERE/to?url=" + own + "/200", 30_000, Probe.Options.DEFAULT))
        .isEqualTo("critical redirected to an address that is not allowed for probes");
  }

  @Test
  void aCertificateMustBeTrustedUnlessTheCheckSaysOtherwise(@TempDir Path directory) {
    try (TestNode tls =
        TestNode.start(
            directory, "memory", "--auto-tls", "--listen-client-urls=https://127.0.0.1:0")) {
      Probe.Options trusting = new Probe.Options("GET", Map.of(), "", true, false, "");
      for (String url : List.of("https://127.0.0.1:%s/version", "grpcs://127.0.0.1:%s")) {
        assertThat(probe(url.formatted(tls.clientPort()), 30_000, trusting)).isEqualTo("passing");
        assertThat(probe(url.formatted(tls.clientPort()), 30_000, Probe.Options.DEFAULT))
            .isEqualTo("critical the TLS handshake failed");
      }
    }
  }
}
