package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.registry.web.Exchange;
import io.vertx.core.json.JsonObject;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Parses an XML document into its JSON form, reversing {@link XmlWriter}. All values are strings.
 * DTDs are rejected, so a document cannot contain entities that expand or reference files.
 */
final class XmlReader {

  private static final int MAX_DEPTH = 8;
  private static final int MAX_DECLARATION_BYTES = 100;
  private static final Pattern DECLARES_LATIN_1 =
      Pattern.compile("<\\?xml[^>]*encoding=[\"']ISO-8859-1[\"']", Pattern.CASE_INSENSITIVE);

  private XmlReader() {}

  /**
   * Returns an object whose only field is the root element.
   *
   * @throws EtcdException if the XML is malformed
   */
  static JsonObject read(byte[] xml) {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    // Decode the bytes first, because the parser prints decoding errors to standard error.
    String text = new String(xml, charsetOf(xml)).replaceFirst("^\uFEFF", "");
    if (text.contains("<!DOCTYPE")) {
      throw Exchange.invalid("the XML must not have a DOCTYPE");
    }
    try {
      XMLStreamReader reader = factory.createXMLStreamReader(new StringReader(text));
      reader.nextTag();
      return JsonObject.of(reader.getLocalName(), readElement(reader, 0));
    } catch (XMLStreamException e) {
      throw Exchange.invalid("the body is not well-formed XML");
    }
  }

  /**
   * Returns UTF-8 unless the document declares ISO-8859-1, the only other encoding that clients
   * use.
   */
  private static Charset charsetOf(byte[] xml) {
    String start = new String(xml, 0, Math.min(xml.length, MAX_DECLARATION_BYTES), ISO_8859_1);
    return DECLARES_LATIN_1.matcher(start).lookingAt() ? ISO_8859_1 : UTF_8;
  }

  /** Reads the element that has just started, as a string or an object. */
  private static Object readElement(XMLStreamReader reader, int depth) throws XMLStreamException {
    if (depth > MAX_DEPTH) {
      throw Exchange.invalid("the XML is nested too deeply");
    }
    boolean isMetadata = reader.getLocalName().equals("metadata");
    JsonObject fields = new JsonObject();
    for (int i = 0; i < reader.getAttributeCount(); i++) {
      fields.put("@" + reader.getAttributeLocalName(i), reader.getAttributeValue(i));
    }
    StringBuilder content = new StringBuilder();
    while (reader.next() != XMLStreamConstants.END_ELEMENT) {
      if (reader.isStartElement()) {
        fields.put(XmlNames.unescape(reader.getLocalName()), readElement(reader, depth + 1));
      } else if (reader.isCharacters() || reader.getEventType() == XMLStreamConstants.CDATA) {
        content.append(reader.getText());
      }
    }
    String text = content.toString();
    if (fields.isEmpty()) {
      return text;
    }
    if (!isMetadata
        && !text.isBlank()) { // skipped in metadata, where "$" would become an ordinary key
      fields.put("$", text.strip());
    }
    return fields;
  }
}
