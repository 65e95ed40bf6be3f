package io.mooring.it.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import io.mooring.cli.command.UsageException;
import io.mooring.config.ConfigException;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.RawHttp2;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plants a secret in settings and requests, adds random typos, and checks that no output contains
 * it. In the templates, {@code §} stands for the secret. Typos leave the separator before it alone,
 * because a bare word cannot be recognized as a secret.
 */
@Tag("gate")
class PlantedSecretsIT {

  private static final String SECRET = "Zq7sesame";
  private static final int VARIANTS = 12;
  private static final String TYPOS = "\"'{}[]:=,;@%&*!#?\\ \t\r\n\0\u00a0\u201c\u2013";

  /** Each is used as flags, as variables and as a file, with the line break as the separator. */
  private static final List<String> SETTINGS =
      List.of(
          "name=m1\ndiscovery-password=§",
          "log-level=info\ninitial-cluster-token=§",
          "data-dir=absent\ndiscovery-token=§",
          "discovery-user=ann:§",
          "listen-eureka=127.0.0.1:1\neureka-peers=http://ann:§@127.0.0.1:1/eureka/",
          "initial-cluster=default=http://ann:§@127.0.0.1:1",
          "listen-peer-urls=http://127.0.0.1:1/?token=§",
          "discovery-endpoints=ann:§@127.0.0.1:1",
          "cors=https://ann:§@127.0.0.1",
          "engine-option=cache-bytes=1GiB,db.pw=§",
          "auth-token=jwt,sign-method=HS256,priv-key=§",
          "peer-cert-file=absent\npeer-key-file=-----BEGIN PRIVATE KEY----- §");

  private static final List<String> DOCUMENTS =
      List.of(
          "db:\n  password: §\n  user: ann",
          "password: *§",
          "password: !§ x",
          "password: !!int §",
          "a: {password: §, password: §}",
          "{\"db\": {\"password\": \"§\"}}");

  /** The API, the method, the target, a header and the body. */
  private static final String REQUESTS =
      """
      etcd | POST | /v3/auth/authenticate | | {"name":"root","password":"x§"}
      etcd | POST | /v3/auth/authenticate | | {"name":"root:§","password":§}
      etcd | POST | /v3/auth/user/changepw | | {"name":"ann:§","password":"§"}
      etcd | POST | /v3/auth/user/delete | | {"name":"ann:§"}
      etcd | POST | /v3/kv/put | | {"key":"YQ==","value":"§"}
      etcd | POST | /v3/kv/range | Authorization: Bearer § | {"key":"YQ=="}
      etcd | POST | /v3/kv/range | Origin: http://ann:§@127.0.0.1 | {"key":"YQ=="}
      etcd | GET | /health?token=§ | Cookie: session=§ |
      etcd | GET | /catalogue/v1/services?token=§ | Authorization: Basic ann:§ |
      etcd | POST | /catalogue/v1/register | | {"service":"a","metadata":{"password":§}}
      etcd | POST | /catalogue/v1/register | | {"service":"a","endpoints":["http://ann:§@a"]}
      etcd | POST | /catalogue/v1/register | | {"service":"a","endpoints":["http://127.0.0.1:1"],\
      "checks":[{"url":"http://ann:§@127.0.0.1:1/?token=§","interval":"5s"}]}
      etcd | GET | /console/api/session?token=§ | Authorization: § |
      etcd | GET | /console/api/backup?ticket=§ | Authorization: § |
      etcd | POST | /console/api/documents/check | | {"format":"yaml","text":"password: §"}
      metrics | GET | /metrics | Authorization: Bearer § |
      consul | GET | /v1/kv/a | X-Consul-Token: ann:§ |
      consul | GET | /v1/kv/a?token=ann:§ | |
      consul | GET | /v1/kv/a | Authorization: Bearer ann:§ |
      consul | PUT | /v1/txn | | [{"KV":{"Verb":"set","Key":"a","Value":"§"}}]
      consul | PUT | /v1/agent/service/register | | {"Name":"a","Token":"§","Meta":{"pw":§}}
      consul | PUT | /v1/agent/service/register | | {"Name":"a","Check":{"Interval":"5s",\
      "HTTP":"http://ann:§@127.0.0.1:1/?token=§","Header":{"Authorization":["Bearer §"]}}}
      eureka | GET | /eureka/apps?token=§ | Authorization: Basic ann:§ |
      eureka | POST | /eureka/apps/A | | {"instance":{"app":"A","metadata":{"password":§}}}
      eureka | POST | /eureka/apps/A | Content-Type: application/xml \
      | <instance><app>A</app><metadata><password>x&§</password></metadata></instance>
      eureka | PUT | /eureka/apps/A/a/metadata?password=§ | |
      """;

