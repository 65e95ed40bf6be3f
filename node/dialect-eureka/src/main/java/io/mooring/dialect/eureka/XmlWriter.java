package io.mooring.dialect.eureka;

import io.vertx.core.json.JsonObject;
import java.util.Map;

/**
 * Writes a document's JSON form as XML. Each field becomes a child element, with these exceptions:
 *
 * <pre>
 *   "@enabled": "true"     an attribute
 *   "$": 8080              the element's text
 *   "overriddenStatus"     written in lowercase
 *   a "metadata" key       always a child element, named by {@link XmlNames}
 * </pre>
 */
final class XmlWriter {

  private XmlWriter() {}

  static void writeElement(StringBuilder out, String name, Object value) {
    out.append('<').append(name);
    if (!(value instanceof JsonObject object)) {
      writeText(out.append('>'), value.toString());
    } else if (name.equals("metadata")) {
      writeMetadata(out.append('>'), object);
    } else {
      writeAttributes(out, object);
      writeChildren(out.append('>'), object);
    }
    out.append("</").append(name).append('>');
  }

  private static void writeAttributes(StringBuilder out, JsonObject object) {
    for (Map.Entry<String, Object> field : object) {
      if (field.getKey().startsWith("@")) {
        out.append(' ').append(field.getKey().substring(1)).append("=\"");
        writeText(out, field.getValue().toString());
        out.append('"');
      }
    }
  }

  private static void writeChildren(StringBuilder out, JsonObject object) {
    for (Map.Entry<String, Object> field : object) {
      String name = field.getKey();
      if (name.equals("$")) {
        writeText(out, field.getValue().toString());
      } else if (name.equals("overriddenStatus")) {
        writeElement(out, "overriddenstatus", field.getValue());
      } else if (!name.startsWith("@")) {
        writeElement(out, name, field.getValue());
      }
    }
  }

  private static void writeMetadata(StringBuilder out, JsonObject entries) {
    for (Map.Entry<String, Object> entry : entries) {
      if (!entry.getKey().isEmpty()) {
        writeElement(out, XmlNames.escape(entry.getKey()), entry.getValue().toString());
      }
    }
  }

  /**
   * Escapes text, and drops the characters that XML 1.0 forbids, because a single one would make
   * the whole list unparsable.
   */
  private static void writeText(StringBuilder out, String text) {
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      i += Character.charCount(c);
      switch (c) {
        case '<' -> out.append("&lt;");
        case '>' -> out.append("&gt;");
        case '&' -> out.append("&amp;");
        case '"' -> out.append("&quot;");
        case '\r' -> out.append("&#xd;");
        default -> {
          if (isAllowed(c)) {
            out.appendCodePoint(c);
          }
        }
      }
    }
  }

  private static boolean isAllowed(int c) {
    return c == '\t'
        || c == '\n'
        || (c >= ' ' && c < 0xD800)
        || (c >= 0xE000 && c <= 0xFFFD)
        || c > 0xFFFF;
  }
}
