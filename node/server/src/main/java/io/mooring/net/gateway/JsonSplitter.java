package io.mooring.net.gateway;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits incrementally arriving JSON text into top-level objects. It only counts brackets; {@link
 * JsonDecoder} validates everything else. An object that is too long or too deeply nested is
 * rejected as soon as that is detected, so it never uses more memory than the limit.
 */
final class JsonSplitter {

  /** The maximum nesting depth of objects and arrays. Each nested transaction adds three levels. */
  static final int MAX_DEPTH = 100;

  private final int maxBytes;
  private byte[] text = new byte[0];

  /**
   * Offsets into {@link #text}: the start of the current object, the scan position, and the end of
   * the data.
   */
  private int start;

  private int at;
  private int end;

  private int depth;
  private boolean inString;
  private boolean escaped;

  /**
   * Creates a splitter.
   *
   * @param maxBytes the maximum size of one object
   */
  JsonSplitter(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Appends text, which invalidates the buffers that {@link #next} has returned. */
  void add(Buffer more) {
    int kept = end - start;
    int needed = kept + more.length();
    if (needed > text.length) {
      byte[] larger = new byte[Math.max(needed, 2 * kept)];
      System.arraycopy(text, start, larger, 0, kept);
      text = larger;
    } else if (start > 0) {
      System.arraycopy(text, start, text, 0, kept);
    }
    at -= start;
    start = 0;
    more.getBytes(text, kept);
    end = needed;
  }

  /**
   * Returns the next object, or null if it is not complete yet.
   *
   * @throws io.mooring.api.error.EtcdException if the text cannot be a valid object
   */
  @Nullable ByteBuffer next() {
    while (at < end) {
      byte b = text[at];
      if (depth == 0) {
        start = at;
        if (b != '{' && !isSpace(b)) {
          throw JsonDecoder.invalid("must be a JSON object");
        }
      }
      at++;
      if (inString) {
        inString = escaped || b != '"';
        escaped = !escaped && b == '\\';
      } else if (b == '"') {
        inString = true;
      } else if (b == '{' || b == '[') {
        depth++;
        if (depth > MAX_DEPTH) {
          throw JsonDecoder.invalid("must not be nested deeper than " + MAX_DEPTH + " levels");
        }
      } else if (b == '}' || b == ']') {
        depth--;
        if (depth == 0) {
          ByteBuffer object = ByteBuffer.wrap(text, start, at - start);
          start = at;
          return object;
        }
      }
    }
    if (depth == 0) {
      start = end;
    } else if (end - start > maxBytes) {
      throw tooLong(maxBytes).exception();
    }
    return null;
  }

  /** Returns the heap used by the text buffer. */
  int capacity() {
    return text.length;
  }

  /** Frees the buffer if all of its text has been consumed. */
  void trim() {
    if (start == end) {
      clear();
    }
  }

  /** Drops all text. */
  void clear() {
    text = new byte[0];
    start = 0;
    at = 0;
    end = 0;
  }

  /** Returns whether an object has begun but is not complete yet. */
  boolean hasPartialObject() {
    return depth > 0;
  }

  /** Returns the error for an object that exceeds the size limit. */
  static WireError tooLong(int maxBytes) {
    return new TransportError(
        Code.RESOURCE_EXHAUSTED, "mooring: the request is longer than " + maxBytes + " bytes");
  }

  private static boolean isSpace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }
}