  private final long seed = Seed.of("seed");
  private final Random random = new Random(seed);
  private final List<String> leaks = new ArrayList<>();

  @TempDir Path temp;

  @Test
  @Covers("X20")
  void malformedSettingsRevealNoSecret() throws IOException {
    Path file = temp.resolve("mooring.yml");
    for (String settings : SETTINGS) {
      for (String flags : variants(settings.replaceAll("(?m)^", "--"))) {
        config(Map.of(), List.of(flags.split("\n", -1)));
      }
      for (String line : variants(settings.replaceAll("(?m)^", "--").replace('\n', ' '))) {
        config(Map.of(), List.of(line));
      }
      String[] first = settings.split("=", 2);
      String variable = "MOORING_" + first[0].toUpperCase(Locale.ROOT).replace('-', '_');
      for (String value : variants(first[1])) {
        config(Map.of(variable, value), List.of());
      }
      String yaml = settings.replaceAll("(?m)^([\\w-]+)=", "$1: ");
      for (String text : variants(yaml, yaml.replace("\n", "\n  ").replace(": §", ":§"))) {
        config(Map.of(), List.of("--config-file=" + Files.writeString(file, text)));
      }
    }
    assertThat(leaks).as("seed %s", seed).isEmpty();
  }

  private void config(Map<String, String> environment, List<String> flags) {
    run("config show", environment, flags);
    run("config check", environment, flags);
  }

  private void run(String command, Map<String, String> environment, List<String> flags) {
    Terminal terminal = new Terminal().environment(environment);
    String error = "";
    try {
      terminal.run(command, flags);
    } catch (ConfigException | UsageException | StartupException e) {
      error = String.valueOf(e.getMessage());
    }
    inspect(environment + " " + flags, terminal.out() + terminal.err() + error);
  }

  @Test
  @Covers("X20")
  void malformedRequestsRevealNoSecret() throws IOException {
    Map<String, Integer> ports =
        Map.of(
            "etcd",
            Tools.freePort(),
            "consul",
            Tools.freePort(),
            "eureka",
            Tools.freePort(),
            "metrics",
            Tools.freePort());
    int port = Objects.requireNonNull(ports.get("etcd"));
    Path audit = temp.resolve("audit.log");
    try (ServerProcess server =
        ServerProcess.mooring(
            temp.resolve("data"),
            port,
            "--storage-engine=memory",
            "--log-level=debug",
            "--bcrypt-cost=4",
            "--audit-log=" + audit,
            "--audit-log-leased-keys",
            "--initial-cluster-token=" + SECRET,
            "--listen-metrics-urls=http://127.0.0.1:" + ports.get("metrics"),
            "--listen-consul=127.0.0.1:" + ports.get("consul"),
            "--listen-eureka=127.0.0.1:" + ports.get("eureka"))) {
      // Without authentication every body is parsed; with it, the credentials are.
      sendRequests(ports);
      for (String text : variants(DOCUMENTS.toArray(String[]::new))) {
        String body = JsonObject.of("format", "yaml", "text", text).encode();
        assertThat(http(port, "POST /console/api/documents/check", "", body)).contains("problem");
      }
      String peer = "{\"peerURLs\":[\"http://ann:" + SECRET + "@127.0.0.1:1\"]}";
      assertThat(http(port, "POST /v3/cluster/member/add", "", peer)).startsWith("HTTP/1.1 400");
      try (RawClient client = new RawClient(port)) {
        Users.enable(client, SECRET);
      }
      sendRequests(ports);
      sendGrpc(port);
      for (int each : ports.values()) {
        // A token from a file with CRLF line endings, whatever typos the seed produces.
        http(each, "GET /metrics", "Authorization: Bearer " + SECRET + "\r", "");
      }
      for (String login : variants("--user=ann:§", "--user=ann\n--password=x§")) {
        run("get a --endpoints=127.0.0.1:" + port, Map.of(), List.of(login.split("\n", -1)));
      }

      server.sigterm();
      assertThat(server.awaitEnd()).isZero();
      assertThat(server.output()).contains("client connection failed");
      inspect("server log", server.output());
    }
    assertThat(audit).content().contains("user-passwd", "member-add", "login");
    inspect("audit log", Files.readString(audit));
    assertThat(leaks).as("seed %s", seed).isEmpty();
  }

