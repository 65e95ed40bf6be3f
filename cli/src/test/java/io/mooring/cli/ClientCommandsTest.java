package io.mooring.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.base.StartupException;
import io.mooring.cli.command.UsageException;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** get, put, del, watch, status and services, against one member. Each test has its own keys. */
class ClientCommandsTest {

  private static TestNode node;
  private static String endpoint;

  private final Terminal terminal = terminal();

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory");
    endpoint = "127.0.0.1:" + node.clientPort();
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static Terminal terminal() {
    return new Terminal().environment(Map.of("ETCDCTL_ENDPOINTS", endpoint));
  }

  private JsonObject json(String line) {
    return new JsonObject(terminal.output(line + " -w json"));
  }

  @Test
  void aKeyIsWrittenReadAndDeleted() {
    long first = json("put one a").getLong("revision");
    assertThat(terminal.output("put --prev-kv -- one -b")).isEqualTo("OK\none\na\n");
    assertThat(terminal.output("get one")).isEqualTo("one\n-b\n");
    assertThat(json("get one --rev " + first).getMap())
        .containsAllEntriesOf(Map.of("key", "one", "value", "a", "version", 1));
    assertThat(terminal.output("del one --prev-kv")).isEqualTo("1\none\n-b\n");
    assertThat(json("del one").getLong("deleted")).isZero();
    assertThat(terminal.run("get one")).isEqualTo(3);
    assertThat(terminal.err()).isEqualTo("mooring: no such key: one\n");
    assertThatThrownBy(() -> terminal.run("get one --rev 999999"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("future revision");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          get noted --prefix --count-only --limit 1 | --limit
          get noted --sort-by value --order descend | --sort-by, --order
          get noted --raw --print-value-only        | --print-value-only
          get noted -w table                        | --write-out table
          get noted --rev 1 -rev=0                  | an earlier --rev
          get noted --password secret               | --password
          get noted --cert a.crt --key a.key        | --cert, --key
          get noted --insecure-skip-tls-verify      | --insecure-skip-tls-verify
          auth who-can noted --key a.key            | --key
          user add a --no-password --interactive    | --interactive
          services -n test --catalogue-prefixes go-zero=a.rpc | a.rpc/ in --catalogue-prefixes
          services --catalogue-prefixes go-zero=a.rpc -w table | ''
          get noted --prefix --limit 1 --order descend | ''
          get noted --rev 0 --rev 0 --insecure-skip-tls-verify=false | ''
          member list -w table                      | ''
          member hash -w table                      | ''
          status -w table                           | ''
          """)
  void anOptionWithoutEffectIsNamedAndTheCommandGoesOn(String line, String options) {
    terminal.output("put noted v");
    terminal.output("put -n test /noted v");
    terminal.output(line);
    assertThat(String.join(", ", terminal.ignoredOptions())).isEqualTo(options);
    assertThat(terminal.err()).doesNotContain("secret");
  }

  @Test
  void aVariableWithoutEffectIsNotNamed() {
    terminal.environment(
        Map.of("ETCDCTL_ENDPOINTS", endpoint, "ETCDCTL_KEY", "a.key", "ETCDCTL_PASSWORD", "p"));
    terminal.output("put ambient v");
    assertThat(terminal.err()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"register db tcp://127.0.0.1:1", "deregister db a", "drain db a"})
  @Timeout(15) // below the default for these calls
  void theTimeoutAlsoLimitsCallsOfTheCatalogue(String line) throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "--endpoints=127.0.0.1:" + silent.getLocalPort();
      assertThatThrownBy(() -> terminal.run(line, address, "--command-timeout=50ms"))
          .hasMessageContaining("timed out");
    }
  }

  @Test
  void rangesAreThoseOfEtcdctl() {
    for (String key : new String[] {"r/b", "r/c", "r/a", "r0"}) {
      terminal.output("put", key, "v");
    }
    assertThat(terminal.output("get r/ --prefix --keys-only")).isEqualTo("r/a\nr/b\nr/c\n");
    assertThat(terminal.output("get r/a r/c --print-value-only")).isEqualTo("v\nv\n");
    assertThat(terminal.output("get r/c --from-key --limit 2")).isEqualTo("r/c\nv\nr0\nv\n");
    assertThat(terminal.output("get r/ --prefix --keys-only --sort-by=CREATE --order=descend"))
        .isEqualTo("r/a\nr/c\nr/b\n");
    assertThat(terminal.output("get r/ --prefix --count-only --consistency s")).isEqualTo("3\n");
    assertThat(terminal.output("get --prefix --keys-only", "")).contains("r0\n");
    assertThat(terminal.output("del r/ --prefix")).isEqualTo("3\n");
    assertThat(terminal.output("get r/ --prefix")).isEmpty();
  }

  @Test
  void aNameWithKeysBelowItSuggestsThePrefix() {
    Stream.of("/below/a/1", "/below/a/2", "/below/a2")
        .forEach(key -> terminal.output("put", key, "v"));
    assertThat(terminal.run("get /below/")).isEqualTo(3);
    assertThat(terminal.err()).contains("3 keys exist under", "--prefix /below/\n");
    assertThat(terminal.output("del /below/a")).isEqualTo("0\n");
    assertThat(terminal.err()).contains("2 keys exist under", "--prefix /below/a/\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /config/slip/a.yml        | a: [1        | does not parse: line 1
          /config/slip/a.yml        | - a          | must be a mapping
          /config/slip/a.yml        | a: 1~        | ''
          /config/slip/a.properties | a=\\uzz      | four hexadecimal digits
          slip.yaml                 | a: [1        | does not parse: line 1
          slip.yaml                 | - !Ref a     | ''
          slip                      | a: [1        | ''
          slip                      | 5s~          | its trailing newline
          slip                      | a~b~         | ''
          slip=hello                | ''           | mooring put slip VALUE
          slip=hello                | v            | ''
          """)
  void aLikelySlipIsNamedAndStillStored(String key, String input, String warning) {
    String value = input.replace('~', '\n');
    assertThat(terminal.input(value.getBytes(UTF_8)).output("put", key)).isEqualTo("OK\n");
    assertThat(terminal.err()).contains(warning).hasLineCount(warning.isEmpty() ? 0 : 1);
    assertThat(terminal.output("get --raw", key)).isEqualTo(value);
  }

  @Test
  void aStrictPutStoresOnlyADocumentThatParses() {
    String key = "/config/strict/application.yml";
    String good = "\ufeffa: 1\r\n";
    terminal.input(good.getBytes(UTF_8)).output("put --strict", key);
    for (byte[] bad : List.of("a: [1".getBytes(UTF_8), "a: 1".getBytes(UTF_16))) {
      assertThatThrownBy(() -> terminal.input(bad).run("put --strict --ttl 1h", key))
          .isInstanceOfSatisfying(UsageException.class, e -> assertThat(e.exitCode()).isOne())
          .hasMessageContaining("the document was not stored because it does not parse");
    }
    assertThat(terminal.output("get --raw", key)).isEqualTo(good);
    assertThat(terminal.err()).isEmpty();

    terminal.output("put --strict strict.txt [");
    assertThat(terminal.ignoredOptions()).containsExactly("--strict");
  }

  @Test
  void aNamespaceConfinesKeysAndRanges() {
    terminal.output("put /config/a 1 -n one");
    terminal.output("put /z 2 --namespace one");
    terminal.output("put /config/a 3 -n one2");
    assertThat(terminal.output("get /config/a -n one")).isEqualTo("/namespaces/one/config/a\n1\n");
    assertThat(terminal.output("history /z -n one")).endsWith("  + 2\n");
    String values = "get -n one --print-value-only";
    assertThat(terminal.output(values, "/config/", "--prefix")).isEqualTo("1\n");
    assertThat(terminal.output(values, "/", "--prefix")).isEqualTo("1\n2\n");
    assertThat(terminal.output(values, "/d", "--from-key")).isEqualTo("2\n");
    assertThat(terminal.output(values, "/d", "z")).isEqualTo("2\n");
    assertThat(terminal.output("del -n one --from-key", "")).isEqualTo("2\n");
    assertThat(terminal.output("del -n one2 /config/a")).isEqualTo("1\n");
  }

  @Test
  void aBinaryValueComesBackExactlyAndNeverReachesAScreen() {
    byte[] value = {0x1b, '[', '2', 'J', 0, (byte) 0xff, '\n'};
    terminal.input(value).output("put binary");
    String escaped = "\"\\x1b[2J\\x00\\xff\\n\"\n";
    assertThat(terminal.output("get binary")).isEqualTo("binary\n" + escaped);
    assertThat(json("get binary").getString("value_base64")).isEqualTo("G1sySgD/Cg==");
    terminal.output("get binary --raw");
    assertThat(terminal.outBytes()).isEqualTo(value);
    assertThat(terminal.interactive().output("get binary --raw")).isEqualTo(escaped);
  }

  @Test
  void aKeyGetsANewLeaseOrAGivenOneOrKeepsItsOwn() {
    String lease = json("put leased a --ttl 10m").getString("lease");
    terminal.output("put leased b --ignore-lease");
    terminal.output("put leased2 b --lease " + lease);
    assertThat(json("get leased").getString("lease")).isEqualTo(lease);
    assertThat(json("get leased2").getString("lease")).isEqualTo(lease);
    try (MooringClient client = MooringClient.connect(endpoint)) {
      assertThat(client.leases().renew(Long.parseUnsignedLong(lease, 16)).join().ttl())
          .isEqualTo(Duration.ofMinutes(10));
    }
    assertThatThrownBy(() -> terminal.run("put leased c --lease 1"))
        .hasMessageContaining("lease not found");
  }

  @Test
  void aWatchPrintsOldAndNewChanges() {
    long first = json("put w/a 1").getLong("revision");
    Terminal watching = terminal();
    CompletableFuture<Integer> watch =
        CompletableFuture.supplyAsync(
            () -> watching.run("watch w/ --prefix --max-events 3 --rev " + first),
            task -> new Thread(task).start());
    await().atMost(Duration.ofMinutes(1)).until(() -> watching.out().equals("PUT\nw/a\n1\n"));
    terminal.input("\u001b".getBytes(UTF_8)).output("put w/a");
    terminal.output("del w/a");
    assertThat(watch).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(0);
    assertThat(watching.out()).isEqualTo("PUT\nw/a\n1\nPUT\nw/a\n\"\\x1b\"\nDELETE\nw/a\n\n");
    JsonObject delete = json("watch w/a --prev-kv --max-events 1 --rev " + (first + 2));
    assertThat(delete.getString("type")).isEqualTo("DELETE");
    assertThat(delete.getJsonObject("previous").getString("value")).isEqualTo("\u001b");

    try (MooringClient client = MooringClient.connect(endpoint)) {
      client.compact(first + 2).join();
    }
    assertThatThrownBy(() -> terminal.run("watch w/a --rev " + first))
        .hasMessageContaining("compacted");
  }

  @Test
  void statusShowsEachMemberAndEachEndpointThatDoesNotAnswer() {
    assertThat(terminal.output("status").lines().skip(1))
        .filteredOn(line -> !line.startsWith("Stores verified:")) // once the scrubber has run
        .satisfiesExactly(
            row ->
                assertThat(row)
                    .matches(
                        "default +http://" + endpoint + " +\\p{XDigit}+ +leader .* MiB +memory"),
            gap -> assertThat(gap).isEmpty(),
            quota -> assertThat(quota).startsWith("Quota: "),
            history -> assertThat(history).matches("History: from revision \\d+, at least .+"),
            last -> assertThat(last).endsWith("Any failure will cause a loss of quorum."));
    JsonObject status = json("status");
    assertThat(status.getString("role")).isEqualTo("leader");
    assertThat(status.getString("release")).isNotEmpty().isNotEqualTo(status.getString("version"));
    assertThat(terminal.output("status")).contains(" " + status.getString("release") + " ");
    String dead = "127.0.0.1:" + Tools.freePort();
    assertThat(terminal.run("status --endpoints " + dead + "," + endpoint)).isEqualTo(1);
    assertThat(terminal.out()).contains("unreachable");
    assertThat(terminal.err()).contains(dead + ": connection refused");
  }

  @Test
  void aLeaseIsGrantedRenewedAndRevokedWithItsKeys() {
    String id = json("lease grant 1h").getString("id");
    terminal.output("put leased\u001b v --lease", id);
    assertThat(terminal.output("lease list").lines()).contains(id);
    assertThat(terminal.output("lease keep-alive --once", id)).contains("TTL(3600s)");
    assertThat(terminal.output("lease timetolive --keys", id))
        .contains("remaining(3")
        .endsWith("\n\"leased\\x1b\"\n");

    terminal.output("lease revoke", id);
    assertThat(terminal.run("get leased\u001b")).isEqualTo(3);
    for (String command : List.of("revoke", "timetolive", "keep-alive")) {
      assertThat(terminal.run("lease " + command, id)).as(command).isEqualTo(3);
    }
  }

  @Test
  void servicesListsWhatTheClientHasRegistered() {
    assertThat(terminal.run("services cart")).isEqualTo(3);
    try (MooringClient client = MooringClient.connect(endpoint)) {
      client
          .registry()
          .register(ServiceInstance.builder("cart", "http://a:80").version("1\u001b").build())
          .join();
      client
          .registry()
          .register(
              ServiceInstance.builder("pay", "http://b:80")
                  .status(ServiceInstance.Status.STARTING)
                  .zone("east")
                  .build())
          .join();
      assertThat(terminal.output("services").replaceAll(" +", " ").lines())
          .containsExactly(
              "SERVICE ID STATUS ENDPOINTS VERSION ZONE WEIGHT",
              "cart a:80 UP http://a:80 \"1\\x1b\" - 100",
              "pay b:80 STARTING http://b:80 - east 100");
      assertThat(json("services pay").getJsonObject("metadata").getString("zone"))
          .isEqualTo("east");
    }
  }

  @Test
  void aClusterThatCannotBeReachedIsNamedAtOnce() {
    String dead = "127.0.0.1:" + Tools.freePort();
    for (String command : new String[] {"get a", "put a b", "del a", "watch a", "services"}) {
      assertThatThrownBy(() -> terminal.run(command + " --endpoints " + dead))
          .isInstanceOf(StartupException.class)
          .hasMessage("http://" + dead + ": connection refused");
    }
  }

  @Test
  void withoutEndpointsACommandUsesTheSurvivorsOfALocalCluster() {
    String dead = "127.0.0.1:" + Tools.freePort();
    Terminal local = new Terminal().beside(dead + "," + endpoint);
    assertThat(local.output("put survivor 1")).isEqualTo("OK\n");
    assertThat(local.output("del survivor")).isEqualTo("1\n");
    assertThatThrownBy(() -> local.run("get survivor --endpoints " + dead))
        .hasMessage("http://" + dead + ": connection refused");
  }

  @Test
  void aWriteOfUnknownOutcomeHasItsOwnExitCodeAndIsNotRepeated() throws Exception {
    AtomicInteger puts = new AtomicInteger();
    try (WireFixture member =
        new WireFixture((routes, loop) ->
            routes.unary(
                "/etcdserverpb.KV/Put",
                PutRequest.parser(),
                (context, request) -> {
                  puts.incrementAndGet();
                  return Future.<ReplyBuffer>failedFuture(new EtcdException(EtcdError.TIMEOUT));
                }))) {
      assertThat(terminal.run("put a b --endpoints 127.0.0.1:" + member.port())).isEqualTo(4);
      assertThat(terminal.err()).contains("may or may not have been applied");
      assertThat(puts).hasValue(1);
    }
  }
}
