package io.mooring.registry.web;

import io.vertx.core.buffer.Buffer;

/**
 * Estimates the cost of parsing a JSON text, in one pass that builds no tree. The length alone is a
 * poor guide, because the three bytes of {@code {},} become a hundred on the heap.
 *
 * @param heapBytes an upper estimate of the parsed tree's size
 * @param depth the maximum nesting depth of objects and arrays
 */
record JsonParseCost(long heapBytes, int depth) {

  /** The heap size of a map or list, its backing array and its Vert.x wrapper. */
  private static final int CONTAINER_BYTES = 176;

  /** The heap size of a string or boxed number, and its map entry. */
  private static final int VALUE_BYTES = 80;

  /**
   * Scans a text. It need not be well-formed, because the parser stops at the first error anyway.
   */
  static JsonParseCost of(Buffer text) {
    long heapBytes = 2L * text.length(); // one non-Latin-1 character doubles a string's size
    int depth = 0;
    int maxDepth = 0;
    boolean inString = false;
    boolean escaped = false;
    byte[] bytes = text.getBytes(); // cheaper than a bounds-checked read of each byte
    int at = 0;
    while (at < bytes.length) {
      byte next = bytes[at++];
      if (inString) {
        inString = escaped || next != '"';
        escaped = !escaped && next == '\\';
      } else if (next == '"') {
        inString = true;
      } else if (next == '/') {
        at = skipComment(bytes, at);
      } else if (next == '{' || next == '[') {
        heapBytes += CONTAINER_BYTES;
        maxDepth = Math.max(maxDepth, ++depth);
      } else if (next == '}' || next == ']') {
        depth--;
      } else if (next == ',' || next == ':') {
        heapBytes += VALUE_BYTES;
      }
    }
    return new JsonParseCost(heapBytes, maxDepth);
  }

  /**
   * Skips a comment. The parser allows comments, and quotes and brackets inside them must be
   * ignored.
   */
  private static int skipComment(byte[] text, int afterSlash) {
    for (int at = afterSlash + 1; at < text.length; at++) {
      boolean isCommentEnd =
          text[afterSlash] == '*'
              ? text[at] == '/' && text[at - 1] == '*' && at > afterSlash + 1
              : text[at] == '\n' || text[at] == '\r';
      if (isCommentEnd) {
        return at + 1;
      }
    }
    return text.length;
  }
}
