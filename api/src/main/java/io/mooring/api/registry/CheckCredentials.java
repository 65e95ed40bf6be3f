package io.mooring.api.registry;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the credentials of the health checks in an {@link InstanceRecord}, and overwrites them with
 * asterisks. These are a check's header values, its body, and the user info, query and fragment of
 * its URL. They occur in two places:
 *
 * <pre>
 *   checks[].{headers, body, url, id}                  a probe; its ID defaults to its URL
 *   details.checks.ID.Definition.{Header, Body, HTTP}  a check for Consul's external monitors
 * </pre>
 *
 * <p>Masking keeps the length of the text and leaves all other characters alone, so a masked value
 * is valid JSON for every reader that could parse the original.
 */
public final class CheckCredentials {

  private static final Pattern USER_INFO = Pattern.compile("^[^?#]*?:\\\\?/\\\\?/([^/?#]*)@");

  /** In JSON text, a Unicode escape may stand for either delimiter. */
  private static final Pattern QUERY =
      Pattern.compile("(?:[?#]|\\\\u00(?:3[fF]|23))(.*)", Pattern.DOTALL);

  /** The part of a record that a JSON value belongs to. */
  private enum Part {
    RECORD,
    DETAILS,
    CHECKS,
    URL,
    SECRET,
    OTHER;

    Part ofField(String name) {
      String field = name.toLowerCase(Locale.ROOT);
      return switch (this) {
        case RECORD -> field.equals("details") ? DETAILS : DETAILS.ofField(name);
        case DETAILS -> field.equals("checks") ? CHECKS : OTHER;
        case CHECKS, URL ->
            switch (field) {
              case "headers", "header", "body" -> SECRET;
              case "url", "id", "http" -> URL;
              default -> CHECKS;
            };
        case SECRET, OTHER -> this;
      };
    }
  }

  private final JsonParser parser;
  private final StringBuilder masked;
  private boolean hasEndpoints;
  private boolean hasAddress;

  private CheckCredentials(JsonParser parser, String value) {
    this.parser = parser;
    this.masked = new StringBuilder(value);
  }

  /** Returns whether members take health checks from this key, in any namespace. */
  public static boolean mayBeStoredAt(String key) {
    NamespaceKeys keys = NamespaceKeys.ofKey(key);
    return key.startsWith(keys.serving())
        || key.startsWith(keys.standby())
        || key.startsWith(keys.nodes());
  }

  /**
   * Masks a stored value. Anything but a record {@linkplain InstanceRecord#hasClientLayout in the
   * client's layout} is returned unchanged, because it belongs to another application.
   */
  public static String maskRecord(String value) {
    if (!value.contains("\"checks\"")) {
      return value;
    }
    try (JsonParser parser = JsonText.FACTORY.createParser(value.toCharArray())) {
      CheckCredentials record = new CheckCredentials(parser, value);
      if (parser.nextToken() == JsonToken.START_OBJECT) {
        record.maskValue(Part.RECORD);
      }
      return record.hasEndpoints && record.hasAddress ? record.masked.toString() : value;
    } catch (IOException notJson) {
      return value;
    }
  }

  /** Masks the user info, query and fragment of a URL. Other text is returned unchanged. */
  public static String maskUrl(String url) {
    boolean isUrl = url.contains("://") || url.contains(":\\/\\/");
    return isUrl ? maskGroup(QUERY, maskGroup(USER_INFO, url)) : url;
  }

  /** Masks all of a text. */
  public static String maskAll(String secret) {
    return "*".repeat(secret.length());
  }

  private static String maskGroup(Pattern pattern, String text) {
    Matcher found = pattern.matcher(text);
    return found.find()
        ? text.substring(0, found.start(1)) + maskAll(found.group(1)) + text.substring(found.end(1))
        : text;
  }

  /** Masks the value that starts at the parser's current token. */
  private void maskValue(Part part) throws IOException {
    JsonToken token = parser.currentToken();
    if (part == Part.OTHER) {
      parser.skipChildren();
    } else if (token == JsonToken.START_OBJECT) {
      for (String name; (name = parser.nextFieldName()) != null; ) {
        hasEndpoints |= part == Part.RECORD && name.equalsIgnoreCase("endpoints");
        hasAddress |= part == Part.RECORD && name.equalsIgnoreCase("Addr");
        parser.nextToken();
        maskValue(part.ofField(name));
      }
    } else if (token == JsonToken.START_ARRAY) {
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        maskValue(part);
      }
    } else if (token == JsonToken.VALUE_STRING && (part == Part.SECRET || part == Part.URL)) {
      int start = (int) parser.currentTokenLocation().getCharOffset() + 1;
      parser.finishToken();
      int end = (int) parser.currentLocation().getCharOffset() - 1;
      String text = masked.substring(start, end);
      masked.replace(start, end, part == Part.URL ? maskUrl(text) : maskAll(text));
    } else if (token.isNumeric() && part == Part.SECRET) {
      int start = (int) parser.currentTokenLocation().getCharOffset();
      int length = parser.getTextLength();
      masked.replace(start, start + length, "0" + " ".repeat(length - 1));
    }
  }
}
