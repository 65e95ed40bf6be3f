package io.mooring.cli.command;

import io.mooring.api.error.Secrets;
import io.mooring.config.ConfigException;
import io.mooring.config.Suggestions;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Parses a command line into a {@link Command} using picocli. Options have the same syntax as
 * server flags: {@code --name value} or {@code --name=value}, with one or two dashes. If an option
 * is repeated, the last value wins. All picocli errors become {@link UsageException}s.
 */
public final class CommandParser {

  private static final int HELP_WIDTH = 100;
  private static final int OPTION_WIDTH = 38;
  private static final String END_OF_OPTIONS = "--";

  /**
   * Replaces {@code --} for picocli, because {@code --} may also be an option value. No argument
   * can equal this unpaired high surrogate: it is not valid text, and {@link
   * OptionValues#encodeArgument} produces only low surrogates.
   */
  private static final String DELIMITER = "\ud800";

  private CommandParser() {}

  /**
   * Builds the picocli model of a program.
   *
   * @param program an object with the top-level command's annotations
   * @param commands the subcommand classes; each is either a {@link Command} or a group with its
   *     own subcommands
   */
  public static CommandLine model(Object program, List<Class<?>> commands) {
    CommandLine root = new CommandLine(program);
    commands.forEach(root::addSubcommand);
    addLayout(root);
    return root.setExpandAtFiles(false) // a key may begin with @
        .setPosixClusteredShortOptionsAllowed(false)
        .setOverwrittenOptionsAllowed(true)
        .setAllowOptionsAsOptionParameters(true)
        .setEndOfOptionsDelimiter(DELIMITER)
        .setTrimQuotes(false)
        .setUsageHelpWidth(HELP_WIDTH)
        .setUsageHelpLongOptionsMaxWidth(OPTION_WIDTH);
  }

  private static void addLayout(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    spec.usageMessage()
        .sortOptions(false)
        .abbreviateSynopsis(true)
        .synopsisSubcommandLabel("COMMAND")
        .descriptionHeading("%n")
        .parameterListHeading("%n")
        .optionListHeading("%nOptions:%n")
        .commandListHeading("%nCommands:%n")
        .footerHeading(spec.usageMessage().footer().length == 0 ? "" : "%n");
    command.getSubcommands().values().forEach(CommandParser::addLayout);
  }

  /** Returns a command's help text, without ANSI colors. */
  public static String help(CommandLine command) {
    String text = command.getUsageMessage(Ansi.OFF);
    return text.lines().map(String::stripTrailing).collect(Collectors.joining("\n", "", "\n"));
  }

  /**
   * Parses a command line.
   *
   * @param words the arguments. If {@code command} has subcommands, they must begin with one,
   *     optionally preceded by global options.
   * @return the populated command or, if help was requested, a command that prints it
   * @throws UsageException if an argument is invalid or missing; the message identifies it
   */
  public static Command parse(CommandLine command, List<String> words) {
    int at = GlobalOptions.firstIndexAfterOptions(words);
    CommandLine next = at < words.size() ? command.getSubcommands().get(words.get(at)) : null;
    if (next != null) {
      List<String> rest = new ArrayList<>(words);
      rest.remove(at);
      return parse(next, rest);
    }
    Command leaf = command.getCommand() instanceof Command found ? found : null;
    List<String> commandArguments = leaf == null ? words : leaf.takeServerFlags(words);
    int endOfOptionsIndex = commandArguments.indexOf(END_OF_OPTIONS);
    List<String> options = endOfOptionsIndex < 0 ? words : words.subList(0, endOfOptionsIndex);
    if (options.contains("--help") || options.contains("-h")) {
      return invocation -> {
        invocation.out().print(help(leaf == null ? command : leaf.helpTopic(command, options)));
        return 0;
      };
    }
    if (leaf == null) {
      String names = String.join(", ", command.getSubcommands().keySet());
      throw usageError(command, command.getCommandName() + " requires a subcommand: " + names);
    }
    CommandSpec spec = command.getCommandSpec();
    List<String> line = new ArrayList<>(List.of(fullName(spec).split(" ", -1)));
    line.addAll(normalizeOptions(spec, commandArguments));
    try {
      spec.root().commandLine().parseArgs(line.toArray(String[]::new));
    } catch (ParameterException e) {
      throw e.getCause() instanceof UsageException known
          ? known
          : usageError(command, describe(e, line));
    }
    return leaf;
  }

