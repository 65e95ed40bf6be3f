package io.mooring.testkit.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The protocol between a test and its child JVM, over the child's standard input and output. The
 * JVM itself may also print there, so each message is a line that starts with a marker, followed by
 * the URL-encoded strings that {@link WordCodec} produces.
 *
 * <p>A call consists of a {@code ClusterControl} method name and its arguments. The response is
 * {@link #RETURNED} and the result, or {@link #REJECTED} or {@link #FAILED} and an error message.
 */
final class ChildProtocol {

  static final String RETURNED = "returned";

  /** Represents an {@link IllegalArgumentException}. */
  static final String REJECTED = "refused";

  /** Represents an {@link IllegalStateException}. */
  static final String FAILED = "failed";

  private static final String MARKER = "mooring-testkit: ";

  private final BufferedReader in;
  private final OutputStream out;
  private final Consumer<String> otherLines;

  /**
   * Creates one end of the connection.
   *
   * @param otherLines receives the lines that are not protocol messages
   */
  ChildProtocol(InputStream in, OutputStream out, Consumer<String> otherLines) {
    this.in = new BufferedReader(new InputStreamReader(in, UTF_8));
    this.out = out;
    this.otherLines = otherLines;
  }

  void send(List<String> words) throws IOException {
    String line =
        words.stream()
            .map(word -> URLEncoder.encode(word, UTF_8))
            .collect(Collectors.joining(" ", "\n" + MARKER, "\n"));
    out.write(line.getBytes(UTF_8));
    out.flush();
  }

  /** Waits for the next message. Returns null once the other end has closed. */
  @Nullable Iterator<String> receive() throws IOException {
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      if (line.startsWith(MARKER)) {
        return Arrays.stream(line.substring(MARKER.length()).split(" ", -1))
            .map(word -> URLDecoder.decode(word, UTF_8))
            .iterator();
      } else if (!line.isEmpty()) {
        otherLines.accept(line);
      }
    }
    return null;
  }
}
