package io.mooring.cli.keys;

import static io.mooring.client.BlockingClient.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LsCommandTest {

  private TestNode node;
  private String endpoint;
  private Terminal terminal;

  @BeforeEach
  void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory", "--bcrypt-cost=4", "--max-txn-ops=5000");
    endpoint = "127.0.0.1:" + node.clientPort();
    terminal = new Terminal().environment(Map.of("ETCDCTL_ENDPOINTS", endpoint));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private void put(List<String> keys) {
    try (MooringClient client = MooringClient.connect(endpoint)) {
      await(client.execute(Txn.of(keys.stream().map(key -> Put.of(key, "v")).toArray(Put[]::new))));
    }
  }

  @Test
  void eachChildIsListedOnce() {
    assertThat(terminal.output("ls")).isEmpty();
    put(
        List.of(
            "top",
            "/a/",
            "/a/b",
            "/a/b/1",
            "/a/b/2/3",
            "/a/b0",
            "/a/\033",
            "/ab",
            "/namespaces/n/x/y"));
    assertThat(terminal.output("ls")).isEqualTo("/\ntop\n");
    assertThat(terminal.output("ls /")).isEqualTo("/a/\n/ab\n/namespaces/\n");
    assertThat(terminal.output("ls /a")).isEqualTo("/a/\n\"/a/\\x1b\"\n/a/b\n/a/b/\n/a/b0\n");
    assertThat(terminal.output("ls /a/b/ -w json"))
        .isEqualTo("{\"key\":\"/a/b/1\"}\n{\"prefix\":\"/a/b/2/\"}\n");
    assertThat(terminal.output("ls -n n")).isEqualTo("/namespaces/n/x/\n");
    assertThat(terminal.run("ls /none")).isEqualTo(3);
    assertThat(terminal.err()).isEqualTo("mooring: no keys under /none/\n");
  }

  @Test
  void theNumberOfRequestsDependsOnTheChildren() throws IOException {
    List<String> keys =
        IntStream.range(1000, 4000).mapToObj(i -> "/" + i / 1000 + "/" + i).toList();
    put(keys);
    long before = rangeRequests();
    assertThat(terminal.output("ls /")).isEqualTo("/1/\n/2/\n/3/\n");
    assertThat(rangeRequests() - before).isEqualTo(4);
    assertThat(terminal.output("ls /2").lines()).isEqualTo(keys.subList(1000, 2000));
    assertThat(rangeRequests() - before).isEqualTo(4 + 6);
  }

  private long rangeRequests() throws IOException {
    try (InputStream in = URI.create("http://" + endpoint + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(
              line -> line.startsWith("grpc_server_started_total") && line.contains("\"Range\""))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  @Test
  void aUserSeesOnlyReadableKeys() {
    put(List.of("/a/1", "/a/2/x", "/a/3", "/b/1", "/c", "/c2", "/d/1", "z"));
    for (String line :
        List.of(
            "user add root:pw",
            "user grant-role root root",
            "user add ann:pw",
            "role add app",
            "user grant-role ann app",
            "role grant-permission app read /a/1",
            "role grant-permission app readwrite /a/2/ --prefix",
            "role grant-permission app write /b/ --prefix",
            "role grant-permission app read /c",
            "role grant-permission app read y --from-key",
            "auth enable")) {
      terminal.output(line);
    }
    assertThat(terminal.output("ls --user ann:pw")).isEqualTo("/\nz\n");
    assertThat(terminal.err()).contains("only the keys that this user may read");
    assertThat(terminal.output("ls --user ann:pw /")).isEqualTo("/a/\n/c\n");
    assertThat(terminal.output("ls --user ann:pw /a")).isEqualTo("/a/1\n/a/2/\n");
    assertThatThrownBy(() -> terminal.run("ls --user ann:pw /b"))
        .hasMessageContaining("permission denied");
  }
}
