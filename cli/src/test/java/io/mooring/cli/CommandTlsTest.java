package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.MooringClient;
import io.mooring.client.Tls;
import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands against a member with TLS, with right and wrong options. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("gate")
class CommandTlsTest {

  private Path files;
  private TestNode secure;
  private TestNode plain;

  @BeforeAll
  void start(@TempDir Path temp) {
    files = temp;
    Instant now = Instant.now();
    Duration day = Duration.ofDays(1);
    CertificateAuthority ca = CertificateAuthority.create("ca", now, day);
    TestAuthority other = new TestAuthority(files, "other");
    other.write("other.crt");
    other.write("stranger", other.issue("stranger", Use.CLIENT));
    other.write("server", ca.issue("server", List.of("127.0.0.1"), Use.SERVER, now, day));
    other.write("ann", ca.issue("ann", List.of(), Use.CLIENT, now, day));
    other.write("old", ca.issue("old", List.of(), Use.CLIENT, now.minus(day).minus(day), day));
    TestAuthority.write(files.resolve("ca.crt"), CertifiedKey.toPem(ca.key().certificate()));
    plain = TestNode.start(files.resolve("plain"), "memory");
    secure =
        TestNode.start(
            files.resolve("secure"),
            "memory",
            "--listen-client-urls=https://127.0.0.1:0",
            "--cert-file=" + files.resolve("server.crt"),
            "--key-file=" + files.resolve("server.key"),
            "--trusted-ca-file=" + files.resolve("ca.crt"));
  }

  @AfterAll
  void stop() {
    secure.close();
    plain.close();
  }

  /** Turns {@code cacert=ca.crt} into a flag with the path of that file. */
  private List<String> words(String options, String... more) {
    List<String> words = new ArrayList<>(List.of(more));
    for (String option : options.split(" ", -1)) {
      if (!option.isEmpty()) {
        words.add("--" + option.replace("=", "=" + files + "/"));
      }
    }
    return words;
  }

  private int health(String url, String options) {
    return new Terminal().run("health", words(options, url));
  }

  private int save(String url, String options) {
    String file = files.resolve("backup.db").toString();
    return new Terminal().run("snapshot save", words(options, file, "--endpoints=" + url));
  }

