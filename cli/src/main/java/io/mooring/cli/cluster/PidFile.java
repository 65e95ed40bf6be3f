package io.mooring.cli.cluster;

import io.mooring.api.os.OperatingSystem;
import io.mooring.base.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Starts a member's process, and finds it later through a PID file. The file also records the
 * process's start time, because the OS may have reused the PID.
 */
final class PidFile {

  /** The start time to record if the OS does not report one. */
  private static final String UNKNOWN_START_TIME = Instant.EPOCH.toString();

  private PidFile() {}

  /** Returns a member's process, or null if it is not running. */
  static @Nullable ProcessHandle findProcess(LocalMember member) {
    Path file = member.pidFile();
    try {
      if (!Files.exists(file)) {
        return null;
      }
      String[] words = Files.readString(file).strip().split(" ", -1);
      Optional<ProcessHandle> process = ProcessHandle.of(Long.parseLong(words[0]));
      return process.filter(it -> it.isAlive() && startTime(it).equals(words[1])).orElse(null);
    } catch (IOException | RuntimeException e) {
      throw new StartupException(
          "cluster: cannot read " + file + ": " + LocalCluster.describeReadFailure(e));
    }
  }

  /**
   * Starts a member in a process that outlives this one, with its output redirected to a log file.
   *
   * @param javaCommand the command that launches this program, without program arguments
   */
  static ProcessHandle startProcess(
      LocalCluster cluster, LocalMember member, List<String> javaCommand) {
    List<String> command = new ArrayList<>(javaCommand);
    command.addAll(cluster.arguments(member));
    try {
      ProcessHandle process =
          new ProcessBuilder(command)
              .redirectInput(OperatingSystem.NULL_DEVICE)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(member.logFile().toFile()))
              .start()
              .toHandle();
      Files.writeString(member.pidFile(), process.pid() + " " + startTime(process) + "\n");
      return process;
    } catch (IOException e) {
      throw new StartupException("cluster: " + member.name() + ": cannot start: " + e.getMessage());
    }
  }

  private static String startTime(ProcessHandle process) {
    return process.info().startInstant().map(Instant::toString).orElse(UNKNOWN_START_TIME);
  }
}
