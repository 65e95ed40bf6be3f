package io.mooring.net.tls;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A block in a PEM file.
 *
 * @param type the block type, such as {@code CERTIFICATE}
 * @param headers header lines, such as {@code Proc-Type: 4,ENCRYPTED}
 * @param base64 the content
 */
record PemBlock(String type, List<String> headers, String base64) {

  private static final String BEGIN = "-----BEGIN ";
  private static final String DASHES = "-----";

  /**
   * The UTF-8 byte order mark, with one char per byte. It can appear in the middle of concatenated
   * files.
   */
  private static final String BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

  /**
   * Returns the blocks in a text. As in Go, everything else is skipped, including unterminated
   * blocks. Blocks are decoded lazily, so an irrelevant malformed block does not invalidate the
   * file.
   */
  static List<PemBlock> parse(String text) {
    List<PemBlock> blocks = new ArrayList<>();
    @Nullable String type = null;
    List<String> headers = new ArrayList<>();
    StringBuilder base64 = new StringBuilder();
    for (String rawLine : text.replace(BYTE_ORDER_MARK, "").lines().toList()) {
      String line = rawLine.stripTrailing();
      if (line.startsWith(BEGIN) && line.endsWith(DASHES)) {
        type = line.substring(BEGIN.length(), line.length() - DASHES.length());
        headers.clear();
        base64.setLength(0);
      } else if (type != null && line.startsWith("-----END " + type + DASHES)) {
        blocks.add(new PemBlock(type, List.copyOf(headers), base64.toString()));
        type = null;
      } else if (line.contains(":")) {
        headers.add(line);
      } else {
        base64.append(line);
      }
    }
    return blocks;
  }

  /**
   * Decodes the content.
   *
   * @throws IllegalArgumentException if it is not valid Base64
   */
  byte[] der() {
    return Base64.getDecoder().decode(base64.replaceAll("\\s", ""));
  }

  boolean isEncrypted() {
    return type.startsWith("ENCRYPTED ") || headers.stream().anyMatch(h -> h.contains("ENCRYPTED"));
  }
}
