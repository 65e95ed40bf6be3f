package io.mooring.cli.cluster;

import io.mooring.api.os.OperatingSystem;
import io.mooring.base.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Starts the process of a member and finds it again. A file has the id of the process and its start
 * time, since the operating system may have given the same id to another program.
 */
final class MemberHandle {

  /** Start time on a system that does not report one. */
  private static final String UNKNOWN = Instant.EPOCH.toString();

  private MemberHandle() {}

  /** Returns the running process of a member; null when it does not run. */
  static @Nullable ProcessHandle find(LocalMember member) {
    Path file = member.processFile();
    try {
      if (!Files.exists(file)) {
        return null;
      }
      String[] words = Files.readString(file).strip().split(" ", -1);
      Optional<ProcessHandle> process = ProcessHandle.of(Long.parseLong(words[0]));
      return process.filter(it -> it.isAlive() && startTime(it).equals(words[1])).orElse(null);
    } catch (IOException | RuntimeException e) {
      throw new StartException("cluster: cannot read " + file + ": " + LocalCluster.readFailure(e));
    }
  }

  /**
   * Starts a member as a process that outlives this one, with its output in a log file.
   *
   * @param java the command that starts this program again, without its arguments
   */
  static ProcessHandle start(LocalCluster cluster, LocalMember member, List<String> java) {
    List<String> command = new ArrayList<>(java);
    command.addAll(cluster.arguments(member));
    try {
      ProcessHandle process =
          new ProcessBuilder(command)
              .redirectInput(OperatingSystem.NULL_DEVICE)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(member.logFile().toFile()))
              .start()
              .toHandle();
      Files.writeString(member.processFile(), process.pid() + " " + startTime(process) + "\n");
      return process;
    } catch (IOException e) {
      throw new StartException("cluster: " + member.name() + ": cannot start: " + e.getMessage());
    }
  }

  private static String startTime(ProcessHandle process) {
    return process.info().startInstant().map(Instant::toString).orElse(UNKNOWN);
  }
}
