package io.mooring.cli.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.cli.command.UsageException;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TxnCommandTest {

  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory");
    terminal("").output("put color blue");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static Terminal terminal(String input) {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + node.clientPort()))
        .input(input.getBytes(UTF_8));
  }

  @Test
  void theOutputIsThatOfEtcdctl() {
    String input = "create(\"a\") = \"0\"\n\nput a 'x y'\nget a\n\ndel a --prev-kv\n\n";
    assertThat(terminal(input).output("txn")).isEqualTo("SUCCESS\n\nOK\n\na\nx y\n");
    assertThat(terminal("\nget a --keys-only\n\n\n").output("txn")).isEqualTo("SUCCESS\n\na\n\n");
    assertThat(terminal(input.replace("\n", "\r\n")).output("txn -i"))
        .isEqualTo(
            """
            compares:
            success requests (get, put, del):
            failure requests (get, put, del):
            FAILURE

            1
            a
            x y
            """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          value("color") = "blue"     | SUCCESS
          val("color") != "blue"      | FAILURE
          val("color") < "c"          | SUCCESS
          val(`color`) > `c`          | FAILURE
          val("\\x63olor")="bl\\165e" | SUCCESS
          ver("color") = "1"          | SUCCESS
          version("color") != "1"     | FAILURE
          c("color") > "1"            | SUCCESS
          mod("color") < "2"          | FAILURE
          lease("color") = "0"        | SUCCESS
          lease("color") < "a"        | SUCCESS
          """)
  void aComparisonSelectsTheBranch(String comparison, String result) {
    assertThat(terminal(comparison + "\n\n\n\n").output("txn")).isEqualTo(result + "\n");
  }

  @Test
  void anyBytesAreStoredAndPrintedAsText() {
    String input = "\nput \"b\\xff\" \"\\033[2J\\n\\u00e9é\\\"\"\nget b c\n\n\n";
    assertThat(terminal(input).output("txn")).endsWith("\n\"b\\xff\"\n\"\\x1b[2J\\néé\\\"\"\n");
    JsonObject result = new JsonObject(terminal(input).output("txn -i -w json"));
    assertThat(result.getBoolean("succeeded")).isTrue();
    JsonArray responses = result.getJsonArray("responses");
    assertThat(responses.getJsonObject(0).getLong("revision"))
        .isEqualTo(result.getLong("revision"));
    assertThat(responses.getJsonObject(1).getJsonArray("kvs").getJsonObject(0).getMap())
        .containsAllEntriesOf(Map.of("key_base64", "Yv8=", "value", "\033[2J\néé\""));
  }

  @Test
  void theCallerNeedNotCloseStandardInput() {
    assertThat(terminal("\nput open 1\n\n\n").keepingInputOpen().output("txn"))
        .isEqualTo("SUCCESS\n\nOK\n");
  }

  @Test
  void controlCharactersAreOrdinaryArguments() {
    terminal("\nput 0 \"\\x00\"\nput 1 x\037\n\n\n \n").output("txn");
    assertThat(terminal("\nget \"\\x00\" 2\n\n\n").output("txn"))
        .isEqualTo("SUCCESS\n\n0\n\"\\x00\"\n1\n\"x\\x1f\"\n");
    assertThat(terminal("\ndel \"\\x00\" 2\n\n\n").output("txn")).isEqualTo("SUCCESS\n\n2\n");
    terminal("\nput y 1\nput z 1\n\n\n").output("txn");
    assertThat(terminal("\ndel y \"\\x00\"\n\n\n").output("txn")).isEqualTo("SUCCESS\n\n2\n");
  }

  /** A tilde stands for a newline. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ~put bad secret~~               | line 4: unexpected end of input
          put bad secret~~~~              | line 1: expected a comparison
          size("a") = "1"~~~~             | of value, version, create, mod or lease
          mod("a") >= "1"~~~~             | both strings in double quotes
          mod("a") is "1"~~~~             | with =, !=, < or >
          mod("a") = "secret"~~~~         | must be an integer
          mod("a") = "1" secret~~~~       | unexpected text
          mod("") = "1"~~~~               | the key is empty
          ~put bad 1~secret~~~            | line 3: expected a get, put or del
          ~put bad "secret~~~             | closing quote is missing
          ~put bad "secret\\q"~~~         | invalid escape
          ~put bad "\\ud800"~~~           | invalid escape
          ~~put bad 1~~~put bad secret~~  | line 6: unexpected input after the third section
          ~put bad 1~~~secret             | line 5: unexpected input after the third section
          ~put bad 1 "\\x00"~~~           | unexpected argument
          ~get a --rev 1 --rev 2~~~       | --rev is given twice
          ~put bad~~~                     | put requires VALUE
          ~put bad a secret~~~            | unexpected argument
          ~put bad 1 --ttl 5~~~           | --ttl is not supported in a transaction
          ~put bad 1 --endpoints a:1~~~   | --endpoints is not supported
          ~put bad 1 --help~~~            | --help is not supported
          ~put bad 1~~del "" --prefix~~   | line 4: del: the prefix is empty
          """)
  void invalidInputNamesItsLineAndAppliesNothing(String input, String message) {
    assertThatThrownBy(() -> terminal(input.replace('~', '\n')).run("txn"))
        .hasMessageContaining(message)
        .hasMessageNotContaining("secret")
        .isInstanceOfSatisfying(UsageException.class, it -> assertThat(it.exitCode()).isEqualTo(3));
    assertThat(terminal("").output("get bad --count-only")).isEqualTo("0\n");
  }
}
