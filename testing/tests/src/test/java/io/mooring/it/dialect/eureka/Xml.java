package io.mooring.it.dialect.eureka;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;

/** Converts between XML and its form in JSON, with none of the code that is being tested. */
final class Xml {

  private Xml() {}

  /** Writes an element. The field {@code $} is its text, and one with {@code @} an attribute. */
  static String write(String name, Object value) {
    if (!(value instanceof JsonObject object)) {
      return "<%1$s>%2$s</%1$s>".formatted(name, escape(value));
    }
    StringBuilder attributes = new StringBuilder();
    StringBuilder content = new StringBuilder();
    for (Map.Entry<String, Object> field : object) {
      String key = field.getKey();
      if (key.startsWith("@")) {
        attributes.append(" %s=\"%s\"".formatted(key.substring(1), field.getValue()));
      } else if (key.equals("$")) {
        content.append(field.getValue());
      } else if (field.getValue() != null) {
        content.append(write(key.replace("_", "__").replace(" ", "_.0020"), field.getValue()));
      }
    }
    return "<%1$s%2$s>%3$s</%1$s>".formatted(name, attributes, content);
  }

  private static String escape(Object text) {
    return text.toString().replace("&", "&amp;").replace("<", "&lt;");
  }

  /** Reads a document. Names keep their escapes, which users of Prometheus see. */
  static JsonObject read(String xml) {
    try {
      Element root =
          DocumentBuilderFactory.newDefaultInstance()
              .newDocumentBuilder()
              .parse(new InputSource(new StringReader(xml)))
              .getDocumentElement();
      return JsonObject.of(root.getTagName(), read(root));
    } catch (IOException | ParserConfigurationException | SAXException e) {
      throw new AssertionError("not XML: " + xml, e);
    }
  }

  private static JsonObject read(Element element) {
    JsonObject fields = new JsonObject();
    for (int i = 0; i < element.getAttributes().getLength(); i++) {
      Node attribute = element.getAttributes().item(i);
      fields.put("@" + attribute.getNodeName(), attribute.getNodeValue());
    }
    for (Node node = element.getFirstChild(); node != null; node = node.getNextSibling()) {
      if (node instanceof Element child) {
        add(fields, child);
      } else if (!node.getTextContent().isBlank()) {
        fields.put("$", node.getTextContent());
      }
    }
    return fields;
  }

  private static void add(JsonObject fields, Element child) {
    String name = child.getTagName();
    JsonObject value = read(child);
    if (name.equals("application") || name.equals("instance")) {
      fields.put(name, fields.getJsonArray(name, new JsonArray()).add(value));
    } else if (value.isEmpty() && !name.equals("metadata")) {
      fields.put(name, "");
    } else {
      fields.put(name, value.size() == 1 && value.containsKey("$") ? value.getValue("$") : value);
    }
  }
}
