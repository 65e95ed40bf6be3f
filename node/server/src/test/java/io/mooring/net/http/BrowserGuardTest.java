package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Requests with the headers that browsers send, written by hand. */
class BrowserGuardTest {

  private static final String BROWSER = "User-Agent: Mozilla/5.0\r\nAccept-Language: en";
  private static final String HOST = "Host: kv.example:2379";

  private final Vertx vertx = Vertx.vertx();
  private int port;

  @AfterEach
  void stop() {
    vertx.close().toCompletionStage().toCompletableFuture().join();
  }

  private void serve(Set<String> origins, Set<String> hosts) {
    Set<String> browserHosts = new HashSet<>(hosts);
    browserHosts.remove("*");
    browserHosts.add("kv.example");
    serve(origins, hosts, browserHosts);
  }

  private void serve(Set<String> origins, Set<String> hosts, Set<String> browserHosts) {
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(
                new HttpRouter(
                    vertx,
                    router ->
                        router
                            .route()
                            .handler(
                                new BrowserGuard(origins, hosts, new RebindingGuard(browserHosts)))
                            .handler(context ->
                                context.end(
                                    Objects.toString(context.request().getHeader("Cookie"), "")
                                        + "passed"))));
    port =
        server.listen(0, "127.0.0.1").toCompletionStage().toCompletableFuture().join().actualPort();
  }

