package io.mooring.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.cli.command.UsageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** What all commands have in common: help, completion, and the errors of their arguments. */
class CommandsTest {

  private final Terminal terminal = new Terminal();

  /** Scripts rely on these exit codes, which differ between the commands. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          helth                         | 1 | unknown command "helth"; did you mean health?
          help snapshot safe            | 1 | "safe": is not a subcommand of mooring snapshot
          cluster                       | 2 | cluster requires a subcommand: start, status, stop
          cluster start --node=3        | 2 | unknown flag --node; did you mean --nodes?
          cluster start --nodes         | 2 | flag --nodes needs a value
          cluster start --nodes=0       | 1 | members: "0": must be a number from 1 to 6
          cluster start now             | 1 | unexpected argument "now"
          cluster stop 2                | 1 | unexpected argument "2"
          cluster kill                  | 2 | cluster kill requires MEMBER
          cluster kill 7                | 1 | member: "7"
          cluster restart 1 2           | 1 | unexpected argument "2"
          demo --dir=x                  | 2 | unknown flag --dir (see mooring demo --help)
          health http://a:1 http://b:1  | 2 | unexpected argument "http://b:1"
          snapshot safe                 | 2 | snapshot requires a subcommand: save, status, restore
          snapshot save                 | 2 | snapshot save requires FILE
          snapshot status a -w xml      | 1 | write-out: "xml"
          snapshot restore a --mark-compacted=no | 1 | mark-compacted: "no": must be true or false
          import --endpoints a:1        | 2 | import requires --to TARGET
          import --from a:1             | 2 | unknown flag --from
          cert member                   | 2 | cert member requires NAME=HOST
          cert member a=b --new-ca      | 2 | unknown flag --new-ca
          cert client a --days 0        | 1 | days: "0"
          auth who-can a b --prefix     | 2 | mutually exclusive
          config                        | 1 | config requires a subcommand: show, check, sample
          config sample --x             | 1 | unknown flag --x
          bench --speed 3               | 1 | unknown flag --speed
          bench --keys                  | 1 | flag --keys needs a value
          bench -keys=many              | 1 | --keys: must be an integer
          bench --seconds 50ms          | 1 | --seconds: must be a duration from 0.1s to 1h
          bench --from pom.xml          | 1 | pom.xml: not a backup: it is a text file
          bench --from /none            | 1 | --from: /none: no such file
          bench --nodes many            | 1 | --members: must be an integer
          bench --storage-engine x:y    | 1 | --engines:
          set a b                       | 1 | unknown command "set"; did you mean put?
          strat                         | 1 | did you mean start?
          demo --engine lmdb            | 2 | unknown flag --engine; did you mean --storage-engine?
          get a --port 1                | 2 | unknown flag --port; did you mean --endpoints?
          put a -f b                    | 2 | unknown flag -f (see
          get a -n test                 | 1 | KEY: "a": must begin with a slash
          del / --prefix -n default     | 1 | belong to other namespaces
          history                       | 2 | history requires KEY
          revert a --previous --rev 1   | 2 | requires exactly one of
          revert a --prefix --previous  | 2 | --previous takes one KEY
          lock                          | 128 | lock requires NAME
          lock a sh -c true             | 128 | unknown flag -c; if it belongs to COMMAND, put --
          lock a --ttl 0                | 1 | must be a positive duration
          lock  true                    | 1 | NAME is empty
          elect a                       | 128 | either PROPOSAL to campaign or --listen
          elect -l a b                  | 128 | either PROPOSAL to campaign or --listen
          txn a                         | 128 | unexpected argument "a"
          ls a --consistency x          | 1 | must be l or s
          rehearse                      | 1 | rehearse requires DIRECTORY
          get                           | 2 | get requires KEY
          get a --limit=-1              | 1 | limit: "-1": must be a number from 0
          get a --keys-only --raw       | 2 | mutually exclusive
          get a -w yaml                 | 1 | must be simple or json
          get b a                       | 1 | must sort before its end
          get a --command-timeout=soon  | 1 | must be a positive duration
          put a -b                      | 2 | unknown flag
          put a b --ttl 5 --lease 1     | 2 | mutually exclusive
          put a b --lease xyz           | 1 | hexadecimal
          put a \ufffd                  | 1 | VALUE is not valid text
          del  --prefix                 | 1 | the prefix is empty
          init                          | 2 | init requires a member's configuration
          init --command-timeout        | 2 | flag --command-timeout needs a value
          init --command-timeout=soon   | 1 | must be a positive duration
          member add a                  | 2 | member add requires --peer-urls
          member add a --peer-urls h:1  | 1 | must be URLs such as
          member add a=b --peer-urls x  | 1 | must not be empty or contain
          role grant-permission r all k | 1 | must be read, write or readwrite
          role grant-permission r read  --prefix | 1 | the prefix is empty
          user add ann                  | 1 | the password is empty
          compaction                    | 2 | compact requires REVISION
          compact 0                     | 1 | must be a number from 1
          lease revoke xyz              | 1 | hexadecimal
          status --certs-dir nowhere    | 1 | has no readable client-ca.crt
          cert member a=b.*.c           | 1 | must be a host name
          revert a                      | 2 | one of --previous, --to-revision and --from
          revert  --prefix --from b     | 1 | the prefix is empty
          revert a --to-revision 0      | 1 | must be a number from 1
          snapshot save . --keep 0      | 1 | must be a number from 1
          completion fish               | 1 | must be bash or zsh
          cluster restart infra7        | 1 | must be a name or number
          defrag --dial-timeout 0       | 1 | must be a positive duration
          --endpoints a:1               | 2 | expected a command
          --endpoints a:1 --prefix get  | 2 | other options go after the command
          --endpoints a:1 gte k         | 1 | unknown command "gte"; did you mean get?
          --endpoints a:1 version       | 2 | unknown flag --endpoints (see mooring version
          """)
  void aUsageErrorNamesItsCause(String line, int exitCode, String message) {
    assertThatThrownBy(() -> terminal.run(line))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            UsageException.class, error -> assertThat(error.exitCode()).isEqualTo(exitCode));
  }

  @Test
  void aMistypedFlagDoesNotShowItsValue() {
    assertThatThrownBy(() -> terminal.run("snapshot save a --pasword=secret"))
        .hasMessageContaining("did you mean --password?")
        .hasMessageNotContaining("secret");
  }

  @Test
  void everyCommandExplainsItself() {
    String overview = terminal.output("help");
    assertThat(overview).contains("snapshot", "completion").doesNotContain("rehearse");
    assertThat(terminal.output("help start")).contains("--data-dir", "--log-format");
    assertThat(overview.lines())
        .hasSizeLessThanOrEqualTo(48)
        .allMatch(line -> line.length() <= 80, "at most 80 columns")
        .contains("Keys:", "Service registry:");
    Commands.model().getSubcommands().values().forEach(this::assertHelp);
  }

  private void assertHelp(CommandLine command) {
    String whole = command.getCommandSpec().qualifiedName();
    String name = whole.substring("mooring ".length());
    String help = terminal.output("help " + name);
    assertThat(help).startsWith("Usage: " + whole).doesNotContain("%", "\u001b", "null");
    assertThat(help.lines()).allMatch(line -> line.length() <= 100, "at most 100 columns");
    assertThat(terminal.output(name + " --wrong -h")).isEqualTo(help);
    command.getSubcommands().values().forEach(this::assertHelp);
  }

  @Test
  void aLoadOfTheBenchmarkExplainsItself() {
    assertThat(terminal.output("help bench"))
        .isEqualTo(terminal.output("bench --help"))
        .contains("fleet", "--engines", "mooring help bench all")
        .doesNotContain("eureka-faults", "range-N", "--threads");
    assertThat(terminal.output("help bench all"))
        .contains("fleet", "eureka-faults", "range-N", "--engines", "--threads")
        .doesNotContain("--library", "--keys");
    assertThat(terminal.output("help bench put=1,get=9")).contains("--keys", "--rate");
    assertThat(terminal.output("bench --idle 5s quiet --help"))
        .startsWith("Usage: mooring bench quiet")
        .contains("--library", "each target is measured [1]")
        .doesNotContain("--keys");
  }

  @Test
  void theHelpWinsOverFlagsOfTheServer() {
    assertThat(terminal.output("cluster start -- --help")).startsWith("Usage: mooring cluster");
    assertThat(terminal.output("config show --name a --help")).startsWith("Usage: mooring config");
  }

  @Test
  void versionNamesTheEngines() {
    assertThat(terminal.output("version"))
        .startsWith("Mooring Version: ")
        .contains("lmdb")
        .containsPattern(
            Files.exists(Path.of("../.git")) ? "Git SHA: \\p{XDigit}{8}" : "Git SHA: unknown");
  }

  @Test
  void bashCompletesCommandsAndFlags(@TempDir Path directory) throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/bin/bash")), "needs bash");
    Path script = Files.writeString(directory.resolve("script"), completionScript());
    assertThat(complete(script, "snap")).containsExactly("snapshot");
    assertThat(complete(script, "snapshot re")).containsExactly("restore");
    assertThat(complete(script, "snapshot restore --sk")).containsExactly("--skip-hash-check");
    assertThat(complete(script, "--data-d")).containsExactly("--data-dir");
    assertThat(complete(script, "config show --data-d")).containsExactly("--data-dir");
  }

  /** picocli numbers its variables in the default locale, which {@code JdkSettings} sets. */
  private String completionScript() {
    Locale before = Locale.getDefault(Locale.Category.FORMAT);
    Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
    try {
      return terminal.output("completion");
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, before);
    }
  }

  private static List<String> complete(Path script, String line) throws Exception {
    String press =
        """
        . "$1"; COMP_LINE="mooring $2"; COMP_WORDS=($COMP_LINE)
        COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _complete_mooring; printf '%s\\n' "${COMPREPLY[@]}"
        """;
    Process bash = new ProcessBuilder("/bin/bash", "-c", press, "-", "" + script, line).start();
    return new String(bash.getInputStream().readAllBytes(), UTF_8).lines().toList();
  }
}