  private void sendRequests(Map<String, Integer> ports) throws IOException {
    for (String request : REQUESTS.lines().toList()) {
      String[] parts = request.split(" ?\\| ?", -1);
      int port = Objects.requireNonNull(ports.get(parts[0]));
      for (int i = 0; i < VARIANTS; i++) {
        String target = plant(parts[2], i > 0 && i % 2 == 0);
        http(port, parts[1] + " " + target, plant(parts[3], i % 2 == 1), plant(parts[4], i > 0));
      }
    }
  }

  private String http(int port, String line, String header, String body) throws IOException {
    String request =
        line
            + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
            + body.getBytes(UTF_8).length
            + (header.startsWith("Content-Type") ? "" : "\r\nContent-Type: application/json")
            + (header.isEmpty() ? "" : "\r\n" + header)
            + "\r\n\r\n"
            + body;
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      // A successful response may contain stored data, but the console only checks documents.
      if (!response.startsWith("HTTP/1.1 200") || line.contains("/console/")) {
        inspect(line + " " + header + " " + body, response);
      }
      return response;
    } catch (SocketException reset) {
      return ""; // the member may close a connection without reading all of a malformed request
    }
  }

  private void sendGrpc(int port) throws IOException {
    ByteString login =
        AuthenticateRequest.newBuilder().setName("ann").setPassword(SECRET).build().toByteString();
    for (String header : variants("§", "Bearer §")) {
      // A missing separator makes the value part of the header's name.
      String name = List.of("token", "authorization", "token " + header).get(random.nextInt(3));
      byte[] message = login.toByteArray();
      message[random.nextInt(message.length - SECRET.length())] = (byte) random.nextInt(256);
      try (RawHttp2 client = new RawHttp2(port)) {
        int stream = client.nextStream();
        String path = "/etcdserverpb.Auth/Authenticate";
        byte[] headers = Http2Bytes.headers(path, name, header);
        client.frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, stream, headers);
        client.frame(Http2Bytes.DATA, Http2Bytes.END_STREAM, stream, Http2Bytes.message(message));
        client.send();
        RawHttp2.Frame frame;
        do {
          frame = client.read();
          inspect("gRPC " + header, new String(frame.payload(), ISO_8859_1));
        } while (!endsResponse(frame));
      }
    }
  }

  private static boolean endsResponse(RawHttp2.Frame frame) {
    return frame.type() == Http2Bytes.GOAWAY
        || frame.type() == Http2Bytes.RST_STREAM
        || (frame.type() == Http2Bytes.HEADERS && (frame.flags() & Http2Bytes.END_STREAM) != 0);
  }

  /** Returns each template as it is, and with typos. */
  private List<String> variants(String... templates) {
    List<String> texts = new ArrayList<>();
    for (String template : templates) {
      for (int i = 0; i < VARIANTS; i++) {
        texts.add(plant(template, i > 0));
      }
    }
    return texts;
  }

  /** A typo inserts a character next to the secret or to punctuation, or replaces punctuation. */
  private String plant(String template, boolean withTypo) {
    int secret = template.indexOf('§');
    StringBuilder text = new StringBuilder(template);
    if (withTypo && secret >= 0) {
      int[] places =
          IntStream.range(0, template.length())
              .filter(i -> !Character.isLetterOrDigit(template.charAt(i)))
              .filter(i -> i >= secret || i < secret - 2)
              .toArray();
      int at = places[random.nextInt(places.length)];
      char typo = TYPOS.charAt(random.nextInt(TYPOS.length()));
      if (template.charAt(at) == '§' || random.nextBoolean()) {
        text.insert(at + 1, typo);
      } else {
        text.setCharAt(at, typo);
      }
    }
    return text.toString().replace("§", SECRET);
  }

  private void inspect(String input, String output) {
    String needle = SECRET.toLowerCase(Locale.ROOT);
    output
        .lines()
        .filter(line -> line.toLowerCase(Locale.ROOT).contains(needle))
        .forEach(line -> leaks.add(input + " revealed: " + line));
  }
}
