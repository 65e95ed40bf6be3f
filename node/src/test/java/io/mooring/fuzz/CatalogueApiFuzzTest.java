package io.mooring.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/**
 * A damaged request to the catalogue's API is served or refused, and never fails the member's code.
 * Probes are off, so the member connects to no address in a request.
 */
@Covers("G7")
@Tag("gate")
class CatalogueApiFuzzTest {

  private static final String NAME = "'namespace':'test','service':'db','id':'a'";

  private record Post(String route, String body) {
    byte[] bytes() {
      return body.replace('\'', '"').getBytes(UTF_8);
    }
  }

  private static final List<Post> POSTS =
      List.of(
          new Post(
              "register",
              "{"
                  + NAME
                  + ",'endpoints':['tcp://127.0.0.1:1'],'version':'1','weight':3,'lease':'0',"
                  + "'metadata':{'zone':'a'},'checks':[{'ttl':'1h','removeAfter':'2h'}]}"),
          new Post(
              "register",
              "{"
                  + NAME
                  + ",'endpoints':['http://[::1]:1'],"
                  + "'checks':[{'id':'c','url':'http://127.0.0.1:1/',"
                  + "'interval':'1m','timeout':'1s','passes':1,'failures':2,'method':'GET',"
                  + "'headers':{'a':'b'},'body':'','redirects':true,'verify':false}]}"),
          new Post("renew", "{" + NAME + ",'check':'ttl','status':'warning','reason':'r'}"),
          new Post("drain", "{" + NAME + ",'reason':'r','by':'ann'}"),
          new Post("undrain", "{" + NAME + "}"),
          new Post("weight", "{" + NAME + ",'weight':5}"),
          new Post("deregister", "{" + NAME + "}"));

  private static final List<String> QUERIES =
      List.of(
          "services?namespace=test&search=d&meta=zone%3Da&limit=1&page=ZGI",
          "instances?namespace=test&service=db&id=a&status=UP&ttl=true&held=false&page=ZGIAYQ",
          "changes?namespace=test&service=db&meta=zone=a&meta=a=b&limit=10",
          "watch?namespace=test&service=db&revision=1&cluster=ff",
          "controls?namespace=test&service=db&orphaned=true&page=AA",
          "skipped?limit=2&page=AA",
          "problems?limit=1",
          "prometheus?namespace=test&status=DOWN");

  private static final List<Object> ODD_VALUES =
      Arrays.asList(
          null,
          "",
          "/",
          "\u0000",
          "%",
          "x".repeat(300),
          "9999999999h",
          "-1s",
          -1,
          0,
          1.5,
          1L << 62,
          true,
          new JsonArray(),
          JsonArray.of(1),
          new JsonArray().addNull(),
          new JsonObject(),
          JsonObject.of("", new JsonArray()));

  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static void assertNoFailure(String line, byte[] body) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", node.clientPort())) {
      socket.setSoTimeout(60_000);
      String head =
          line
              + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
              + ("Content-Length: " + body.length + "\r\n\r\n");
      socket.getOutputStream().write((head + new String(body, ISO_8859_1)).getBytes(ISO_8859_1));
      assertThat(new String(socket.getInputStream().readNBytes(12), ISO_8859_1))
          .as("%s %s", line, new String(body, UTF_8))
          .matches("HTTP/1\\.[01] (200|4\\d\\d)");
    }
  }

  @Test
  void damagedBodies(TestReporter reporter) {
    List<byte[]> others = POSTS.stream().map(Post::bytes).toList();
    Fuzzer.run(
        reporter,
        "bodies of the catalogue's API",
        200,
        mutator -> {
          Post post = mutator.pick(POSTS);
          assertNoFailure("POST /catalogue/v1/" + post.route, mutator.damage(post.bytes(), others));
        });
  }

  @Test
  void fieldsWithOddValues(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "fields of the catalogue's API",
        300,
        mutator -> {
          Post post = mutator.pick(POSTS);
          JsonObject body = new JsonObject(new String(post.bytes(), UTF_8));
          boolean inCheck = body.containsKey("checks") && mutator.random().nextBoolean();
          JsonObject changed = inCheck ? body.getJsonArray("checks").getJsonObject(0) : body;
          changed.put(
              mutator.pick(new ArrayList<>(changed.fieldNames())), mutator.pick(ODD_VALUES));
          assertNoFailure("POST /catalogue/v1/" + post.route, body.toBuffer().getBytes());
        });
  }

  @Test
  void damagedQueries(TestReporter reporter) {
    List<byte[]> others = QUERIES.stream().map(query -> query.getBytes(UTF_8)).toList();
    Fuzzer.run(
        reporter,
        "queries of the catalogue's API",
        300,
        mutator -> {
          String[] parts = mutator.pick(QUERIES).split("\\?", 2);
          String query = new String(mutator.damage(parts[1].getBytes(UTF_8), others), ISO_8859_1);
          // White space would end the request's first line.
          String line =
              "GET /catalogue/v1/" + parts[0] + "?" + query.replaceAll("[\\x00-\\x20]", "%00");
          assertNoFailure(line, new byte[0]);
        });
  }
}
