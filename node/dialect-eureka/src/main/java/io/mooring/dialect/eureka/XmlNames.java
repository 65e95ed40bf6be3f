package io.mooring.dialect.eureka;

import java.util.HexFormat;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts between metadata keys and XML element names, as a Eureka server does. Prometheus and the
 * Python client do not decode these names, so users' relabeling rules depend on the exact escapes.
 *
 * <pre>
 *   _                                      __
 *   $                                      _-
 *   a character invalid at its position    _. and four hexadecimal digits
 * </pre>
 */
final class XmlNames {

  private static final Pattern ESCAPE = Pattern.compile("__|_-|_\\.[0-9a-f]{4}");

  /**
   * The ranges of letters that every edition of XML allows in names, as pairs of first and last
   * characters. Eureka also leaves some rarer letters unescaped.
   */
  private static final String LETTER_RANGES = "azAZÀÖØöøıĴľŁňŊžΑΡΣώАяぁゔァヺ一龥가힣";

  private XmlNames() {}

  static String escape(String key) {
    StringBuilder name = new StringBuilder();
    for (int i = 0; i < key.length(); i++) {
      char c = key.charAt(i);
      if (c == '_') {
        name.append("__");
      } else if (c == '$') {
        name.append("_-");
      } else if (isLetter(c) || (i > 0 && mayFollowLetter(c))) {
        name.append(c);
      } else {
        name.append("_.").append(HexFormat.of().toHexDigits(c));
      }
    }
    return name.toString();
  }

  private static boolean isLetter(char c) {
    for (int i = 0; i < LETTER_RANGES.length(); i += 2) {
      if (c >= LETTER_RANGES.charAt(i) && c <= LETTER_RANGES.charAt(i + 1)) {
        return true;
      }
    }
    return false;
  }

  private static boolean mayFollowLetter(char c) {
    return c == '-' || c == '.' || (c >= '0' && c <= '9');
  }

  static String unescape(String name) {
    return ESCAPE.matcher(name).replaceAll(found -> Matcher.quoteReplacement(characterOf(found)));
  }

  private static String characterOf(MatchResult escape) {
    String text = escape.group();
    return switch (text) {
      case "__" -> "_";
      case "_-" -> "$";
      default -> String.valueOf((char) HexFormat.fromHexDigits(text.substring("_.".length())));
    };
  }
}