  private String send(String method, String... headers) {
    String head = method + " /v3/kv/put HTTP/1.1\r\n" + String.join("\r\n", headers);
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      socket
          .getOutputStream()
          .write((head + "\r\nConnection: close\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
          .toLowerCase(Locale.ROOT);
    } catch (IOException e) {
      throw new AssertionError(head, e);
    }
  }

  @Test
  @Covers("X16")
  void pagesOfOtherSitesMayNotWrite() {
    serve(Set.of(), Set.of("*"));
    assertThat(send("POST", HOST, "Origin: https://evil.example"))
        .startsWith("http/1.1 403 ")
        .contains("\"code\":7", "requests from https://evil.example are not allowed")
        .doesNotContain("access-control");
    assertRefused("Origin: null");
    assertRefused("Origin: http://kv.example");
    assertRefused("Origin: https://kv.example:2379", "Sec-Fetch-Site: same-site");
    assertRefused("Sec-Fetch-Site: cross-site");
    // A WebSocket opens with GET, and the browser lets any page read it.
    assertThat(send("GET", HOST, "Upgrade: websocket", "Origin: https://evil.example"))
        .startsWith("http/1.1 403 ");
  }

  @Test
  @Covers("X16")
  void onlyPagesOfTheServerOpenWebSocketsWithCookies() {
    String behindTls = "\r\nX-Forwarded-Proto: https";
    for (String cors : List.of("*", "https://other.example")) {
      serve(Set.of(cors), Set.of("*"));
      assertThat(upgrade("Origin: http://kv.example")).contains("token=t");
      assertThat(upgrade("Origin: https://kv.example" + behindTls)).contains("token=t");
      for (String other :
          List.of(
              "Origin: https://other.example",
              "Origin: http://kv.example:8080",
              "Origin: null",
              "Origin: http://kv.example" + behindTls,
              "X-Without-Origin: 1")) {
        assertThat(upgrade(other)).as(other).doesNotContain("token=t");
      }
    }
  }

  private String upgrade(String origin) {
    return send("GET", "Host: kv.example", "Upgrade: websocket", "Cookie: token=t", origin);
  }

  private void assertRefused(String... headers) {
    String[] all = java.util.Arrays.copyOf(headers, headers.length + 1);
    all[headers.length] = HOST;
    assertThat(send("POST", all)).as(String.join(", ", headers)).startsWith("http/1.1 403 ");
  }

  @Test
  void otherProgramsAndPagesOfTheServerPass() {
    serve(Set.of(), Set.of("*"));
    for (String[] headers :
        new String[][] {
          {HOST},
          {HOST, "Origin: http://kv.example:2379"},
          {HOST, "Origin: http://KV.example:2379"},
          {"Host: kv.example", "Origin: https://kv.example"},
          // A proxy in front of the server has replaced the host name.
          {HOST, "Origin: https://console.example", "Sec-Fetch-Site: same-origin"},
          {"Host: kv.example", "Origin: http://kv.example:8080", "Mooring-Console: 1"},
          {HOST, "Sec-Fetch-Site: none"}
        }) {
      assertThat(send("POST", headers)).as(String.join(", ", headers)).endsWith("passed");
    }
    // A link on another site opens a page such as /metrics.
    assertThat(send("GET", HOST, "Sec-Fetch-Site: cross-site")).endsWith("passed");
  }

  @Test
  @Covers("X16")
  void noOtherSiteIsPermittedToSendTheHeaderOfTheConsole() {
    serve(Set.of(), Set.of("*"));
    assertRefused(
        "Origin: https://evil.example", "Sec-Fetch-Site: cross-site", "Mooring-Console: 1");
    serve(Set.of("*"), Set.of("*"));
    String asking = "Access-Control-Request-Headers: mooring-console";
    assertThat(send("OPTIONS", HOST, "Origin: https://evil.example", asking))
        .contains("access-control-allow-headers: accept, content-type, authorization\r\n");
  }

  @Test
  @Covers("X16")
  void aProxyThatReplacesTheHostHidesNoRebinding() {
    String console = "Mooring-Console: 1";
    for (String listed : List.of("*", "kv.example")) {
      serve(Set.of(), Set.of(listed, "proxy.example"));
      assertRefused("Origin: http://evil.example:8080", console);
      assertRefused("Origin: http://10.0.0.1.evil.example", console);
      assertRefused("Origin: null", console);
      for (String own : List.of("proxy.example:8080", "10.0.0.1", "[fd00::1]:8080")) {
        assertThat(send("POST", HOST, "Origin: http://" + own, console)).as(own).endsWith("passed");
      }
    }
  }

  @Test
  @Covers("X16")
  void browsersMayUseOnlyKnownHostNames() {
    for (Set<String> cors : List.of(Set.<String>of(), Set.of("*"))) {
      serve(cors, Set.of("*"), Set.of("KV.example"));
      for (String page :
          List.of(
              "Origin: http://evil.example",
              "User-Agent: Mozilla/5.0\r\nReferer: http://evil.example/",
              "User-Agent: Mozilla/5.0\r\nUpgrade: websocket\r\nOrigin: http://evil.example",
              // A page in Firefox that poses as Node.js.
              "User-Agent: node\r\nAccept-Language: *\r\nAccept-Encoding: gzip, deflate",
              "Accept-Language:\r\nAccept-Encoding: gzip, deflate",
              BROWSER + "\r\nX-Forwarded-Proto: https\r\nMooring-Console: 1")) {
        assertThat(send("GET", "Host: evil.example", page))
            .as(page)
            .startsWith("http/1.1 421 ")
            .contains("--browser-hosts");
      }
    }
    for (String own : List.of("kv.example:2379", "localhost", "10.0.0.1", "[::1]:2379")) {
      assertThat(send("GET", "Host: " + own, BROWSER)).as(own).endsWith("passed");
    }
    serve(Set.of(), Set.of("*"), Set.of("*"));
    assertThat(send("GET", "Host: any.example", BROWSER)).endsWith("passed");
  }

  @Test
  void otherClientsAndSecurePagesMayUseAnyHostName() {
    serve(Set.of("http://app.example"), Set.of("*"), Set.of());
    for (String client :
        List.of(
            "User-Agent: curl/8",
            "User-Agent: Mozilla/5.0 PowerShell/7.5",
            "user-agent: node\r\naccept-language: *\r\naccept-encoding: gzip, deflate",
            "User-Agent: Java/25\r\nAccept-Language: en-US",
            "Upgrade: websocket\r\nOrigin: http://kv.example:2379",
            BROWSER + "\r\nSec-Fetch-Site: same-origin",
            BROWSER + "\r\nUpgrade: websocket\r\nOrigin: https://kv.example:2379",
            BROWSER + "\r\nOrigin: http://app.example")) {
      assertThat(send("GET", HOST, client)).as(client).endsWith("passed");
    }
  }

  @Test
  void namedSitesMayCall() {
    serve(Set.of("https://console.example:443", "http://localhost:3000"), Set.of("*"));
    assertThat(send("POST", HOST, "Origin: https://console.example"))
        .endsWith("passed")
        .contains(
            "access-control-allow-origin: https://console.example\r\n",
            "access-control-allow-headers: accept, content-type, authorization\r\n",
            "access-control-allow-methods: post, get, options, put, delete\r\n",
            "vary: origin\r\n");
    assertThat(send("OPTIONS", HOST, "Origin: http://localhost:3000"))
        .startsWith("http/1.1 200 ")
        .contains("access-control-allow-origin: http://localhost:3000\r\n")
        .doesNotContain("passed");
    assertThat(send("OPTIONS", HOST, "Origin: https://evil.example"))
        .startsWith("http/1.1 200 ")
        .doesNotContain("access-control");
    assertRefused("Origin: https://evil.example");
  }

  @Test
  void aStarAllowsAllSites() {
    serve(Set.of("*"), Set.of("*"));
    assertThat(send("POST", HOST, "Origin: https://any.example", "Sec-Fetch-Site: cross-site"))
        .endsWith("passed")
        .contains("access-control-allow-origin: *\r\n");
  }

  @Test
  @Covers("X16")
  void unknownHostNamesAreRefused() {
    serve(Set.of("*"), Set.of("kv.example", "::1"));
    assertThat(send("POST", HOST)).endsWith("passed");
    assertThat(send("POST", "Host: kv.example")).endsWith("passed");
    assertThat(send("POST", "Host: [::1]:2379")).endsWith("passed");
    assertThat(send("POST", "Host: evil.example:2379"))
        .startsWith("http/1.1 421 ")
        .contains("\"evil.example\"", "--host-whitelist");
    assertThat(send("GET", "Host: kv.example.evil")).startsWith("http/1.1 421 ");
  }
}
