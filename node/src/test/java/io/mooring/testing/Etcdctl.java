package io.mooring.testing;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs the real {@code etcdctl} as a user would. Skips the test, and names the program, if it is
 * not installed.
 */
public final class Etcdctl {

  private static final long LIMIT_SECONDS = 60;

  private final Path program;
  private final List<String> global;

  public Etcdctl(int clientPort) {
    this(List.of(clientPort));
  }

  /** Creates a client that knows several members. */
  public Etcdctl(List<Integer> clientPorts) {
    this(
        "--endpoints="
            + clientPorts.stream()
                .map(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(",")));
  }

  /** Creates a client with these flags in front of every command. */
  public Etcdctl(String... global) {
    this.program = Tools.need("etcdctl", "etcd-client");
    this.global = List.of(global);
  }

  /**
   * The result of a command.
   *
   * @param lines of standard output, then of standard error, without etcdctl's own log
   */
  public record Printed(int exitCode, List<String> lines) {
    /** Returns all lines as one text. */
    public String text() {
      return String.join("\n", lines);
    }
  }

  /** Runs a command until it ends. */
  public Printed run(String... arguments) {
    return run("", List.of(arguments));
  }

  /** Runs a command with the given input until it ends. */
  public Printed run(String input, List<String> arguments) {
    try (Running running = start(arguments)) {
      running.type(input);
      running.endInput();
      return new Printed(running.awaitEnd(), running.lines());
    }
  }

  /** Starts a command that keeps running in the background. */
  public Running start(List<String> arguments) {
    List<String> command = new ArrayList<>(List.of(program.toString()));
    command.addAll(global);
    command.addAll(arguments);
    try {
      Path output = Files.createTempFile("etcdctl", ".out");
      Path errors = Files.createTempFile("etcdctl", ".err");
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .redirectOutput(output.toFile())
              .redirectError(errors.toFile());
      builder.environment().keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
      return new Running(builder.start(), output, errors);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A running command. */
  public static final class Running implements AutoCloseable {
    private final Process process;
    private final BufferedWriter input;
    private final Path output;
    private final Path errors;

    private Running(Process process, Path output, Path errors) {
      this.process = process;
      this.input = process.outputWriter(StandardCharsets.UTF_8);
      this.output = output;
      this.errors = errors;
    }

    /** Writes to the command's input. */
    public void type(String text) {
      try {
        input.write(text);
        input.flush();
      } catch (IOException ended) {
        // The command ended without reading its input; its output shows the reason.
      }
    }

    void endInput() {
      try {
        input.close();
      } catch (IOException ended) {
        // The command ended without reading its input.
      }
    }

    /** Returns the lines that the command has printed so far. */
    public List<String> lines() {
      try {
        List<String> lines = new ArrayList<>(Files.readAllLines(output));
        Files.readAllLines(errors).stream()
            .filter(line -> !line.startsWith("{\"level\""))
            .forEach(lines::add);
        return lines;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    int awaitEnd() {
      try {
        if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
          throw new IllegalStateException("etcdctl does not end: " + lines());
        }
        return process.exitValue();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }

    /** Asks the command to stop, as Ctrl-C does, and waits until it has stopped. */
    public void interrupt() {
      // Process.destroy() would also close the input, and etcdctl might see that end first.
      process.toHandle().destroy();
      awaitEnd();
    }

    @Override
    public void close() {
      process.destroyForcibly();
      awaitEnd();
      try {
        Files.deleteIfExists(output);
        Files.deleteIfExists(errors);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
