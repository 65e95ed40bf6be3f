package io.mooring.it;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.api.os.FileOps;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Runs a server, Mooring or another program, as a separate process. Its output goes to a file. */
public final class ServerProcess implements AutoCloseable {

  /** The build's options for a JVM whose start matters more than its peak speed. */
  public static final List<String> QUICK_START =
      List.of(
          System.getProperty("test.jvm.speed", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")
              .split(" +"));

  private static final Duration START_LIMIT = Duration.ofSeconds(180);
  private static final long END_LIMIT_SECONDS = 30;

  private final Process process;
  private final Path output;
  private final int clientPort;

  private ServerProcess(Process process, Path output, int clientPort) {
    this.process = process;
    this.output = output;
    this.clientPort = clientPort;
    MemberLogs.opened(output);
  }

  /** Starts Mooring from its jar and waits until it is ready. */
  public static ServerProcess mooring(Path dataDir, int clientPort, String... flags) {
    ServerProcess server = launch(dataDir, clientPort, flags);
    return server.whenReady("ready to serve client requests");
  }

  /** Starts Mooring from its jar and does not wait. */
  public static ServerProcess launch(Path dataDir, int clientPort, String... flags) {
    int peerPort = Tools.freePort();
    List<String> command = new ArrayList<>(javaCommand());
    command.addAll(
        List.of(
            "--data-dir",
            dataDir.toString(),
            "--listen-client-urls",
            url(clientPort),
            "--advertise-client-urls",
            url(clientPort),
            "--listen-peer-urls",
            url(peerPort)));
    command.addAll(List.of(flags));
    return run(command, Map.of(), clientPort);
  }

  /** Starts real etcd and waits until it is ready. Skips the test if etcd is not installed. */
  public static ServerProcess etcd(Path dataDir, String... flags) {
    Path program = Tools.need("etcd", "etcd-server");
    int clientPort = Tools.freePort();
    int peerPort = Tools.freePort();
    List<String> command =
        new ArrayList<>(
            List.of(
                program.toString(),
                "--data-dir",
                dataDir.toString(),
                "--listen-client-urls",
                url(clientPort),
                "--advertise-client-urls",
                url(clientPort),
                "--listen-peer-urls",
                url(peerPort),
                "--initial-advertise-peer-urls",
                url(peerPort),
                "--initial-cluster",
                "default=" + url(peerPort),
                "--logger",
                "zap"));
    command.addAll(List.of(flags));
    ServerProcess server = run(command, Map.of(), clientPort);
    return server.whenReady("ready to serve client requests", "serving client traffic insecurely");
  }

  /**
   * Waits for one of the texts. If the server fails to start, closes it, because the caller has no
   * reference to it yet.
   */
  public ServerProcess whenReady(String... texts) {
    try {
      awaitOutput(texts);
      return this;
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  /** Returns the command that runs the jar: the JVM, its flags and the jar. */
  public static List<String> javaCommand() {
    List<String> command = new ArrayList<>(jvm());
    command.addAll(ClassArchive.flags(jar()));
    command.addAll(List.of("-jar", jar().toString()));
    return command;
  }

  /** Returns the command of a JVM with its options. */
  public static List<String> jvm() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.addAll(QUICK_START);
    command.addAll(
        List.of(
            "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
            "-XX:+ExitOnOutOfMemoryError",
            "-Xmx512m"));
    return command;
  }

  /** Returns the command that runs a class of the tests. It logs to the file of this JVM. */
  public static List<String> testClassCommand(Class<?> main) {
    List<String> command = new ArrayList<>(jvm());
    command.add("-Dtest.log=" + Path.of("target", "test.log").toAbsolutePath());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    return command;
  }

  /** Returns the jar that the build has created. */
  public static Path jar() {
    Path jar =
        Path.of(System.getProperty("mooring.jar", "../../cli/target/mooring.jar")).toAbsolutePath();
    if (!Files.exists(jar)) {
      throw new IllegalStateException(jar + " is missing: run `mvn package` first");
    }
    return jar;
  }

  public static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  /** Runs any command as a server process. */
  public static ServerProcess run(
      List<String> command, Map<String, String> environment, int clientPort) {
    try {
      Path output = Files.createTempFile("server", ".log");
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .directory(output.getParent().toFile());
      builder.environment().keySet().removeIf(name -> name.matches("(ETCD|MOORING)_.*"));
      builder.environment().putAll(environment);
      return new ServerProcess(builder.start(), output, clientPort);
    } catch (IOException e) {
      throw new IllegalStateException("cannot run " + command, e);
    }
  }

  public int clientPort() {
    return clientPort;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Returns the output so far. */
  public String output() {
    try {
      return Files.readString(output).replace(System.lineSeparator(), "\n");
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Waits until the output contains one of the texts; fails if the process ends before that. */
  public void awaitOutput(String... texts) {
    Awaitility.await()
        .atMost(START_LIMIT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          boolean ended = !isAlive(); // first: the text may be the last thing that it prints
          boolean printed = List.of(texts).stream().anyMatch(output()::contains);
          if (ended && !printed) {
            throw new IllegalStateException("ended with " + process.exitValue() + ": " + output());
          }
          return printed;
        });
  }

  /** Kills the process with SIGKILL. */
  public void kill9() {
    process.destroyForcibly();
    awaitEnd();
  }

  /** Asks the process to stop with SIGTERM. Skips the test on a system without it. */
  public void sigterm() {
    assumeTrue(process.supportsNormalTermination(), "Windows has no SIGTERM");
    process.destroy();
  }

  /** Starts Mooring with exactly these arguments and does not wait. */
  public static ServerProcess bare(Map<String, String> environment, List<String> arguments) {
    List<String> command = new ArrayList<>(javaCommand());
    command.addAll(arguments);
    return run(command, environment, 0);
  }

  /** Waits until the process has ended and returns its exit code. */
  public int awaitEnd() {
    return awaitEnd(END_LIMIT_SECONDS);
  }

  /** Like {@link #awaitEnd()}, for a process that has much to do first. */
  public int awaitEnd(long limitSeconds) {
    try {
      if (!process.waitFor(limitSeconds, TimeUnit.SECONDS)) {
        throw new IllegalStateException("does not end: " + output());
      }
      return process.exitValue();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    if (process.isAlive()) {
      process.destroyForcibly();
      awaitEnd();
    }
    try {
      MemberLogs.closed(output);
      FileOps.delete(output);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
