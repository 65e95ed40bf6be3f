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
 * The {@code mooring config} commands. They show and validate the settings that a member would
 * start with, and generate the sample file and the reference page from the {@link FlagCatalogue}.
 */
@CommandLine.Command(
    name = "config",
    exitCodeOnInvalidInput = 1,
    description = "Show and validate a member's configuration.",
    subcommands = {
      ConfigCommand.Show.class,
      ConfigCommand.Check.class,
      ConfigCommand.Sample.class,
      ConfigCommand.Reference.class
    })
final class ConfigCommand {

  private static final int VALUE_WIDTH = 40;

  /** A command that accepts a member's flags. */
  abstract static class WithServerFlags implements Command {

    private List<String> flags = List.of();

    @Override
    public List<String> takeServerFlags(List<String> words) {
      flags = words;
      return List.of();
    }

    final StartupPreview preview(Invocation invocation) {
      if (!flags.isEmpty() && flags.get(0).matches("[^-].*\\.(ya?ml|json|conf)")) {
        throw UsageException.invalid(
            "to use a configuration file, pass --config-file " + Hints.quote(flags.get(0)));
      }
      CommandLineParser.Parsed parsed = CommandLineParser.parse(flags.toArray(String[]::new));
      if (parsed.action() == CommandLineParser.Action.VERSION) {
        invocation.noteIgnored("--version", "it is not a setting; run mooring version instead");
      }
      return new StartupPreview(parsed, invocation.environment(), Plugins.engines());
    }
  }

  @CommandLine.Command(
      name = "show",
      customSynopsis = "mooring config show [flags]",
      description = {
        "Print the configuration that a member would start with.",
        "",
        "Reads the same flags, environment variables and configuration file as a member,"
            + " validates them, and prints each setting's value, source and default. No member is"
            + " started."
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
        "Validate a member's configuration, treating warnings as errors.",
        "",
        "This command reads the same flags, environment variables and --config-file as a member,"
            + " and exits with 1 if startup would fail or log a configuration warning. No member is"
            + " started."
      })
  static final class Check extends WithServerFlags {
    @Override
    public int run(Invocation invocation) {
      StartupPreview startup = preview(invocation);
      invocation.host().disableLogging();
      startup.checkFiles(Plugins.engines());
      PrintStream err = invocation.err();
      printNotesAndWarnings(startup, err);
      int count = startup.warnings.size();
      if (count > 0) {
        err.println(
            "mooring: the configuration has " + count + (count == 1 ? " warning" : " warnings"));
        return 1;
      }
      invocation
          .out()
          .printf(
              "the configuration is valid: member %s, engine %s, data directory %s%n",
              Secrets.safePrefix(startup.config.name()),
              startup.engine,
              Secrets.safePrefix(startup.config.dataDir().toAbsolutePath().toString()));
      return 0;
    }
  }

