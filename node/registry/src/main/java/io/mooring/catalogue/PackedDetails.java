package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Packs an instance's version, URLs and metadata into one byte array, and unpacks them on demand.
 * As strings in a list and a map, they would use four times as much heap.
 *
 * <pre>
 *  version   number of URLs   URL ...   (key value) ...
 * </pre>
 *
 * Numbers are varints, and each string is its length followed by its UTF-8 bytes.
 */
final class PackedDetails {

  private final byte[] bytes;
  private int position;

  private PackedDetails(byte[] bytes) {
    this.bytes = bytes;
  }

  static byte[] pack(String version, List<String> urls, Map<String, String> metadata) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(128);
    write(out, version);
    write(out, urls.size());
    urls.forEach(url -> write(out, url));
    metadata.forEach((key, value) -> {
      write(out, key);
      write(out, value);
    });
    return out.toByteArray();
  }

  private static void write(ByteArrayOutputStream out, String text) {
    byte[] utf8 = text.getBytes(UTF_8);
    write(out, utf8.length);
    out.writeBytes(utf8);
  }

  private static void write(ByteArrayOutputStream out, int number) {
    int rest = number;
    for (; rest >= 0x80; rest >>>= 7) {
      out.write(rest | 0x80);
    }
    out.write(rest);
  }

  static String version(byte[] packed) {
    return new PackedDetails(packed).readText();
  }

  static List<String> urls(byte[] packed) {
    PackedDetails in = new PackedDetails(packed);
    in.skipText();
    List<String> urls = new ArrayList<>();
    for (int left = in.readVarint(); left > 0; left--) {
      urls.add(in.readText());
    }
    return urls;
  }

  static Map<String, String> metadata(byte[] packed) {
    Map<String, String> metadata = new LinkedHashMap<>();
    for (PackedDetails in = atMetadata(packed); in.position < packed.length; ) {
      metadata.put(in.readText(), in.readText());
    }
    return metadata;
  }

  /** Returns whether the metadata contains an entry, without unpacking it. */
  static boolean hasMetadata(byte[] packed, byte[] key, byte[] value) {
    for (PackedDetails in = atMetadata(packed); in.position < packed.length; in.skipText()) {
      if (in.textEquals(key)) {
        return in.textEquals(value);
      }
    }
    return false;
  }

  /**
   * Returns one metadata value without unpacking the others, or an empty string if it is absent.
   */
  static String metadataValue(byte[] packed, byte[] key) {
    for (PackedDetails in = atMetadata(packed); in.position < packed.length; in.skipText()) {
      if (in.textEquals(key)) {
        return in.readText();
      }
    }
    return "";
  }

  /** Returns whether the version, a URL or a metadata value matches. Builds no list or map. */
  static boolean anyValueMatches(byte[] packed, Predicate<String> test) {
    PackedDetails in = new PackedDetails(packed);
    boolean found = test.test(in.readText());
    for (int urls = in.readVarint(); urls > 0 && !found; urls--) {
      found = test.test(in.readText());
    }
    while (!found && in.position < packed.length) {
      in.skipText();
      found = test.test(in.readText());
    }
    return found;
  }

  private static PackedDetails atMetadata(byte[] packed) {
    PackedDetails in = new PackedDetails(packed);
    in.skipText();
    for (int urls = in.readVarint(); urls > 0; urls--) {
      in.skipText();
    }
    return in;
  }

  private int readVarint() {
    int number = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[position++];
      number |= (next & 0x7f) << shift;
      if (next >= 0) {
        return number;
      }
    }
  }

  /** Skips a string, and returns the offset of its first byte. */
  private int skipText() {
    int length = readVarint();
    position += length;
    return position - length;
  }

  private String readText() {
    int start = skipText();
    return new String(bytes, start, position - start, UTF_8);
  }

  private boolean textEquals(byte[] text) {
    int start = skipText();
    return Arrays.equals(bytes, start, position, text, 0, text.length);
  }
}
