package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.dialect.Exchange;
import io.vertx.core.json.JsonObject;
import java.io.StringReader;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** Reads a document in XML into its form in JSON. It refuses a DTD, and so has no entities. */
final class XmlReader {

  private static final int MAX_DEPTH = 8;
  private static final Pattern ESCAPE = Pattern.compile("__|_-|_\\.([0-9a-f]{4})");

  private XmlReader() {}

  /**
   * Returns an object whose only field is the root element.
   *
   * @throws EtcdException if the text is malformed
   */
  static JsonObject read(byte[] xml) {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    // As text, since the parser prints to standard error what it cannot decode.
    String text = new String(xml, UTF_8).replaceFirst("^\uFEFF", "");
    if (text.contains("<!DOCTYPE")) {
      throw Exchange.invalid("the XML must not have a DOCTYPE");
    }
    try {
      XMLStreamReader reader = factory.createXMLStreamReader(new StringReader(text));
      reader.nextTag();
      return JsonObject.of(reader.getLocalName(), element(reader, 0));
    } catch (XMLStreamException e) {
      throw Exchange.invalid("the body is not well-formed XML");
    }
  }

  private static Object element(XMLStreamReader reader, int depth) throws XMLStreamException {
    if (depth > MAX_DEPTH) {
      throw Exchange.invalid("the XML is nested too deeply");
    }
    boolean metadata = reader.getLocalName().equals("metadata");
    JsonObject fields = new JsonObject();
    for (int i = 0; i < reader.getAttributeCount(); i++) {
      fields.put("@" + reader.getAttributeLocalName(i), reader.getAttributeValue(i));
    }
    StringBuilder text = new StringBuilder();
    while (reader.next() != XMLStreamConstants.END_ELEMENT) {
      if (reader.isStartElement()) {
        fields.put(keyOf(reader.getLocalName()), element(reader, depth + 1));
      } else if (reader.isCharacters() || reader.getEventType() == XMLStreamConstants.CDATA) {
        text.append(reader.getText());
      }
    }
    if (fields.isEmpty()) {
      return text.toString();
    }
    return metadata || text.toString().isBlank()
        ? fields
        : fields.put("$", text.toString().strip());
  }

  private static String keyOf(String name) {
    return ESCAPE
        .matcher(name)
        .replaceAll(
            found ->
                Matcher.quoteReplacement(
                    found.group(1) != null
                        ? String.valueOf((char) Integer.parseInt(found.group(1), 16))
                        : found.group().equals("__") ? "_" : "$"));
  }
}
