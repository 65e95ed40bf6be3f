package io.mooring.cli;

import io.mooring.api.error.Secrets;
import io.mooring.api.storage.EngineOption;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.plugin.Plugins;
import io.mooring.config.CommandLineParser;
import io.mooring.config.Flag;
import io.mooring.config.Flag.Group;
import io.mooring.config.Flag.Treatment;
import io.mooring.config.FlagCatalogue;
import io.mooring.config.Setting;
import io.mooring.config.Setting.Source;
import io.mooring.member.datadir.Engines;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import picocli.CommandLine;

/**
 * The command {@code mooring config}. It shows and checks the settings that a start would have, and
 * writes the sample file and the reference page from the {@link FlagCatalogue}.
 */
@CommandLine.Command(
    name = "config",
    exitCodeOnInvalidInput = 1,
    description = "Shows and checks the settings of a member.",
    subcommands = {
      ConfigCommand.Show.class,
      ConfigCommand.Check.class,
      ConfigCommand.Sample.class,
      ConfigCommand.Reference.class
    })
final class ConfigCommand {

  private static final int VALUE_WIDTH = 40;

  /** A command that takes the flags of a member. */
  abstract static class WithServerFlags implements Command {

    private List<String> flags = List.of();

    @Override
    public List<String> takeServerFlags(List<String> words) {
      flags = words;
      return List.of();
    }

    final StartPreview preview(Invocation invocation) {
      if (!flags.isEmpty() && flags.get(0).matches("[^-].*\\.(ya?ml|json|conf)")) {
        throw UsageException.invalid(
            "a file needs its flag: --config-file " + Hints.quote(flags.get(0)));
      }
      CommandLineParser.Parsed parsed = CommandLineParser.parse(flags.toArray(String[]::new));
      if (parsed.action() == CommandLineParser.Action.VERSION) {
        invocation.noteIgnored("--version", "it is no setting; see mooring version");
      }
      return new StartPreview(parsed, invocation.environment(), Plugins.engines());
    }
  }

  @CommandLine.Command(
      name = "show",
      customSynopsis = "mooring config show [flags]",
      description = {
        "Prints the settings of a start with the same flags, environment and file.",
        "",
        "It shows each with its value, the place that sets it, and its default. It also checks"
            + " them, and starts nothing."
      })
  static final class Show extends WithServerFlags {
    @Override
    public int run(Invocation invocation) {
      show(preview(invocation), Plugins.engines(), invocation.out());
      return 0;
    }
  }

  @CommandLine.Command(
      name = "check",
      customSynopsis = "mooring config check [flags]",
      description = {
        "Checks the settings of a start strictly: it fails at any warning.",
        "",
        "A member starts in spite of a misspelt key or variable. This command takes the same"
            + " flags, environment and --config-file, starts nothing, and exits with 1 if a start"
            + " would refuse a setting or warn of one."
      })
  static final class Check extends WithServerFlags {
    @Override
    public int run(Invocation invocation) {
      StartPreview start = preview(invocation);
      invocation.host().silenceLog();
      start.checkFiles(Plugins.engines());
      PrintStream err = invocation.err();
      printRemarks(start, err);
      int count = start.warnings.size();
      if (count > 0) {
        err.println(
            "mooring: the settings have " + count + (count == 1 ? " warning" : " warnings"));
        return 1;
      }
      invocation
          .out()
          .printf(
              "the settings are valid: member %s, engine %s, data in %s%n",
              start.config.name(), start.engine, start.config.dataDir().toAbsolutePath());
      return 0;
    }
  }

  @CommandLine.Command(
      name = "sample",
      exitCodeOnInvalidInput = 1,
      description = "Prints a configuration file with every setting and its default.")
  static final class Sample implements Command {
    @Override
    public int run(Invocation invocation) {
      invocation.out().print(sample());
      return 0;
    }
  }

  @CommandLine.Command(
      name = "reference",
      exitCodeOnInvalidInput = 1,
      description = "Prints the page docs/reference/flags.md.")
  static final class Reference implements Command {
    @Override
    public int run(Invocation invocation) {
      invocation.out().print(reference());
      return 0;
    }
  }

