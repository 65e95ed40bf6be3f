package io.mooring.loadclient;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Locale;

/** Finds the response boundaries on one HTTP/1.1 connection, skipping the bodies. */
final class Http1ResponseParser {

  private enum State {
    STATUS,
    HEADERS,
    BODY,
    CHUNK_SIZE,
    CHUNK,
    TRAILERS
  }

  private final StringBuilder line = new StringBuilder();
  private State state = State.STATUS;
  private long remainingBytes;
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
      if (state == State.BODY || state == State.CHUNK ? skip(bytes) : readLine(bytes)) {
        state = State.STATUS;
        return true;
      }
    }
    return false;
  }

  private boolean skip(ByteBuffer bytes) {
    int count = (int) Math.min(remainingBytes, bytes.remaining());
    bytes.position(bytes.position() + count);
    remainingBytes -= count;
    if (remainingBytes == 0 && state == State.CHUNK) {
      state = State.CHUNK_SIZE;
    }
    return remainingBytes == 0 && state == State.BODY;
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
    switch (state) {
      case STATUS -> {
        status = Integer.parseInt(text, "HTTP/1.1 ".length(), "HTTP/1.1 200".length(), 10);
        chunked = false;
        closing = false;
        state = State.HEADERS;
      }
      case HEADERS -> {
        if (text.isEmpty()) {
          state = chunked ? State.CHUNK_SIZE : State.BODY;
          return !chunked && remainingBytes == 0;
        } else if (text.startsWith("content-length:")) {
          remainingBytes = Long.parseLong(text.substring(text.indexOf(':') + 1).strip());
        }
        chunked |= text.startsWith("transfer-encoding:");
        closing |= text.startsWith("connection:") && text.endsWith("close");
      }
      case CHUNK_SIZE -> {
        long size = Long.parseLong(text, 16);
        remainingBytes = size == 0 ? 0 : size + "\r\n".length();
        state = size == 0 ? State.TRAILERS : State.CHUNK;
      }
      default -> {
        return text.isEmpty();
      }
    }
    return false;
  }
}