  @CommandLine.Command(
      name = "sample",
      exitCodeOnInvalidInput = 1,
      description = "Print a sample configuration file with every setting and its default.")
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
      description = "Print the flag reference (docs/reference/flags.md) as Markdown.")
  static final class Reference implements Command {
    @Override
    public int run(Invocation invocation) {
      invocation.out().print(reference());
      return 0;
    }
  }

  private static void show(StartupPreview startup, Engines engines, PrintStream out) {
    String format = "%-34s %-" + VALUE_WIDTH + "s %-34s %s%n";
    out.printf(format, "SETTING", "VALUE", "SET BY", "DEFAULT");
    for (Flag flag : FlagCatalogue.instance().all()) {
      Setting setting = startup.settings.get(flag.name());
      boolean isSet = setting.source() != Source.DEFAULT;
      if (isSet || flag.treatment() == Treatment.SUPPORTED) {
        String value = setting.printable();
        String origin = setting.origin();
        if (flag.name().equals("data-dir")) {
          value = Secrets.singleValue(startup.config.dataDir().toString());
        } else if (flag.name().equals("storage-engine")) {
          value = startup.engine;
          origin = startup.engineOrigin;
        } else if (flag.treatment() == Treatment.IGNORED) {
          origin += " (no effect)";
        }
        out.printf(format, flag.name(), orDash(value), origin, orDash(flag.defaultValue()));
      }
    }
    out.printf("%n%-34s %s%n", "ENGINE OPTION", "DESCRIPTION");
    for (String engine : engines.names()) {
      for (EngineOption<?> option : engines.provider(engine).supportedOptions()) {
        out.printf("%-34s %s%n", engine + "." + option.name(), option.description());
      }
    }
    printNotesAndWarnings(startup, out);
  }

  private static void printNotesAndWarnings(StartupPreview startup, PrintStream out) {
    startup.notes.forEach(note -> out.println("note: " + SafeText.message(note)));
    startup.warnings.forEach(warning -> out.println("warning: " + SafeText.message(warning)));
  }

  private static String orDash(String value) {
    return value.isEmpty() ? "-" : value;
  }

  /** Returns a configuration file that lists every setting with its default, commented out. */
  static String sample() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        # All Mooring settings with their defaults. Copy this file, uncomment the settings that
        # you want to change, and start a member with: ./mooring --config-file FILE
        # Generated by: ./mooring config sample
        """);
    for (Group group : Group.values()) {
      out.append("\n# ").append(group.title()).append('\n');
      for (Flag flag : FlagCatalogue.instance().all()) {
        if (flag.group() == group
            && flag.treatment() == Treatment.SUPPORTED
            && !flag.name().equals("config-file")) {
          out.append("\n# ").append(flag.help()).append("\n#").append(flag.name()).append(':');
          out.append(flag.defaultValue().isEmpty() ? "" : " " + defaultAsYaml(flag)).append('\n');
        }
      }
    }
    return out.toString();
  }

  private static String defaultAsYaml(Flag flag) {
    return flag.defaultValue().matches("[a-zA-Z0-9.][a-zA-Z0-9.:/-]*")
        ? flag.defaultValue()
        : "'" + flag.defaultValue().replace("'", "''") + "'";
  }

  /** Returns the flag reference as Markdown. */
  static String reference() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        # All settings

        You can specify each setting as a flag (`--name m1`), an environment variable
        (`MOORING_NAME` or `ETCD_NAME`) or a key in the configuration file (`name: m1`).
        [Configuration](configuration.md) explains precedence and the differences from etcd.
        `mooring config show` prints each effective value and its source, and `mooring config check`
        fails if a setting is misspelled. This page is generated by `mooring config reference`.
        """);
    for (Group group : Group.values()) {
      out.append("\n## ").append(group.title()).append("\n\n");
      out.append("| Setting | Default | Description |\n|---|---|---|\n");
      appendRows(out, group, Treatment.SUPPORTED);
    }
    out.append(
        """

        ## Accepted without effect

        Mooring accepts these etcd settings for compatibility. It logs them and ignores them.

        | Setting | Why it has no effect |
        |---|---|
        """);
    Map<String, StringJoiner> namesByReason = new LinkedHashMap<>();
    for (Flag flag : FlagCatalogue.instance().all()) {
      if (flag.treatment() == Treatment.IGNORED) {
        namesByReason
            .computeIfAbsent(flag.help(), reason -> new StringJoiner("`, `", "| `", "` | "))
            .add(flag.name());
      }
    }
    namesByReason.forEach(
        (reason, names) -> out.append(names).append(escapeCell(reason)).append(" |\n"));
    return out.toString();
  }

  private static void appendRows(StringBuilder out, Group group, Treatment treatment) {
    for (Flag flag : FlagCatalogue.instance().all()) {
      if (flag.group() == group && flag.treatment() == treatment) {
        String value = flag.defaultValue();
        out.append("| `").append(flag.name()).append("` | ");
        out.append(value.isEmpty() ? "" : "`" + escapeCell(value) + "`").append(" | ");
        out.append(escapeCell(flag.help()));
        out.append(" |\n");
      }
    }
  }

  private static String escapeCell(String text) {
    return text.replace("|", "\\|").replace("<", "&lt;");
  }
}
