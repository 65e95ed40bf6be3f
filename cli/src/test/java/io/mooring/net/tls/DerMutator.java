package io.mooring.net.tls;

import io.mooring.fuzz.Mutator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Damages one element of a DER encoding, and corrects the lengths of those around it. Damage to
 * plain bytes would nearly always fail at the outermost length, and never reach an inner parser.
 */
final class DerMutator {

  /** The universal types of certificates, and the tags of their names and optional fields. */
  private static final List<Integer> TAGS =
      List.of(
          0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x0c, 0x12, 0x13, 0x14, 0x16, 0x17, 0x18, 0x1e, 0x1f,
          0x24, 0x30, 0x31, 0x80, 0x81, 0x82, 0x86, 0x87, 0x88, 0xa0, 0xa1, 0xa3, 0xa4);

  private static final int CONSTRUCTED = 0x20;
  private static final int LONG_LENGTH = 0x80;

  private enum Length {
    SHORTEST,
    PADDED,
    INDEFINITE
  }

  /** An element has either content or children. */
  private static final class Element {
    int tag;
    Length length = Length.SHORTEST;
    byte[] content = {};
    List<Element> children = new ArrayList<>();
  }

  /** Where an element stands. */
  private record Place(List<Element> siblings, int index) {
    Element element() {
      return siblings.get(index);
    }
  }

  private DerMutator() {}

  /** Returns a well-formed encoding with one damage. */
  static byte[] damage(byte[] encoding, Mutator mutator) {
    List<Element> top = parse(new Der(encoding));
    List<Place> places = new ArrayList<>();
    addPlaces(top, places);
    damage(mutator.pick(places), mutator.pick(places).element(), mutator);
    return encode(top);
  }

  private static void damage(Place place, Element other, Mutator mutator) {
    Random random = mutator.random();
    Element element = place.element();
    byte[] content = contentOf(element);
    switch (random.nextInt(10)) {
      case 0 -> element.tag = mutator.pick(TAGS);
      case 1 -> element.length = random.nextBoolean() ? Length.PADDED : Length.INDEFINITE;
      case 2 -> place.siblings.remove(place.index);
      case 3 -> place.siblings.add(place.index, element);
      case 4 -> place.siblings.add(place.index + random.nextInt(2), copyOf(other));
      case 5 ->
          Collections.swap(place.siblings, place.index, random.nextInt(place.siblings.size()));
      case 6 -> setContent(element, random.nextBoolean() ? new byte[0] : contentOf(other));
      case 7 -> setContent(element, mutator.damage(content, List.of()));
      default -> {
        if (content.length > 0) {
          content[random.nextInt(content.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        }
        setContent(element, content);
      }
    }
  }

  private static Element copyOf(Element element) {
    Element copy = new Element();
    copy.tag = element.tag;
    copy.content = contentOf(element);
    return copy;
  }

  private static void setContent(Element element, byte[] content) {
    element.children = List.of();
    element.content = content;
  }

  private static List<Element> parse(Der list) {
    List<Element> elements = new ArrayList<>();
    while (list.hasNext()) {
      Der next = list.next();
      Element element = new Element();
      element.tag = next.tag();
      // The octets in a certificate are the values of its extensions, and its key identifiers.
      boolean isExtension = element.tag == Der.OCTETS && !elements.isEmpty();
      if ((element.tag & CONSTRUCTED) != 0 || isExtension) {
        element.children = parse(next);
      } else {
        element.content = next.content();
      }
      elements.add(element);
    }
    return elements;
  }

  private static void addPlaces(List<Element> siblings, List<Place> places) {
    for (int i = 0; i < siblings.size(); i++) {
      places.add(new Place(siblings, i));
      addPlaces(siblings.get(i).children, places);
    }
  }

  private static byte[] contentOf(Element element) {
    return element.children.isEmpty() ? element.content.clone() : encode(element.children);
  }

  private static byte[] encode(List<Element> elements) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Element element : elements) {
      byte[] content = contentOf(element);
      switch (element.length) {
        case SHORTEST -> out.writeBytes(encode(element.tag, content));
        case PADDED -> {
          out.write(element.tag);
          out.write(LONG_LENGTH + 3);
          out.write(content.length >> 16);
          out.write(content.length >> 8);
          out.write(content.length);
          out.writeBytes(content);
        }
        case INDEFINITE -> {
          out.write(element.tag);
          out.write(LONG_LENGTH);
          out.writeBytes(content);
          out.writeBytes(new byte[2]);
        }
      }
    }
    return out.toByteArray();
  }

  /** Returns an element in DER, with any tag and content. */
  static byte[] encode(int tag, byte[] content) {
    try {
      return CertificateDraft.element(tag, content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
