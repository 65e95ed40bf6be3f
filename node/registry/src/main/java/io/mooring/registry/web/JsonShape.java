package io.mooring.registry.web;

import io.vertx.core.buffer.Buffer;

/**
 * What a JSON text will cost when it is parsed, found in one pass that builds no tree. Three bytes
 * of {@code {},} become a hundred on the heap, so the length of a body says little.
 *
 * @param heapBytes an upper estimate of the parsed tree
 * @param depth the deepest nesting of objects and arrays
 */
record JsonShape(long heapBytes, int depth) {

  /** A map or a list with its table, and the wrapper that Vert.x puts around it. */
  private static final int CONTAINER_BYTES = 176;

  /** A string or a boxed number, with its entry in a map. */
  private static final int VALUE_BYTES = 80;

  /** Scans a text, which need not be well-formed: the parser stops at its first fault. */
  static JsonShape of(Buffer text) {
    long heapBytes = 2L * text.length(); // one character beyond Latin-1 doubles a string
    int depth = 0;
    int maxDepth = 0;
    boolean inString = false;
    boolean escaped = false;
    byte[] bytes = text.getBytes(); // a copy costs less than a checked read of each byte
    int at = 0;
    while (at < bytes.length) {
      byte next = bytes[at++];
      if (inString) {
        inString = escaped || next != '"';
        escaped = !escaped && next == '\\';
      } else if (next == '"') {
        inString = true;
      } else if (next == '/') {
        at = afterComment(bytes, at);
      } else if (next == '{' || next == '[') {
        heapBytes += CONTAINER_BYTES;
        maxDepth = Math.max(maxDepth, ++depth);
      } else if (next == '}' || next == ']') {
        depth--;
      } else if (next == ',' || next == ':') {
        heapBytes += VALUE_BYTES;
      }
    }
    return new JsonShape(heapBytes, maxDepth);
  }

  /** The parser allows comments, and a quote or a bracket in one means nothing. */
  private static int afterComment(byte[] text, int afterSlash) {
    for (int at = afterSlash + 1; at < text.length; at++) {
      boolean ends =
          text[afterSlash] == '*'
              ? text[at] == '/' && text[at - 1] == '*' && at > afterSlash + 1
              : text[at] == '\n' || text[at] == '\r';
      if (ends) {
        return at + 1;
      }
    }
    return text.length;
  }
}
