package io.mooring.cli;

import io.mooring.config.ConfigException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The words after a command such as {@code mooring cert}. Flags are written {@code --name value},
 * {@code --name=value}, or with one dash.
 *
 * @param arguments the words that are not flags
 * @param flags values by names; {@code true} or {@code false} for a switch
 * @param rest everything after {@code --}
 */
record CommandWords(List<String> arguments, Map<String, String> flags, List<String> rest) {

  /**
   * Parses the words.
   *
   * @param command named in errors
   * @param valued flags that need a value
   * @param switches flags without a value
   * @throws ConfigException names a flag that is unknown or has no value
   */
  static CommandWords parse(
      String command, List<String> words, Set<String> valued, Set<String> switches) {
    List<String> arguments = new ArrayList<>();
    Map<String, String> flags = new HashMap<>();
    for (int i = 0; i < words.size(); i++) {
      String word = words.get(i);
      if (word.equals("--")) {
        return new CommandWords(arguments, flags, words.subList(i + 1, words.size()));
      }
      if (!word.startsWith("-")) {
        arguments.add(word);
        continue;
      }
      String[] parts = word.replaceFirst("^--?", "").split("=", 2);
      String name = parts[0];
      if (switches.contains(name)) {
        flags.put(name, parts.length == 1 ? "true" : switchValue(name, parts[1]));
      } else if (!valued.contains(name)) {
        throw ConfigException.usage(
            "unknown flag --%s (see mooring %s --help)".formatted(name, command));
      } else if (parts.length == 2) {
        flags.put(name, parts[1]);
      } else if (++i < words.size()) {
        flags.put(name, words.get(i));
      } else {
        throw ConfigException.usage("flag --" + name + " needs a value");
      }
    }
    return new CommandWords(arguments, flags, List.of());
  }

  /** Reads the value of a switch in the spellings of Go, as in {@code --skip-hash-check=true}. */
  private static String switchValue(String name, String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "t", "1" -> "true";
      case "false", "f", "0" -> "false";
      default -> throw ConfigException.rule(name, text, "must be true or false");
    };
  }

  /** Returns whether a switch is on. */
  boolean isOn(String name) {
    return "true".equals(flags.get(name));
  }

  /** Returns the value of a flag as a number; {@code absent} if it is not given. */
  int number(String name, int min, int max, int absent) {
    String text = flags.get(name);
    return text == null ? absent : number(name, text, min, max);
  }

  /** Parses a number. */
  static int number(String name, String text, int min, int max) {
    try {
      int number = Integer.parseInt(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Refused below, like a number out of range.
    }
    throw ConfigException.rule(name, text, "must be a number from " + min + " to " + max);
  }
}
