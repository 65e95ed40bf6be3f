package io.mooring.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The spellings of Go's flag package, and values that look like something else. */
class CommandParserTest {

  @CommandLine.Command(name = "program")
  static final class Program {}

  @CommandLine.Command(name = "try")
  static final class Try implements Command {
    @Option(names = {"-n", "--name"})
    String name = "none";

    @Option(names = "--on")
    boolean on;

    @Parameters List<String> arguments = new ArrayList<>();

    @Override
    public int run(Invocation invocation) {
      return 0;
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --name a            | a       | false | ''
          -name a             | a       | false | ''
          -name=a=b           | a=b     | false | ''
          -n a x              | a       | false | x
          --n=a               | a       | false | ''
          --name=a --name=b   | b       | false | ''
          --name= x           | ''      | false | x
          --name --on         | --on    | false | ''
          --name -x           | -x      | false | ''
          --name -- x         | --      | false | x
          --name "a"          | "a"     | false | ''
          --name ${user.home} | ${user.home} | false | ''
          -on false           | none    | true  | false
          --on=T              | none    | true  | ''
          --on --on=0         | none    | false | ''
          @pom.xml -1 -       | none    | false | @pom.xml -1 -
          x -- --on --help -- | none    | false | x --on --help --
          """)
  void reads(String line, String name, boolean on, String arguments) {
    CommandLine model = CommandParser.model(new Program(), List.of(Try.class));
    Try parsed = (Try) CommandParser.parse(model, List.of(("try " + line).split(" ", -1)));
    assertThat(parsed.name).isEqualTo(name);
    assertThat(parsed.on).isEqualTo(on);
    assertThat(String.join(" ", parsed.arguments)).isEqualTo(arguments);
  }
}
