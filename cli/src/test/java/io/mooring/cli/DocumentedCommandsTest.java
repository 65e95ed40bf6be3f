package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.GlobalOptions;
import io.mooring.config.FlagCatalogue;
import io.mooring.testing.Sources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Every command and flag of {@code mooring} that a page of the project names exists. */
class DocumentedCommandsTest {

  /** Text in backticks, a fenced block, or an indented line. */
  private static final Pattern CODE =
      Pattern.compile("(?s:```.*?```)|`[^`]+`|(?m:^ {4,}[^ `|*-][^`\\n]*$)");

  /** The program as the first word of a command, and its words up to the end of that command. */
  private static final Pattern INVOCATION =
      Pattern.compile(
          "(?m)(?:^|`|[|;(&] *|\\$ |-- |sudo (?:-u \\w+ )?) *(?:[A-Z_]+=\\S+ +)*"
              + "(?:[\\w./]*/)?mooring +([^`|;&<>#)\\n]+)");

  private static final Pattern QUOTED = Pattern.compile("'[^']*'|\"[^\"]*\"");
  private static final Pattern FLAG = Pattern.compile("(?<![^ `])--([a-z][a-z0-9-]*)(?![\\w*-])");

  /** What the launcher and every command take. */
  private static final Set<String> EVERYWHERE = Set.of("help", "version");

  /** Flags of Java's own programs, which pages name without the program. */
  private static final Set<String> FOREIGN =
      Set.of(
          "add-exports",
          "add-opens",
          "enable-native-access",
          "sun-misc-unsafe-memory-access",
          "release");

  private final CommandLine program = Commands.model();

  @Test
  void thePagesNameOnlyWhatExists() throws IOException {
    List<Path> pages = pages();
    assertThat(pages).hasSizeGreaterThan(40);
    Set<String> faults = new TreeSet<>();
    for (Path page : pages) {
      faultsIn(Sources.read(page)).forEach(fault -> faults.add(Sources.name(page) + ": " + fault));
    }
    assertThat(faults).isEmpty();
  }

  @Test
  void theCheckFindsEachKindOfFault() {
    assertThat(faultsIn("Run `mooring empty pay`.")).containsExactly("no command mooring empty");
    assertThat(faultsIn("    ./mooring snapshot undo x"))
        .containsExactly("no command mooring snapshot undo");
    assertThat(faultsIn("    ./mooring put a b \\\n      --prefix"))
        .containsExactly("mooring put has no --prefix");
    assertThat(faultsIn("```\nA=b mooring --name a --colour=red\n```"))
        .containsExactly("mooring has no --colour");
    assertThat(faultsIn("Set `--colour red`.")).containsExactly("no command has --colour");
    assertThat(
            faultsIn("`mooring get --prefix a | grep --colour b`, `mooring config show --name a`"))
        .isEmpty();
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.walk(Sources.root())) {
      return files
          .filter(file -> file.toString().endsWith(".md"))
          .filter(file -> !Sources.name(file).matches("(.*/)?(target|node_modules)/.*"))
          .toList();
    }
  }

  private List<String> faultsIn(String page) {
    List<String> faults = new ArrayList<>();
    String joined = page.replaceAll("\\\\\n *", "");
    for (String code : CODE.matcher(joined).results().map(MatchResult::group).toList()) {
      String unquoted = QUOTED.matcher(code).replaceAll("TEXT");
      if (code.startsWith("`--")) {
        flagsIn(unquoted)
            .filter(flag -> !FOREIGN.contains(flag) && !someCommandHas(program, flag))
            .forEach(flag -> faults.add("no command has --" + flag));
      }
      INVOCATION.matcher(unquoted).results().forEach(found -> check(found.group(1), faults));
    }
    return faults;
  }

  /** Follows the words down to a command, and looks for the flags there. */
  @SuppressWarnings("ReferenceEquality") // the root command is a single instance
  private void check(String arguments, List<String> faults) {
    CommandLine command = program;
    List<String> words = List.of(arguments.strip().split(" +", -1));
    for (String word : words.subList(GlobalOptions.firstIndexAfterOptions(words), words.size())) {
      if (command.getSubcommands().isEmpty() || !word.matches("[a-z][a-z-]*")) {
        break;
      }
      if (command == program && word.equals("start")) {
        break;
      }
      CommandLine next = command.getSubcommands().get(word);
      if (next == null) {
        faults.add("no command " + nameOf(command) + " " + word);
        return;
      }
      command = next;
    }
    for (String flag : flagsIn(arguments).toList()) {
      if (!has(command, flag)) {
        faults.add(nameOf(command) + " has no --" + flag);
      }
    }
  }

  private static Stream<String> flagsIn(String code) {
    return FLAG.matcher(code).results().map(found -> found.group(1));
  }

  private boolean someCommandHas(CommandLine command, String flag) {
    return has(command, flag)
        || command.getSubcommands().values().stream().anyMatch(one -> someCommandHas(one, flag));
  }

  private boolean has(CommandLine command, String flag) {
    return EVERYWHERE.contains(flag)
        || command.getCommandSpec().optionsMap().containsKey("--" + flag)
        || (FlagCatalogue.instance().find(flag) != null && takesFlagsOfAMember(command, flag));
  }

  @SuppressWarnings("ReferenceEquality") // the root command is a single instance
  private boolean takesFlagsOfAMember(CommandLine command, String flag) {
    if (command.getCommand() instanceof Command leaf) {
      return Stream.of(List.of("--" + flag, "1"), List.of("--", "--" + flag, "1"))
          .anyMatch(words -> !leaf.takeServerFlags(words).contains("--" + flag));
    }
    return command == program;
  }

  private static String nameOf(CommandLine command) {
    return command.getCommandSpec().qualifiedName();
  }
}
