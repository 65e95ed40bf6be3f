package io.mooring.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.cli.admin.DefragCommand;
import io.mooring.config.Flag;
import io.mooring.config.FlagCatalogue;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class GlobalOptionsTest {

  private static boolean startsMember(String line) {
    return GlobalOptions.startsMember(List.of(line.split(" ", -1)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " --name a",
        "start",
        "start --certs-dir get",
        "-name get",
        "--certs-dir get",
        "--certs-dir=a --name get",
        "--certs-dir a ",
        "--",
        "--help",
        "--version"
      })
  void flagsOfAMemberStartIt(String line) {
    assertThat(startsMember(line)).isTrue();
  }

  @Test
  void startMayFollowAGlobalOption() {
    assertThat(
            GlobalOptions.moveStartToFront(List.of("--certs-dir", "start", "start", "--name", "a")))
        .containsExactly("start", "--certs-dir", "start", "--name", "a");
    assertThat(GlobalOptions.moveStartToFront(List.of("--name", "start")))
        .containsExactly("--name", "start");
  }

  @Test
  void noFlagOfAMemberIsMistakenForAGlobalOption() {
    assertThat(GlobalOptions.startsMember(List.of())).isTrue();
    for (Flag flag : FlagCatalogue.instance().all()) {
      assertThat(startsMember("--" + flag.name() + " get")).as(flag.name()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "get k",
        "--endpoints a:1 get k",
        "-endpoints=a:1 -w json get k",
        "--user start get k",
        "--certs-dir a status",
        "--insecure-skip-tls-verify status",
        "--endpoints a:1",
        "--endpoints"
      })
  void globalOptionsBelongToACommand(String line) {
    assertThat(startsMember(line)).isFalse();
  }

  @Test
  void everyConnectionOptionIsGlobal() {
    for (OptionSpec option : new CommandLine(new DefragCommand()).getCommandSpec().options()) {
      for (String name : option.names()) {
        List<String> words =
            option.typeInfo().isBoolean() ? List.of(name, "defrag") : List.of(name, "x", "defrag");
        int expected = name.equals("--cluster") ? 0 : words.size() - 1;
        assertThat(GlobalOptions.firstIndexAfterOptions(words)).as(name).isEqualTo(expected);
      }
    }
  }
}
