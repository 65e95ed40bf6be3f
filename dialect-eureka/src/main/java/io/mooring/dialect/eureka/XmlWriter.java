package io.mooring.dialect.eureka;

import io.vertx.core.json.JsonObject;
import java.util.HexFormat;
import java.util.Map;

/** Writes a document as XML, from its form in JSON. */
final class XmlWriter {

  private XmlWriter() {}

  static void element(StringBuilder out, String name, Object value) {
    out.append('<').append(name);
    if (!(value instanceof JsonObject object)) {
      text(out.append('>'), value.toString());
    } else if (name.equals("metadata")) {
      metadata(out.append('>'), object);
    } else {
      for (Map.Entry<String, Object> field : object) {
        if (field.getKey().startsWith("@")) {
          out.append(' ').append(field.getKey().substring(1)).append("=\"");
          text(out, field.getValue().toString()).append('"');
        }
      }
      children(out.append('>'), object);
    }
    out.append("</").append(name).append('>');
  }

  private static void children(StringBuilder out, JsonObject object) {
    for (Map.Entry<String, Object> field : object) {
      String name = field.getKey();
      if (name.equals("$")) {
        text(out, field.getValue().toString());
      } else if (!name.startsWith("@")) {
        element(out, name.equals("overriddenStatus") ? "overriddenstatus" : name, field.getValue());
      }
    }
  }

  private static void metadata(StringBuilder out, JsonObject entries) {
    for (Map.Entry<String, Object> entry : entries) {
      if (!entry.getKey().isEmpty()) {
        element(out, nameOf(entry.getKey()), entry.getValue().toString());
      }
    }
  }

  /** Escapes a key as Eureka does: users' rules for relabeling have its doubled underscores. */
  private static String nameOf(String key) {
    StringBuilder name = new StringBuilder();
    for (int i = 0; i < key.length(); i++) {
      char c = key.charAt(i);
      boolean letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
      if (c == '_' || c == '$') {
        name.append(c == '_' ? "__" : "_-");
      } else if (letter || (i > 0 && (c == '-' || c == '.' || (c >= '0' && c <= '9')))) {
        name.append(c);
      } else {
        name.append("_.").append(HexFormat.of().toHexDigits(c));
      }
    }
    return name.toString();
  }

  /** Drops what XML 1.0 forbids, since one such character breaks a whole list. */
  private static StringBuilder text(StringBuilder out, String text) {
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      i += Character.charCount(c);
      switch (c) {
        case '<' -> out.append("&lt;");
        case '>' -> out.append("&gt;");
        case '&' -> out.append("&amp;");
        case '"' -> out.append("&quot;");
        case '\r' -> out.append("&#xd;");
        case '\t', '\n' -> out.append((char) c);
        default -> {
          if ((c >= ' ' && c < 0xD800) || (c >= 0xE000 && c <= 0xFFFD) || c > 0xFFFF) {
            out.appendCodePoint(c);
          }
        }
      }
    }
    return out;
  }
}
