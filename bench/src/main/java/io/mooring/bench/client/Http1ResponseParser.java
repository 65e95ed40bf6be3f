package io.mooring.bench.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Locale;

/** Finds the response boundaries on one HTTP/1.1 connection, skipping the bodies. */
final class Http1ResponseParser {

  private enum Part {
    STATUS,
    HEADERS,
    BODY,
    CHUNK_SIZE,
    CHUNK,
    TRAILERS
  }

  private final StringBuilder line = new StringBuilder();
  private Part part = Part.STATUS;
  private long leftBytes;
  private boolean chunked;
  private boolean closing;
  private int status;

  /** Returns the status of the last response. */
  int status() {
    return status;
  }

  /** Returns whether the last response had {@code Connection: close}. */
  boolean closing() {
    return closing;
  }

  /** Consumes bytes up to the end of a response, and returns whether the response is complete. */
  boolean read(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      if (part == Part.BODY || part == Part.CHUNK ? skip(bytes) : readLine(bytes)) {
        part = Part.STATUS;
        return true;
      }
    }
    return false;
  }

  private boolean skip(ByteBuffer bytes) {
    int count = (int) Math.min(leftBytes, bytes.remaining());
    bytes.position(bytes.position() + count);
    leftBytes -= count;
    if (leftBytes == 0 && part == Part.CHUNK) {
      part = Part.CHUNK_SIZE;
    }
    return leftBytes == 0 && part == Part.BODY;
  }

  private boolean readLine(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      char next = (char) (bytes.get() & 0xff);
      if (next == '\n') {
        String text = line.toString().strip().toLowerCase(Locale.ROOT);
        line.setLength(0);
        try {
          return onLine(text);
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
          throw new IOException("the response is not valid HTTP/1.1", e);
        }
      }
      line.append(next);
    }
    return false;
  }

  private boolean onLine(String text) {
    switch (part) {
      case STATUS -> {
        status = Integer.parseInt(text, "HTTP/1.1 ".length(), "HTTP/1.1 200".length(), 10);
        chunked = false;
        closing = false;
        part = Part.HEADERS;
      }
      case HEADERS -> {
        if (text.isEmpty()) {
          part = chunked ? Part.CHUNK_SIZE : Part.BODY;
          return !chunked && leftBytes == 0;
        } else if (text.startsWith("content-length:")) {
          leftBytes = Long.parseLong(text.substring(text.indexOf(':') + 1).strip());
        }
        chunked |= text.startsWith("transfer-encoding:");
        closing |= text.startsWith("connection:") && text.endsWith("close");
      }
      case CHUNK_SIZE -> {
        long size = Long.parseLong(text, 16);
        leftBytes = size == 0 ? 0 : size + "\r\n".length();
        part = size == 0 ? Part.TRAILERS : Part.CHUNK;
      }
      default -> {
        return text.isEmpty();
      }
    }
    return false;
  }
}
