package com.example.shop;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;

/** Runs the jars of the services. Their output is in {@code target/*.log}. */
abstract class Applications {

  private final List<Process> processes = new ArrayList<>();

  String endpoints;

  @AfterEach
  void stop() {
    processes.forEach(Process::destroyForcibly);
  }

  static ConditionFactory soon() {
    return await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptions();
  }

  static String get(URI url) {
    try {
      URLConnection connection = url.toURL().openConnection();
      connection.setReadTimeout(60_000);
      try (InputStream body = connection.getInputStream()) {
        return new String(body.readAllBytes(), StandardCharsets.UTF_8).strip();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Process java(String name, String... jarAndArguments) throws IOException {
    assertTrue(Files.exists(Path.of(jarAndArguments[0])), jarAndArguments[0] + " is not built");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar"));
    command.addAll(List.of(jarAndArguments));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(Path.of("target", name + ".log").toFile())
            .start();
    processes.add(process);
    return process;
  }

  Process spring(String name, String jar, String... more) throws IOException {
    List<String> words =
        new ArrayList<>(
            List.of(
                jar,
                "--server.port=0",
                "--mooring.timeout=1m",
                "--mooring.endpoints=" + endpoints));
    words.addAll(List.of(more));
    return java(name, words.toArray(String[]::new));
  }
}