  private static void show(StartPreview start, Engines engines, PrintStream out) {
    String format = "%-34s %-" + VALUE_WIDTH + "s %-34s %s%n";
    out.printf(format, "SETTING", "VALUE", "SET BY", "DEFAULT");
    for (Flag flag : FlagCatalogue.instance().all()) {
      Setting setting = start.settings.get(flag.name());
      boolean set = setting.source() != Source.DEFAULT;
      if (set || flag.treatment() == Treatment.HONOURED) {
        String value = setting.printable();
        String origin = setting.origin();
        if (flag.name().equals("data-dir")) {
          value = Secrets.plainPart(start.config.dataDir().toString());
        } else if (flag.name().equals("storage-engine")) {
          value = start.engine;
          origin = start.engineOrigin;
        } else if (flag.treatment() == Treatment.NOTED) {
          origin += " (no effect)";
        }
        out.printf(format, flag.name(), shown(value), origin, shown(flag.defaultValue()));
      }
    }
    out.printf("%n%-34s %s%n", "ENGINE OPTION", "MEANING");
    for (String engine : engines.names()) {
      for (EngineOption<?> option : engines.provider(engine).supportedOptions()) {
        out.printf("%-34s %s%n", engine + "." + option.name(), option.description());
      }
    }
    printRemarks(start, out);
  }

  private static void printRemarks(StartPreview start, PrintStream out) {
    start.notes.forEach(note -> out.println("note: " + SafeText.message(note)));
    start.warnings.forEach(warning -> out.println("warning: " + SafeText.message(warning)));
  }

  private static String shown(String value) {
    return value.isEmpty() ? "-" : value;
  }

  /** Returns a configuration file in which every setting is a comment with its default. */
  static String sample() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        # Every setting of Mooring with its default. Copy this file, remove the # before the
        # settings that you change, and start with: ./mooring --config-file FILE
        # Written by: ./mooring config sample
        """);
    for (Group group : Group.values()) {
      out.append("\n# ").append(group.title()).append('\n');
      for (Flag flag : FlagCatalogue.instance().all()) {
        if (flag.group() == group
            && flag.treatment() == Treatment.HONOURED
            && !flag.name().equals("config-file")) {
          out.append("\n# ").append(flag.help()).append("\n#").append(flag.name()).append(':');
          out.append(flag.defaultValue().isEmpty() ? "" : " " + yaml(flag)).append('\n');
        }
      }
    }
    return out.toString();
  }

  private static String yaml(Flag flag) {
    return flag.defaultValue().matches("[a-zA-Z0-9.][a-zA-Z0-9.:/-]*")
        ? flag.defaultValue()
        : "'" + flag.defaultValue().replace("'", "''") + "'";
  }

  /** Returns the reference of all flags as Markdown. */
  static String reference() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        # All settings

        Each is a flag (`--name m1`), an environment variable (`MOORING_NAME` or `ETCD_NAME`) and a
        key of the configuration file (`name: m1`). [configuration.md](configuration.md) explains
        the rules, and what differs from etcd. `mooring config show` prints the values in force
        and where each comes from, and `mooring config check` fails if one is misspelt. This page
        is written by `mooring config reference`.
        """);
    for (Group group : Group.values()) {
      out.append("\n## ").append(group.title()).append("\n\n");
      out.append("| setting | default | meaning |\n|---|---|---|\n");
      rows(out, group, Treatment.HONOURED);
    }
    out.append(
        """

        ## Accepted without effect

        etcd has these settings. Mooring notes them in the log and goes on.

        | setting | why it has no effect |
        |---|---|
        """);
    Map<String, StringJoiner> namesByReason = new LinkedHashMap<>();
    for (Flag flag : FlagCatalogue.instance().all()) {
      if (flag.treatment() == Treatment.NOTED) {
        namesByReason
            .computeIfAbsent(flag.help(), reason -> new StringJoiner("`, `", "| `", "` | "))
            .add(flag.name());
      }
    }
    namesByReason.forEach((reason, names) -> out.append(names).append(cell(reason)).append(" |\n"));
    return out.toString();
  }

  private static void rows(StringBuilder out, Group group, Treatment treatment) {
    for (Flag flag : FlagCatalogue.instance().all()) {
      if (flag.group() == group && flag.treatment() == treatment) {
        String value = flag.defaultValue();
        out.append("| `").append(flag.name()).append("` | ");
        out.append(value.isEmpty() ? "" : "`" + cell(value) + "`").append(" | ");
        out.append(cell(flag.help()));
        out.append(" |\n");
      }
    }
  }

  private static String cell(String text) {
    return text.replace("|", "\\|").replace("<", "&lt;");
  }
}
