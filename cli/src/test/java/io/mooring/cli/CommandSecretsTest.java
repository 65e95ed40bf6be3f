package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.process.ProgramInfo;
import io.mooring.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No command repeats a secret, wherever a user has typed it by mistake. */
@Tag("gate")
class CommandSecretsTest {
  private static final String SECRET = "Sesame";
  private final Terminal terminal = new Terminal();
  @TempDir Path temp;

  /** A tilde stands for a space within a word. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          config check --discovery-password open Sesame | unexpected argument
          config check discovery-password=Sesame | unexpected argument
          config check --discovery-password~Sesame | unknown flag
          config check --log-level --discovery-password=Sesame | log-level
          config check --listen-client-urls ann:Sesame@a:1 | listen-client-urls
          config check --initial-cluster a=http://ann:Sesame~x@a:b | initial-cluster
          config check --engine-option password=Sesame | engine-option
          config check --auth-token jwt,sign-method=HS256,priv-key=Sesame,ttl=x | ttl must
          status --user ann Sesame | unexpected argument
          status ann:Sesame | unexpected argument
          status --user~ann:Sesame | unknown flag
          user add ann Sesame | unexpected argument
          user passwd ann Sesame | unexpected argument
          user add ann -Sesame | unknown flag
          --user ann Sesame status | unknown command
          --user ann --password open Sesame status | unknown command
          --endpoints a:1 --pasword=Sesame status | expected a command
          status --user ann;Sesame | --user has no password
          status --user ann -Sesame | unknown flag
          put password open Sesame | unexpected argument
          put password -Sesame | unknown flag
          put --strict /config/a/b.yml password:~*Sesame | does not parse
          register db tcp://a:1 --meta Sesame | invalid value for --meta KEY=VALUE
          get a --endpoints http://ann:Sesame/x@a:b | endpoints
          get a --endpoints http://ann:Sesame,x@a:b | endpoints
          health ftp://ann:Sesame@a | health
          bench get --endpoints http://ann:Sesame@a | not an address
          bench get --endpoints http://ann:Sesame,x@a | not an address
          bench get --engines lmdb:password=Sesame | password
          """)
  void anErrorNamesItsCauseWithoutTheSecret(String line, String cause) {
    List<String> words =
        List.of(line.split(" ", -1)).stream().map(word -> word.replace('~', ' ')).toList();
    assertThatThrownBy(() -> terminal.run(words.get(0), words.subList(1, words.size())))
        .hasMessageContaining(cause)
        .hasMessageNotContaining(SECRET);
    assertThat(terminal.out() + terminal.err()).doesNotContain(SECRET);
  }

  @ParameterizedTest
  @ValueSource(strings = {"*Sesame", "!Sesame!x", "!!Sesame", "\"\\USesame12\""})
  void aMalformedFileIsNotQuoted(String value) throws Exception {
    Path file = Files.writeString(temp.resolve("a.yml"), "discovery-password: " + value + "\n");
    assertThatThrownBy(() -> terminal.run("config check --config-file", file.toString()))
        .hasMessageContaining("line 1")
        .hasMessageNotContaining(SECRET);
  }

  @Test
  void configShowKeepsValuesThatOnlyResembleCredentials() {
    String networks = "10.0.0.0/8,2001:db8::/32";
    assertThat(terminal.output("config show --health-check-networks", networks)).contains(networks);
  }

  @Test
  void aKeyWithoutASpaceAfterItsColonIsNamedAlone() throws Exception {
    Path file = Files.writeString(temp.resolve("a.yml"), "{discovery-password:Sesame}");
    assertThatThrownBy(() -> terminal.run("config show --config-file", file.toString()))
        .hasMessageContaining("discovery-password:...")
        .hasMessageNotContaining(SECRET);
    terminal.run("config show --allow-unknown-settings --config-file", file.toString());
    assertThat(terminal.out() + terminal.err())
        .contains("discovery-password:...")
        .doesNotContain(SECRET);
  }

  @Test
  void theReportsOfTheBenchmarkHaveTheCommitAndNoPassword() throws Exception {
    try (TestNode member = TestNode.start(temp.resolve("data"), "memory")) {
      String endpoints = "--endpoints=127.0.0.1:" + member.clientPort();
      terminal.output("user add root:Sesame", endpoints);
      terminal.output("auth enable", endpoints);
      terminal.output(
          "bench get --keys 50 --clients 1 --rate 20 --rounds 1 --seconds 1 --warm-up 1",
          endpoints,
          "--user",
          "root:Sesame",
          "--output=" + temp.resolve("a.html"),
          "--markdown=" + temp.resolve("a.md"));
    }
    for (String name : List.of("a.html", "a.json", "a.md")) {
      assertThat(Files.readString(temp.resolve(name)))
          .as(name)
          .contains("--user=root:...", ProgramInfo.commit())
          .doesNotContain(SECRET);
    }
    assertThat(terminal.out() + terminal.err()).doesNotContain(SECRET);
  }

  @ParameterizedTest
  @ValueSource(strings = {"certs/node@prod.pem", "my certs/node#1.pem"})
  void aMissingFileIsNamedInFull(String file) {
    terminal.run(
        "config check --key-file=k.pem --listen-client-urls=https://127.0.0.1:1"
            + " --advertise-client-urls=https://127.0.0.1:1",
        "--cert-file=" + file);
    assertThat(terminal.err()).contains(file);
    assertThat(terminal.output("config show", "--wal-dir=" + file)).contains(file);
    for (String command : List.of("get a", "health")) {
      assertThatThrownBy(() -> terminal.run(command, "--endpoints=127.0.0.1:1", "--cacert=" + file))
          .hasMessageContaining(file);
    }
  }
}
