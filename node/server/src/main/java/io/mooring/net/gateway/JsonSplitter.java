package io.mooring.net.gateway;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the objects in JSON text that arrives piece by piece. It only counts brackets; {@link
 * JsonDecoder} checks everything else. An object that is too long or too deep is refused as soon as
 * that is known, so it never takes more memory than the limit.
 */
final class JsonSplitter {

  /** The deepest nesting of objects and lists. A transaction in a transaction adds three levels. */
  static final int MAX_DEPTH = 100;

  private final int maxBytes;
  private byte[] text = new byte[0];

  /** Where the present object begins, up to where it was read, and where the text ends. */
  private int start;

  private int at;
  private int end;

  private int depth;
  private boolean inString;
  private boolean escaped;

  /**
   * Creates a splitter.
   *
   * @param maxBytes the longest object
   */
  JsonSplitter(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Appends text. Objects that {@link #next} has returned are no longer valid. */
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
   * Returns the next object, or null if its end has not arrived.
   *
   * @throws io.mooring.api.error.EtcdException if there can be no valid object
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

  /** Returns the heap that the text takes. */
  int capacity() {
    return text.length;
  }

  /** Frees the text if all of it was returned. */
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

  /** Whether an object has begun whose end has not arrived. */
  boolean incomplete() {
    return depth > 0;
  }

  /** Returns the error for an object above the limit. */
  static WireError tooLong(int maxBytes) {
    return new TransportError(
        Code.RESOURCE_EXHAUSTED, "mooring: the request is longer than " + maxBytes + " bytes");
  }

  private static boolean isSpace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }
}
