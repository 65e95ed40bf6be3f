package io.mooring.config;

import io.mooring.api.error.Secrets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Parses the command line like Go's flag package: {@code --x v} or {@code --x=v}, with one or two
 * dashes. A boolean flag may also be followed by a separate {@code true} or {@code false}. No
 * library is used, because loading one would take a tenth of the startup time.
 */
public final class CommandLineParser {

  /**
   * Prefixes of flags from earlier etcd releases, and of flags passed to etcd's code coverage
   * builds.
   */
  private static final List<String> IGNORED_PREFIXES = List.of("experimental-", "test.");

  /** The action that the command line requests. */
  public enum Action {
    START,
    HELP,
    VERSION
  }

  /**
   * The parsed command line.
   *
   * @param action the requested action
   * @param flags values by flag name; if a flag is repeated, the last value wins, except for {@link
   *     Flag.Kind#PAIRS} flags
   * @param notes messages about flags that were accepted but have no effect
   */
  public record Parsed(Action action, Map<String, String> flags, List<String> notes) {}

  private final List<String> arguments;
  private final Map<String, String> flags = new LinkedHashMap<>();
  private final List<String> notes = new ArrayList<>();
  private Action action = Action.START;
  private int next;

  private CommandLineParser(List<String> arguments) {
    this.arguments = arguments;
  }

  /**
   * Parses the arguments.
   *
   * @throws ConfigException if a flag cannot be parsed (exit code 2) or there is an extra argument
   *     (exit code 1)
   */
  public static Parsed parse(String... args) {
    CommandLineParser parser = new CommandLineParser(List.of(args));
    if (args.length > 0 && args[0].equals("start")) {
      parser.next++;
    }
    while (parser.next < args.length) {
      parser.parseFlag(args[parser.next++]);
    }
    return new Parsed(parser.action, parser.flags, parser.notes);
  }

  private void parseFlag(String argument) {
    // Scripts produce an empty argument for a quoted variable that is unset.
    if (argument.isEmpty() || (argument.equals("--") && next == arguments.size())) {
      return;
    }
    if (!argument.startsWith("-") || argument.equals("-") || argument.equals("--")) {
      throw ConfigException.of(
          // Omit the argument: it may be a password, or part of one that contains a space.
          "unexpected argument at position "
              + next
              + PastedText.hint(argument)
              + "; flags start with --, and values that contain spaces need quotes");
    }
    String dashes = argument.startsWith("--") ? "--" : "-";
    String body = argument.substring(dashes.length());
    int equals = body.indexOf('=');
    String name = equals < 0 ? body : body.substring(0, equals);
    Flag flag = FlagCatalogue.instance().find(name);
    if (flag != null) {
      String value = equals < 0 ? takeValue(flag) : body.substring(equals + 1);
      flags.merge(name, value, (first, last) -> mergeRepeated(name, first, last));
      return;
    }
    switch (name) {
      case "help", "h" -> action = Action.HELP;
      case "version" -> {
        boolean off =
            equals >= 0 && Boolean.FALSE.equals(ValueParser.bool(body.substring(equals + 1)));
        action = off || action == Action.HELP ? action : Action.VERSION;
      }
      default -> handleUnknownFlag(dashes, name, equals < 0);
    }
  }

  /** Merges the values of a flag that is given twice. */
  public static String mergeRepeated(String name, String first, String last) {
    return hasPairs(name) ? first + "\n" + last : last;
  }

  /** Joins several items into one flag value. */
  public static String joinItems(String name, List<String> items) {
    return String.join(hasPairs(name) ? "\n" : ",", items);
  }

  private static boolean hasPairs(String name) {
    Flag flag = FlagCatalogue.instance().find(name);
    return flag != null && flag.kind() == Flag.Kind.PAIRS;
  }

  /**
   * Returns the value of a flag written without "=", consuming the next argument if it is the
   * value.
   */
  private String takeValue(Flag flag) {
    if (flag.kind() == Flag.Kind.SWITCH) {
      return nextIsValue() && ValueParser.bool(arguments.get(next)) != null
          ? arguments.get(next++)
          : "true";
    }
    if (flag.kind() == Flag.Kind.OPTIONAL) {
      return nextIsValue() ? arguments.get(next++) : "";
    }
    if (next == arguments.size()) {
      throw ConfigException.usage("flag --" + flag.name() + " requires a value");
    }
    return arguments.get(next++);
  }

  private void handleUnknownFlag(String dashes, String name, boolean valueMayFollow) {
    if (IGNORED_PREFIXES.stream().noneMatch(name::startsWith)) {
      String hint = Suggestions.flagHint(name, FlagGuess.suggestableFlags(), "--");
      throw ConfigException.usage(
          "unknown flag "
              + ConfigException.quote(dashes + name)
              + PastedText.hint(dashes + name)
              + hint
              + " (see mooring help start)");
    }
    notes.add(
        Secrets.safePrefix(name) + " is accepted but has no effect: not applicable to Mooring");
    if (valueMayFollow && nextIsValue()) {
      next++;
    }
  }

  private boolean nextIsValue() {
    return next < arguments.size() && !arguments.get(next).startsWith("-");
  }
}
