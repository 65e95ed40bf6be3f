package io.mooring.it.client.benchmark;

import io.mooring.it.ServerProcess;
import io.mooring.testing.Tools;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures the Java client beside jetcd, against one server process. Each client runs in a JVM of
 * its own, a {@link Subject}. The whole run takes about three and a half minutes:
 *
 * <pre>
 *   mvn -q -DskipTests -Pclient-benchmark -pl testing/tests -am verify
 * </pre>
 *
 * {@code -Dbenchmark.parts=cpu,latency,scale} chooses parts, and {@code -Dbenchmark.seconds=5} sets
 * the length of one measurement, from which the other times follow.
 */
public final class ClientBenchmark {

  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();
  private static final int SECONDS = Integer.getInteger("benchmark.seconds", 5);
  private static final int ROUNDS = 3;

  private ClientBenchmark() {}

  public static void main(String[] arguments) throws IOException {
    List<String> parts =
        List.of(System.getProperty("benchmark.parts", "cpu,latency,scale").split(",", -1));
    if (!List.of("cpu", "latency", "scale").containsAll(parts) || SECONDS < 1) {
      throw new IllegalArgumentException("the parts are cpu, latency and scale; seconds are >= 1");
    }
    Path directory = Files.createTempDirectory("client-benchmark");
    try (ServerProcess server = startServer(directory)) {
      String url = ServerProcess.url(server.clientPort());
      if (parts.contains("cpu")) {
        compareCpu(url);
      }
      if (parts.contains("latency")) {
        measureLatency(url);
      }
      if (parts.contains("scale")) {
        measureScale(url, server);
      }
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  /** The server has its default engine and syncs its log, as in production. */
  private static ServerProcess startServer(Path directory) {
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.removeIf(flag -> flag.startsWith("-XX:TieredStopAtLevel") || flag.startsWith("-Xmx"));
    command.addAll(
        List.of(
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort())));
    return ServerProcess.run(command, Map.of(), port).whenReady("ready to serve client requests");
  }

  private static void compareCpu(String url) throws IOException {
    List<String> operations = List.of("put", "get");
    try (Child mooring = new Child("-Xmx512m", "mooring", url);
        Child jetcd = new Child("-Xmx512m", "jetcd", url)) {
      // Twice, because the second operation makes the JIT discard code of the first.
      for (int pass = 0; pass < 2; pass++) {
        for (String operation : operations) {
          mooring.ask(operation + " " + SECONDS);
          jetcd.ask(operation + " " + SECONDS);
        }
      }
      for (String operation : operations) {
        double[] ours = new double[ROUNDS];
        double[] theirs = new double[ROUNDS];
        for (int round = 0; round < ROUNDS; round++) {
          ours[round] = mooring.ask(operation + " " + SECONDS)[0];
          theirs[round] = jetcd.ask(operation + " " + SECONDS)[0];
        }
        Arrays.sort(ours);
        Arrays.sort(theirs);
        System.out.printf(
            Locale.ROOT,
            "%ss for a second of client CPU: mooring %,.0f (%,.0f to %,.0f),"
                + " jetcd %,.0f (%,.0f to %,.0f), ratio of the medians %.2f%n",
            operation,
            ours[ROUNDS / 2],
            ours[0],
            ours[ROUNDS - 1],
            theirs[ROUNDS / 2],
            theirs[0],
            theirs[ROUNDS - 1],
            ours[ROUNDS / 2] / theirs[ROUNDS / 2]);
      }
    }
  }

  private static void measureLatency(String url) throws IOException {
    try (Child client = new Child("-Xmx512m", "mooring", url)) {
      client.ask("latency " + 2 * SECONDS);
      double[] result = client.ask("latency " + 2 * SECONDS);
      System.out.printf(
          Locale.ROOT,
          "from a registration to another client's new list:"
              + " p50 %.1f ms, p99 %.1f ms (%,.0f times)%n",
          result[0],
          result[1],
          result[2]);
    }
  }

  private static void measureScale(String url, ServerProcess server) throws IOException {
    try (Child client = new Child("-Xmx64m", "mooring", url)) {
      double[] result = client.ask("scale 10000");
      System.out.printf(
          Locale.ROOT,
          "10,000 registrations and 10,000 discoveries with -Xmx64m:"
              + " %.1f MB live, made in %.1f s%n",
          result[0],
          result[1]);
      server.kill9();
      client.ask("idle " + SECONDS);
      System.out.printf(
          Locale.ROOT,
          "that client while the cluster is away: %.2f %% of a core%n",
          client.ask("idle " + 6 * SECONDS)[0]);
    }
  }

  /** A {@link Subject} in a JVM with the default compilers and collector. */
  private static final class Child implements AutoCloseable {
    private final Process process;
    private final Writer commands;
    private final BufferedReader answers;

    Child(String heap, String client, String url) throws IOException {
      process =
          new ProcessBuilder(
                  JAVA,
                  heap,
                  "-XX:+ExitOnOutOfMemoryError",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Subject.class.getName(),
                  client,
                  url)
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      commands = process.outputWriter();
      answers = process.inputReader();
    }

    double[] ask(String command) throws IOException {
      commands.write(command + "\n");
      commands.flush();
      for (String line = answers.readLine(); line != null; line = answers.readLine()) {
        if (line.startsWith(Subject.ANSWER)) {
          return Stream.of(line.split(" ", -1)).skip(1).mapToDouble(Double::parseDouble).toArray();
        }
        System.err.println(line);
      }
      throw new IOException("the client's JVM has ended during: " + command);
    }

    @Override
    public void close() {
      process.destroyForcibly().onExit().join();
    }
  }
}
