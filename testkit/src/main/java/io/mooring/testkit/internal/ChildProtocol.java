package io.mooring.testkit.internal;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The messages between a test and its child JVM, over the child's standard input and output. A JVM
 * may print there, too, so a message is a line with a mark: a serialized object in Base64. Nobody
 * else can write to these pipes.
 */
final class ChildProtocol {

  private static final String MARK = "mooring-testkit:";

  /** A call of a method of {@code ClusterControl}. */
  record Call(String method, List<Object> arguments) implements Serializable {}

  /** The result of a call: its value, or the exception to throw. */
  record Reply(@Nullable Object value, @Nullable Failure failure) implements Serializable {}

  /** An exception as text, since the test cannot load the classes of its causes. */
  record Failure(boolean badArgument, String message) implements Serializable {}

  private final BufferedReader in;
  private final OutputStream out;
  private final Consumer<String> otherLines;

  /**
   * Creates one end.
   *
   * @param otherLines takes the lines that are no messages
   */
  ChildProtocol(InputStream in, OutputStream out, Consumer<String> otherLines) {
    this.in = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    this.out = out;
    this.otherLines = otherLines;
  }

  void send(Serializable message) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream objects = new ObjectOutputStream(bytes)) {
      objects.writeObject(message);
    }
    String line = "\n" + MARK + Base64.getEncoder().encodeToString(bytes.toByteArray()) + "\n";
    out.write(line.getBytes(StandardCharsets.US_ASCII));
    out.flush();
  }

  /** Waits for the next message; returns null when the other end is gone. */
  <T> @Nullable T receive(Class<T> type) throws IOException {
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      if (line.startsWith(MARK)) {
        byte[] bytes = Base64.getDecoder().decode(line.substring(MARK.length()));
        try (ObjectInputStream objects = new ObjectInputStream(new ByteArrayInputStream(bytes))) {
          return type.cast(objects.readObject());
        } catch (ClassNotFoundException e) {
          throw new IOException(e);
        }
      } else if (!line.isEmpty()) {
        otherLines.accept(line);
      }
    }
    return null;
  }
}