  @Test
  void theRightOptionsWork() {
    String url = "https://127.0.0.1:" + secure.clientPort();
    assertThat(health(url, "cacert=ca.crt cert=ann.crt key=ann.key")).isZero();
    assertThat(health(url, "insecure-skip-tls-verify cert=ann.crt key=ann.key")).isZero();
    assertThat(save(url, "cacert=ca.crt cert=ann.crt key=ann.key")).isZero();
    Map<String, String> environment =
        Map.of(
            "ETCDCTL_CACERT", files + "/ca.crt",
            "ETCDCTL_CERT", files + "/ann.crt",
            "ETCDCTL_KEY", files + "/ann.key");
    assertThat(new Terminal().environment(environment).run("health", url + "/readyz")).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          http://127.0.0.1  | ''                                 | this port requires TLS
          https://127.0.0.1 | ''                                 | specify its CA with --cacert
          https://127.0.0.1 | cacert=other.crt                   | specify its CA with --cacert
          https://localhost | cacert=ca.crt                      | for 127.0.0.1, not for localhost
          https://127.0.0.1 | cacert=ca.crt                      | requires a client certificate
          https://127.0.0.1 | cacert=ca.crt cert=stranger.crt key=stranger.key | rejected the client
          https://127.0.0.1 | cacert=ca.crt cert=old.crt key=old.key | --cert expired at
          https://127.0.0.1 | cacert=ca.crt cert=ann.crt key=old.key | does not match the
          https://127.0.0.1 | cacert=ca.crt cert=ann.crt         | must be given together with key
          https://127.0.0.1 | cacert=missing                     | no such file
          """)
  void aFailureNamesItsCause(String host, String options, String cause) {
    String url = host + ":" + secure.clientPort();
    assertThatThrownBy(() -> health(url, options)).hasMessageContaining(cause);
    assertThatThrownBy(() -> save(url, options)).hasMessageContaining(cause);
  }

  @Test
  void statusNamesTheCauseOfEachEndpoint() {
    String untrusted = "https://127.0.0.1:" + secure.clientPort();
    String withoutTls = "https://127.0.0.1:" + plain.clientPort();
    Terminal terminal = new Terminal();
    assertThat(terminal.run("status", "--endpoints=" + untrusted + "," + withoutTls)).isOne();
    assertThat(terminal.err().lines())
        .satisfiesExactlyInAnyOrder(
            line -> assertThat(line).contains(untrusted, "specify its CA with --cacert"),
            line -> assertThat(line).contains(withoutTls, "does not use TLS"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theDirectoriesOfMooringCertReplaceAllOtherFlags(boolean clientAuth, @TempDir Path temp) {
    Path certs = temp.resolve("certs");
    Terminal terminal = new Terminal();
    terminal.output("cert member a=*.mooring-members --dir", certs.toString());
    terminal.output("cert client ann --dir", certs.toString());
    List<String> flags =
        new ArrayList<>(
            List.of("--listen-client-urls=https://127.0.0.1:0", "--certs-dir=" + certs + "/a"));
    if (!clientAuth) {
      flags.add("--client-cert-auth=false");
    }
    try (TestNode node =
        TestNode.start(temp.resolve("data"), "memory", flags.toArray(String[]::new))) {
      String put = "put k v --endpoints 127.0.0.1:" + node.clientPort();
      terminal.environment(Map.of("ETCDCTL_CERTS_DIR", certs + "/clients/ann")).output(put);

      // As a browser does, this has the CA and no certificate.
      String page = "health https://127.0.0.1:" + node.clientPort() + "/console/ --certs-dir";
      if (clientAuth) {
        assertThatThrownBy(() -> terminal.run(page, certs + "/a"))
            .hasMessageContaining("requires a client certificate");
      } else {
        assertThat(terminal.output(page, certs + "/a")).containsIgnoringCase("<html");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"health https://localhost:", "member list --endpoints=localhost:"})
  void aCaThatVerifiesNothingIsNamed(String command) {
    Terminal terminal = new Terminal();
    terminal.output(
        command + secure.clientPort(),
        words("cacert=other.crt insecure-skip-tls-verify cert=ann.crt key=ann.key"));
    assertThat(terminal.ignoredOptions()).containsExactly("the CA in --cacert");
  }

  @Test
  void aDirectoryIsNamedOnlyIfAllItsFilesAreReplaced(@TempDir Path certs) throws IOException {
    Files.copy(files.resolve("ca.crt"), certs.resolve("client-ca.crt"));
    String command = "health https://127.0.0.1:" + secure.clientPort();
    Terminal terminal = new Terminal();
    terminal.output(command, words("cert=ann.crt key=ann.key", "--certs-dir=" + certs));
    assertThat(terminal.err()).isEmpty();
    terminal.output(
        command, words("cacert=ca.crt cert=ann.crt key=ann.key", "--certs-dir=" + certs));
    assertThat(terminal.ignoredOptions()).containsExactly("--certs-dir");
  }

  @Test
  void aPortWithoutTlsIsNamedAsSuch() {
    String url = "https://127.0.0.1:" + plain.clientPort();
    assertThatThrownBy(() -> health(url, "cacert=ca.crt")).hasMessageContaining("does not use TLS");
    assertThatThrownBy(() -> save(url, "cacert=ca.crt")).hasMessageContaining("does not use TLS");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void keysAndCertificatesMayHaveAByteOrderMark(Charset encoding, @TempDir Path marked)
      throws IOException {
    for (String name : List.of("ca.crt", "ann.crt", "ann.key", "server.crt", "server.key")) {
      String text = "\ufeff" + Files.readString(files.resolve(name)).replace("\n", "\r\n");
      Files.writeString(marked.resolve(name), text, encoding);
    }
    try (TestNode node =
        TestNode.start(
            marked.resolve("data"),
            "memory",
            "--listen-client-urls=https://127.0.0.1:0",
            "--cert-file=" + marked.resolve("server.crt"),
            "--key-file=" + marked.resolve("server.key"),
            "--trusted-ca-file=" + marked.resolve("ca.crt"),
            "--auth-token=jwt,sign-method=ES256,priv-key=" + marked.resolve("server.key"))) {
      String url = "https://127.0.0.1:" + node.clientPort();
      Path ca = marked.resolve("ca.crt");
      Path cert = marked.resolve("ann.crt");
      Path key = marked.resolve("ann.key");
      new Terminal()
          .output(
              "put a 1", "--endpoints=" + url, "--cacert=" + ca, "--cert=" + cert, "--key=" + key);
      Tls tls = Tls.trusting(ca).withCertificate(cert, key);
      try (MooringClient client = MooringClient.builder().endpoints(url).tls(tls).build()) {
        assertThat(client.blocking().get("a")).isPresent();
      }
    }
  }
}
