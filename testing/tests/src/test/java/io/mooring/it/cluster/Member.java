package io.mooring.it.cluster;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One member of a cluster as a process that can stop and start again. Its ports and data remain.
 */
final class Member implements AutoCloseable {

  private static final long STATUS_TIMEOUT_MS = 500;
  private static final long SIGNAL_SECONDS = 5;

  private final String name;
  private Program program;
  private final Path dataDir;
  private final int clientPort = Tools.freePort();
  private int peerPort = Tools.freePort();
  private final RawClient statusClient = new RawClient(clientPort, STATUS_TIMEOUT_MS);
  private volatile @Nullable ServerProcess process;

  Member(String name, Program program, Path dataDir) {
    this.name = name;
    this.program = program;
    this.dataDir = dataDir;
  }

  String name() {
    return name;
  }

  int clientPort() {
    return clientPort;
  }

  /**
   * Returns the port on which the member listens for other members. They connect through the
   * network's proxy.
   */
  int peerPort() {
    return peerPort;
  }

  /** Makes the member listen for other members on a new port after its next start. */
  void moves() {
    requireStopped();
    peerPort = Tools.freePort();
  }

  Path dataDir() {
    return dataDir;
  }

  /** Returns the process id, or 0 if the member is not running. */
  long pid() {
    ServerProcess running = process;
    return running == null ? 0 : running.pid();
  }

  boolean isAlive() {
    ServerProcess running = process;
    return running != null && running.isAlive();
  }

  /** Starts the process and does not wait until it is ready. */
  void start(String advertisedPeerUrl, String initialCluster, String clusterState) {
    requireStopped();
    close(process);
    List<String> command = new ArrayList<>(program.command());
    command.addAll(
        List.of(
            "--name",
            name,
            "--data-dir",
            dataDir.toString(),
            "--listen-client-urls",
            clientListenUrls(),
            "--advertise-client-urls",
            program.url(clientPort),
            "--listen-peer-urls",
            program.url(peerPort),
            "--initial-advertise-peer-urls",
            advertisedPeerUrl,
            "--initial-cluster",
            initialCluster,
            "--initial-cluster-state",
            clusterState,
            "--heartbeat-interval",
            "50"));
    if (command.stream().noneMatch(flag -> flag.startsWith("--election-timeout"))) {
      command.add("--election-timeout=500");
    }
    process = ServerProcess.run(command, Map.of(), clientPort);
  }

  /** The fixtures connect without TLS, so a member with certificates accepts both on its port. */
  private String clientListenUrls() {
    return Stream.of(program.url(clientPort), ServerProcess.url(clientPort))
        .distinct()
        .collect(Collectors.joining(","));
  }

  /** Returns the member's answer to Maintenance.Status, or null if there is none in time. */
  @Nullable StatusResponse status() {
    statusClient.connectSoon();
    Reply<StatusResponse> reply =
        statusClient.call(
            "etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance());
    return reply.ok() ? reply.value() : null;
  }

  /** Makes the member run another program after its next start. */
  void becomes(Program other) {
    requireStopped();
    program = other;
  }

  void kill9() {
    running().kill9();
    running().close();
    process = null;
  }

  /** Asks the member to stop, and waits until it has stopped. */
  void sigterm() {
    running().sigterm();
    running().awaitEnd();
    running().close();
    process = null;
  }

  /** Waits until the process has ended by itself, and returns the exit code. */
  int awaitEnd() {
    return running().awaitEnd();
  }

  void backUp(Path target) {
    requireStopped();
    copy(dataDir, target);
  }

  void putBack(Path copy) {
    wipe();
    copy(copy, dataDir);
  }

  private static void copy(Path from, Path to) {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private void requireStopped() {
    if (isAlive()) {
      throw new IllegalStateException(name + " runs");
    }
  }

  void pause() {
    signal("STOP");
  }

  void resume() {
    signal("CONT");
  }

  /** Deletes all data of the member. */
  void wipe() {
    requireStopped();
    try (Stream<Path> files = Files.walk(dataDir)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the output of the process, for error reports. */
  String output() {
    ServerProcess running = process;
    return running == null ? "" : running.output();
  }

  @Override
  public void close() {
    // This also ends a paused process.
    close(process);
    process = null;
    statusClient.close();
  }

  /** Closes a process, which also deletes its output file. */
  private static void close(@Nullable ServerProcess ended) {
    if (ended != null) {
      ended.close();
    }
  }

  ServerProcess running() {
    ServerProcess running = process;
    if (running == null) {
      throw new IllegalStateException(name + " does not run");
    }
    return running;
  }

  private void signal(String signal) {
    signal(signal, List.of(running().pid()));
  }

  /** Sends a signal to several processes with one command. */
  static void signal(String signal, List<Long> pids) {
    List<String> command = new ArrayList<>(List.of("kill", "-" + signal));
    pids.forEach(pid -> command.add(String.valueOf(pid)));
    try {
      Process kill = new ProcessBuilder(command).start();
      if (!kill.waitFor(SIGNAL_SECONDS, TimeUnit.SECONDS) || kill.exitValue() != 0) {
        throw new IllegalStateException("cannot send " + signal + " to " + pids);
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
