package io.mooring.config;

import io.mooring.config.Flag.Kind;
import java.io.File;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds text that a user clearly did not mean literally: characters substituted by a word
 * processor, and syntax meant for a shell or a template engine. The descriptions never quote the
 * text, which may be a secret.
 */
final class PastedText {

  private static final String VARIABLE =
      "\\$\\{\\w++(?::[^}]{0,200}+)?}|\\$\\(\\w++\\)|\\$[A-Z][A-Z_0-9]++(?![a-z])"
          + "|%[A-Z][A-Z_]{2,}+%|\\{\\{[^{}]{1,200}+}}|<[A-Za-z][\\w -]{0,200}+>";

  private static final String QUOTED =
      "(?s)\".*\"|'.*'|`.*`|[\u2018\u201c\u201e].*[\u2019\u201d\u201c]";

  private PastedText() {}

  /**
   * Describes the mistake in a value and how to fix it; returns null if there is none.
   *
   * @param rejected whether the value is invalid. Only then is typographic punctuation blamed,
   *     because it is normal in names, paths and keys.
   */
  static @Nullable String describeMistake(Flag flag, String value, boolean rejected) {
    String text = value.strip();
    boolean verbatim = flag.isSecret() || flag.kind() == Kind.FILE;
    if (verbatim && !text.isEmpty() && !text.equals(value)) {
      return "starts or ends with whitespace or a line break; remove it";
    }
    // Most values are simple, and compiling the patterns below would slow down startup.
    if (text.chars().allMatch(PastedText::isOrdinary) && !text.startsWith("--")) {
      return null;
    }
    if (flag.kind() == Kind.FILE && new File(value).exists()) {
      return null;
    }
    if (text.matches(QUOTED)) {
      return "the enclosing quotes are part of the value; remove them";
    }
    // A password may contain any visible character.
    boolean secret = flag.isSecret();
    String badCharacter =
        describeBadCharacter(
            flag.kind() == Kind.PAIRS ? text.replace('\n', ',') : text,
            /* invisibleOnly= */ secret || !rejected);
    if (badCharacter != null) {
      return badCharacter;
    }
    if (secret ? text.matches(VARIABLE) : contains(text, VARIABLE + "|^~(/|$)")) {
      return "is taken literally; Mooring does not expand ~, variables or placeholders";
    }
    if (secret) {
      return null;
    }
    if (contains(text, "\\s#(\\s|$)")) {
      return "the comment is part of the value; move it to a separate line";
    }
    return containsSetting(text)
        ? "contains another setting; check for a missing value, or wrong quotes or indentation"
        : null;
  }

  /** Returns a suffix for a message about a name or an argument; empty if it looks normal. */
  static String hint(String text) {
    String badCharacter = describeBadCharacter(text, /* invisibleOnly= */ false);
    return badCharacter == null ? "" : " (" + badCharacter + ")";
  }

  /**
   * Returns a suffix for a message about malformed YAML; empty if no line has an invisible
   * character outside a comment. The parser takes such a character for text, and fails later.
   */
  static String yamlHint(String yaml) {
    List<String> lines = yaml.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String badCharacter =
          describeBadCharacter(lines.get(i).split("#", 2)[0], /* invisibleOnly= */ true);
      if (badCharacter != null) {
        return " (on line " + (i + 1) + ", " + badCharacter + ")";
      }
    }
    return "";
  }

  private static boolean isOrdinary(int c) {
    return c > ' ' && c <= 'z' && "\"'`$%<".indexOf(c) < 0;
  }

  private static boolean contains(String text, String regex) {
    return Pattern.compile(regex).matcher(text).find();
  }

  private static boolean containsSetting(String text) {
    Matcher name = Pattern.compile("(?:^--|\\s-{0,2})([a-z-]++)([=:]?)").matcher(text);
    while (name.find()) {
      boolean marked = name.group().contains("--") || !name.group(2).isEmpty();
      if (marked && FlagCatalogue.instance().find(name.group(1)) != null) {
        return true;
      }
    }
    return false;
  }

  private static @Nullable String describeBadCharacter(String text, boolean invisibleOnly) {
    for (int i = 0; i < text.length(); i++) {
      String kind = describeInvisible(text.charAt(i));
      if (kind == null && !invisibleOnly) {
        kind = describeTypographic(text.charAt(i));
      }
      if (kind != null) {
        return String.format(
            Locale.ROOT, "character %d is %s; retype the text in plain ASCII", i + 1, kind);
      }
    }
    return null;
  }

  private static @Nullable String describeInvisible(char c) {
    return switch (Character.getType(c)) {
      case Character.SPACE_SEPARATOR -> c == ' ' ? null : "a non-breaking or typographic space";
      case Character.FORMAT -> "an invisible character, such as a zero-width space";
      case Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> "a line separator";
      case Character.CONTROL -> Character.isWhitespace(c) ? null : "a control character";
      default -> null;
    };
  }

  private static @Nullable String describeTypographic(char c) {
    return switch (c) {
      case '\u2018', '\u2019', '\u201a', '\u201c', '\u201d', '\u201e', '\u00ab', '\u00bb' ->
          "a curly quote";
      case '\u2010', '\u2011', '\u2012', '\u2013', '\u2014', '\u2015', '\u2212' ->
          "a typographic dash";
      case '\u2026' -> "an ellipsis";
      case '\uff0c', '\uff0d', '\uff0e', '\uff0f', '\uff1a', '\uff1d' -> "full-width punctuation";
      default -> null;
    };
  }
}
