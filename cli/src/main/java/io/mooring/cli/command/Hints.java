package io.mooring.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.EtcdError;
import io.mooring.config.Suggestions;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the parts of a message that suggest a correction or the next command to run. */
public final class Hints {

  /** The placeholder for an argument that must not be echoed. */
  public static final String NOT_SHOWN = "(not shown because it may be a secret)";

  private static final int MAX_NAMES = 8;

  private Hints() {}

  /** If the message is the server's "user name is empty" error, appends its cause and the fix. */
  public static String withRemedy(String message) {
    return message.endsWith(EtcdError.USER_EMPTY.text())
        ? message + "; authentication is enabled, so pass credentials with --user or ETCDCTL_USER"
        : message;
  }

  /**
   * Returns the suffix for a "not found" message: the closest known name, and the first few known
   * names. Returns an empty string if no names exist.
   */
  public static String choices(String name, Collection<String> existingNames) {
    List<String> names = existingNames.stream().map(SafeText::of).distinct().sorted().toList();
    if (names.isEmpty()) {
      return "";
    }
    String nearest = Suggestions.hint(name, names, "");
    if (names.size() == 1) {
      return nearest.isEmpty() ? "; available: " + names.get(0) : nearest;
    }
    String list = String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMES)));
    String more = names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "";
    return (nearest.isEmpty() ? "; available: " : nearest + " Available: ") + list + more;
  }

  /**
   * Returns a command line that is safe to paste into a shell.
   *
   * @param command the arguments after {@code mooring} that need no quoting, including options
   * @param operands arbitrary text, which is quoted as needed
   */
  public static String command(String command, String... operands) {
    boolean looksLikeOption = Stream.of(operands).anyMatch(it -> it.startsWith("-"));
    return "mooring "
        + command
        + (looksLikeOption ? " --" : "")
        + Stream.of(operands).map(it -> " " + quote(it)).collect(Collectors.joining());
  }

  /** Quotes text as a single shell word on one line. */
  public static String quote(String text) {
    if (text.matches("[\\w@%+:,./-][\\w@%+=:,./-]*")) {
      return text;
    }
    if (SafeText.message(text).equals(text) && !text.contains("\n") && !text.contains("\t")) {
      return "'" + text.replace("'", "'\\''") + "'";
    }
    return "$'" + HexFormat.of().withPrefix("\\x").formatHex(text.getBytes(UTF_8)) + "'";
  }
}
