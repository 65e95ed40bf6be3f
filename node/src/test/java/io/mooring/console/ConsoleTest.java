package io.mooring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a member serves the files of the console, and what it does with bad requests. */
@Tag("gate")
class ConsoleTest {

  @TempDir static Path directory;
  private static TestNode node;
  private static JsonClient http;

  @BeforeAll
  static void start() {
    node = TestNode.start(directory.resolve("on"), "memory");
    http = new JsonClient(node.clientPort());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void theRootLeadsToTheConsole() {
    assertThat(header(http.send("GET /", "", "Accept", "text/html"), "Location"))
        .isEqualTo("console/");
    assertThat(header(http.send("GET /console", ""), "Location")).isEqualTo("console/");
    assertThat(http.send("GET /", "").body()).contains("  /console/ ");
  }

  @Test
  void thePageRunsOnlyItsOwnScripts() {
    HttpResponse<String> page = http.send("GET /console/", "");
    assertThat(page.body()).contains("<mc-app>").doesNotContain("http:", "https:");
    assertThat(header(page, "Content-Security-Policy"))
        .startsWith("default-src 'none'; script-src 'self' 'sha256-")
        .contains("frame-ancestors 'none'", "require-trusted-types-for 'script'")
        .doesNotContain("unsafe");
    assertThat(header(page, "X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(http.send("GET /console/", "", "If-None-Match", header(page, "ETag")).statusCode())
        .isEqualTo(304);
  }

  @Test
  void theLibrariesAreThereInTheVersionsOfThePom() {
    for (String file :
        List.of(
            "lit/index.js",
            "lit-html/lit-html.js",
            "lit-element/lit-element.js",
            "reactive-element/reactive-element.js",
            "uplot/uPlot.iife.min.js")) {
      assertThat(header(http.send("GET /console/vendor/" + file, ""), "Content-Type"))
          .as(file)
          .startsWith("text/javascript");
    }
  }

  @Test
  void noOtherFileIsServed() {
    for (String path :
        List.of(
            "none.js",
            "css",
            "css/",
            "../web/index.html",
            "%2e%2e/web/index.html",
            "../Assets.class",
            "vendor/other/index.js",
            "vendor/lit/package.json",
            "/index.html")) {
      assertThat(http.send("GET /console/" + path, "").statusCode()).as(path).isEqualTo(404);
    }
    assertThat(http.send("POST /console/", "").statusCode()).isEqualTo(405);
  }

  @Test
  void aBadBodyIsRefusedWithItsCause() {
    String route = "POST /console/api/keys/tree";
    assertThat(http.send(route, "[]").body()).contains("must be a JSON object");
    assertThat(http.send(route, "{\"a\":\"b\",\n}").body())
        .contains("not well-formed JSON: line 2, column 1");
    assertThat(http.send(route, "[".repeat(1_000)).body()).contains("nested more than");
    // Together more than a loop takes at a time, so each must have given its memory back.
    for (int i = 0; i < 3; i++) {
      assertThat(http.send(route, " ".repeat((4 << 20) + 1)).body()).contains("too large");
    }
    assertThat(http.send(route, "{}").statusCode()).isEqualTo(200);
  }

  @Test
  void itCanBeTurnedOffAloneOrWithTheGateway() {
    for (String flag : List.of("console", "enable-grpc-gateway")) {
      try (TestNode without =
          TestNode.start(directory.resolve(flag), "memory", "--" + flag + "=false")) {
        JsonClient off = new JsonClient(without.clientPort());
        assertThat(off.send("GET /console/", "").statusCode()).isEqualTo(404);
        assertThat(off.send("GET /console/api/session", "").statusCode()).isEqualTo(404);
        assertThat(off.send("GET /", "", "Accept", "text/html").body()).contains("<h1>Mooring");
        assertThat(off.send("GET /", "").body()).doesNotContain("console");
      }
    }
  }

  private static String header(HttpResponse<String> reply, String name) {
    return reply.headers().firstValue(name).orElse("");
  }
}
