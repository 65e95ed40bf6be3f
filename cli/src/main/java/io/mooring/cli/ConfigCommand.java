package io.mooring.cli;

import io.mooring.api.storage.EngineOption;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.plugin.Plugins;
import io.mooring.config.CommandLineParser;
import io.mooring.config.Flag;
import io.mooring.config.Flag.Group;
import io.mooring.config.Flag.Treatment;
import io.mooring.config.FlagCatalogue;
import io.mooring.config.NodeConfig;
import io.mooring.config.Setting;
import io.mooring.config.Setting.Source;
import io.mooring.config.Settings;
import io.mooring.member.datadir.Engines;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import picocli.CommandLine;

/**
 * The command {@code mooring config}. It shows what settings a start would have, and writes the
 * sample file and the reference page from the {@link FlagCatalogue}.
 */
@CommandLine.Command(
    name = "config",
    exitCodeOnInvalidInput = 1,
    description = "Shows the settings in force, and where each comes from.",
    subcommands = {
      ConfigCommand.Show.class,
      ConfigCommand.Sample.class,
      ConfigCommand.Reference.class
    })
final class ConfigCommand {

  private static final int VALUE_WIDTH = 40;

  @CommandLine.Command(
      name = "show",
      customSynopsis = "mooring config show [flags]",
      description = {
        "Prints the settings of a start with the same flags, environment and file.",
        "",
        "It shows each with its value, the place that sets it, and its default. It also checks"
            + " them, and starts nothing."
      })
  static final class Show implements Command {

    private List<String> flags = List.of();

    @Override
    public List<String> takeServerFlags(List<String> words) {
      flags = words;
      return List.of();
    }

    @Override
    public int run(Invocation invocation) {
      CommandLineParser.Parsed parsed = CommandLineParser.parse(flags.toArray(String[]::new));
      if (parsed.action() == CommandLineParser.Action.VERSION) {
        invocation.noteIgnored("--version", "it is no setting; see mooring version");
      }
      show(parsed, invocation.environment(), Plugins.engines(), invocation.out());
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

  private static void show(
      CommandLineParser.Parsed parsed,
      Map<String, String> environment,
      Engines engines,
      PrintStream out) {
    Settings settings = Settings.resolve(parsed.flags(), environment);
    NodeConfig config = NodeConfig.read(settings, engines.names());
    // This reads the data directory, which a user who only wants to look may not be allowed to.
    if (!config.disk().engineOptions().entries().isEmpty()) {
      engines.configure(config);
    }
    String format = "%-34s %-" + VALUE_WIDTH + "s %-34s %s%n";
    out.printf(format, "SETTING", "VALUE", "SET BY", "DEFAULT");
    for (Flag flag : FlagCatalogue.instance().all()) {
      Setting setting = settings.get(flag.name());
      boolean set = setting.source() != Source.DEFAULT;
      if (set || flag.treatment() == Treatment.HONOURED) {
        String value =
            flag.name().equals("data-dir") ? config.dataDir().toString() : setting.printable();
        String origin = flag.treatment() == Treatment.NOTED ? " (no effect)" : "";
        out.printf(
            format,
            flag.name(),
            shown(value),
            setting.origin() + origin,
            shown(flag.defaultValue()));
      }
    }
    out.printf("%n%-34s %s%n", "ENGINE OPTION", "MEANING");
    for (String engine : engines.names()) {
      for (EngineOption<?> option : engines.provider(engine).supportedOptions()) {
        out.printf("%-34s %s%n", engine + "." + option.name(), option.description());
      }
    }
    List<String> notes = new ArrayList<>(parsed.notes());
    notes.addAll(settings.notes());
    notes.forEach(note -> out.println("note: " + note));
    config.warnings().forEach(warning -> out.println("warning: " + warning));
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
        and where each comes from. This page is written by `mooring config reference`.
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