  /**
   * Returns the single-valued options that were given different values on the parsed command line.
   */
  public static List<String> overriddenOptions(CommandLine program) {
    List<String> names = new ArrayList<>();
    for (ParseResult result = program.getParseResult();
        result != null;
        result = result.subcommand()) {
      for (OptionSpec option : result.matchedOptionsSet()) {
        if (!option.isMultiValue() && Set.copyOf(option.originalStringValues()).size() > 1) {
          names.add(option.longestName());
        }
      }
    }
    return names;
  }

  /**
   * Normalizes options to {@code --name=value}, the form that picocli parses the same way as Go.
   */
  private static List<String> normalizeOptions(CommandSpec spec, List<String> words) {
    List<String> normalized = new ArrayList<>();
    for (Iterator<String> rest = words.iterator(); rest.hasNext(); ) {
      String word = rest.next();
      String[] parts = word.split("=", 2);
      String name = normalizeDashes(parts[0]);
      OptionSpec option = spec.optionsMap().get(name);
      if (word.equals(END_OF_OPTIONS)) {
        normalized.add(DELIMITER);
        rest.forEachRemaining(normalized::add);
      } else if (option == null) {
        normalized.add(word);
      } else if (option.typeInfo().isBoolean()) {
        boolean on =
            parts.length == 1 || OptionValues.parseBoolean(stripDashes(parts[0]), parts[1]);
        normalized.add(name + "=" + on);
      } else if (parts.length == 2 || rest.hasNext()) {
        normalized.add(name + "=" + (parts.length == 2 ? parts[1] : rest.next()));
      } else {
        throw usageError(spec.commandLine(), "flag " + name + " needs a value");
      }
    }
    return normalized;
  }

  /** Normalizes an option to one dash for a single letter, and two dashes for a longer name. */
  private static String normalizeDashes(String word) {
    if (!word.startsWith("-")) {
      return word;
    }
    String name = stripDashes(word);
    return (name.length() == 1 ? "-" : "--") + name;
  }

  private static String stripDashes(String option) {
    return option.substring(option.startsWith("--") ? 2 : 1);
  }

  private static String describe(ParameterException failure, List<String> line) {
    CommandSpec spec = failure.getCommandLine().getCommandSpec();
    // A mistyped option can also cause a missing required option, so report the typo first.
    List<String> unmatched = failure.getCommandLine().getUnmatchedArguments();
    if (failure instanceof UnmatchedArgumentException e) {
      unmatched = e.getUnmatched();
    }
    if (!unmatched.isEmpty()) {
      return describeUnmatched(spec, unmatched.get(0), line);
    }
    if (failure instanceof MissingParameterException e) {
      return fullName(spec)
          + " requires "
          + e.getMissing().stream().map(CommandParser::label).collect(Collectors.joining(" and "));
    }
    // picocli's own message would echo the value.
    ArgSpec argument = failure.getArgSpec();
    return argument == null ? "invalid arguments" : "invalid value for " + label(argument);
  }

  private static String describeUnmatched(CommandSpec spec, String word, List<String> line) {
    boolean mayBeSecret =
        Secrets.hasCredentialOption(line) || fullName(spec).matches("put|user (add|passwd)");
    if (!word.startsWith("-")) {
      return ConfigException.unexpectedArgument(word, mayBeSecret);
    }
    String typed = Secrets.safePrefix(word.split("=", 2)[0]); // the value may be a password
    List<String> known =
        spec.options().stream()
            .filter(option -> !option.hidden())
            .flatMap(option -> Stream.of(option.names()))
            .filter(name -> name.startsWith("--"))
            .map(CommandParser::stripDashes)
            .toList();
    // A password or a value may itself begin with a dash.
    boolean looksLikeFlag = typed.matches("-\\w|--[a-z-]+");
    boolean runsCommand =
        spec.positionalParameters().stream().anyMatch(it -> it.paramLabel().equals("COMMAND"))
            && spec.commandLine().getCommand() instanceof ClientCommand;
    return "unknown flag "
        + (mayBeSecret && !looksLikeFlag ? Hints.NOT_SHOWN : typed)
        + (runsCommand
            ? "; if it belongs to COMMAND, put -- before COMMAND"
            : Suggestions.flagHint(stripDashes(typed), known, "--"));
  }

  /** Returns a command's full name, such as {@code snapshot save}. */
  private static String fullName(CommandSpec spec) {
    return spec.qualifiedName().substring(spec.root().name().length() + 1);
  }

  private static String label(ArgSpec argument) {
    return argument instanceof OptionSpec option
        ? option.longestName() + " " + option.paramLabel()
        : argument.paramLabel();
  }

  private static UsageException usageError(CommandLine command, String reason) {
    CommandSpec spec = command.getCommandSpec();
    return new UsageException(
        reason + " (see " + spec.qualifiedName() + " --help)", spec.exitCodeOnInvalidInput());
  }
}
