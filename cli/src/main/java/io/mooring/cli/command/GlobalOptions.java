package io.mooring.cli.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Recognizes the options that may precede a command's name, as in {@code mooring --endpoints URL
 * get KEY}. It does not use picocli, because a member's startup must not load that library.
 */
public final class GlobalOptions {

  /** The only global option that is also a server flag. */
  private static final String CERTS_DIR = "certs-dir";

  /** The only global option that takes no value. The launcher script special-cases it too. */
  private static final String SKIP_TLS_VERIFY = "insecure-skip-tls-verify";

  private static final Set<String> OPTIONS_WITH_VALUE =
      Set.of(
          "endpoints",
          "user",
          "password",
          CERTS_DIR,
          "cacert",
          "cert",
          "key",
          "command-timeout",
          "dial-timeout",
          "write-out",
          "w",
          "namespace",
          "n");

  private GlobalOptions() {}

  /**
   * Returns the index of the first argument that is neither a global option nor an option value.
   */
  public static int firstIndexAfterOptions(List<String> words) {
    int at = 0;
    while (at < words.size()) {
      String word = words.get(at);
      String name = optionName(word);
      if (OPTIONS_WITH_VALUE.contains(name)) {
        at += word.contains("=") ? 1 : 2;
      } else if (name.equals(SKIP_TLS_VERIFY)) {
        at++;
      } else {
        return at;
      }
    }
    return words.size();
  }

  /** Returns whether the program's arguments are for a member rather than for a command. */
  public static boolean startsMember(List<String> words) {
    int at = firstIndexAfterOptions(words);
    // A quoted, unset shell variable produces an empty argument.
    String next = at < words.size() ? words.get(at) : "";
    if (!next.isEmpty() && !next.startsWith("-")) {
      return next.equals("start");
    }
    return at == 0 || optionName(words.get(0)).equals(CERTS_DIR);
  }

  /** Returns a member's arguments with {@code start}, if present, moved to the front. */
  public static List<String> moveStartToFront(List<String> words) {
    List<String> moved = new ArrayList<>(words);
    int at = firstIndexAfterOptions(words);
    if (at < words.size() && words.get(at).equals("start")) {
      moved.add(0, moved.remove(at));
    }
    return moved;
  }

  /**
   * Returns an option's name without its dashes and value, or "" if the argument is not an option.
   */
  private static String optionName(String word) {
    if (!word.startsWith("-")) {
      return "";
    }
    int equals = word.indexOf('=');
    return word.substring(word.startsWith("--") ? 2 : 1, equals < 0 ? word.length() : equals);
  }
}
