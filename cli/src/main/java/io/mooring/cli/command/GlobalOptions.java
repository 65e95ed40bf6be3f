package io.mooring.cli.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Recognizes the options that may precede a command's name, as in {@code mooring --endpoints URL
 * get KEY}. It does not use picocli, because a member's startup must not load that library.
 */
public final class GlobalOptions {

  /** The only global option that is also a flag of a member. */
  private static final String CERTS_DIR = "certs-dir";

  /** The launcher script names this one too, because it takes no value. */
  private static final String SWITCH = "insecure-skip-tls-verify";

  private static final Set<String> WITH_VALUE =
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

  /** Returns the index of the first word that is neither a global option nor the value of one. */
  public static int skip(List<String> words) {
    int at = 0;
    while (at < words.size()) {
      String word = words.get(at);
      String name = optionName(word);
      if (WITH_VALUE.contains(name)) {
        at += word.contains("=") ? 1 : 2;
      } else if (name.equals(SWITCH)) {
        at++;
      } else {
        return at;
      }
    }
    return words.size();
  }

  /** Returns whether the program's arguments are for a member rather than for a command. */
  public static boolean startsMember(List<String> words) {
    int at = skip(words);
    // A script turns an unset variable in quotes into an empty word.
    String next = at < words.size() ? words.get(at) : "";
    if (!next.isEmpty() && !next.startsWith("-")) {
      return next.equals("start");
    }
    return at == 0 || optionName(words.get(0)).equals(CERTS_DIR);
  }

  /** Returns a member's arguments with the {@code start} command, if there is one, in front. */
  public static List<String> startFirst(List<String> words) {
    List<String> moved = new ArrayList<>(words);
    int at = skip(words);
    if (at < words.size() && words.get(at).equals("start")) {
      moved.add(0, moved.remove(at));
    }
    return moved;
  }

  /** Returns an option's name without dashes and value, or an empty string for any other word. */
  private static String optionName(String word) {
    if (!word.startsWith("-")) {
      return "";
    }
    int equals = word.indexOf('=');
    return word.substring(word.startsWith("--") ? 2 : 1, equals < 0 ? word.length() : equals);
  }
}
