package io.mooring.api.os;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A process and its descendants. A descendant whose parent has exited is still found if it was
 * {@linkplain #track tracked} before that or, on Linux, if it has inherited a marker in its
 * environment. Not thread-safe; all methods may block briefly.
 */
public final class ProcessTree {

  /** Bounds the search if a process that this user cannot suspend keeps forking. */
  private static final int MAX_SUSPEND_ROUNDS = 4;

  private final Set<ProcessHandle> tracked = new LinkedHashSet<>();

  private final @Nullable ProcessHandle root;
  private final @Nullable String marker;

  /**
   * Tracks a process and whatever it starts.
   *
   * @param root null if the process has already exited
   * @param marker an entry such as {@code NAME=value} that only this tree's environments contain
   */
  public ProcessTree(@Nullable ProcessHandle root, @Nullable String marker) {
    this.root = root;
    this.marker = marker;
    if (root != null) {
      tracked.add(root);
    }
  }

  /** Returns the processes that are running. */
  public List<ProcessHandle> running() {
    // A process that forks and exits during one search leaves a child that only the next one finds.
    List<ProcessHandle> processes = refresh();
    return processes.isEmpty() ? refresh() : processes;
  }

  /** Records the current descendants, so that they are found after their parents have exited. */
  public void track() {
    Set<ProcessHandle> found = new LinkedHashSet<>();
    for (ProcessHandle process : tracked) {
      if (process.isAlive() && found.add(process)) {
        process.descendants().forEach(found::add);
      }
    }
    tracked.clear();
    tracked.addAll(found);
  }

  /**
   * Returns whether a process is running. Treats a zombie as exited, because an orphan stays a
   * zombie in a container whose first process does not reap children.
   */
  public static boolean isRunning(ProcessHandle process) {
    return process.isAlive()
        && ProcFs.lines(process.pid() + "/status").stream()
            .noneMatch(line -> line.startsWith("State:\tZ"));
  }

  /** Returns the environment that a process started with, or an empty list if it is unreadable. */
  public static List<String> environment(ProcessHandle process) {
    try {
      byte[] entries = Files.readAllBytes(ProcFs.path(process.pid() + "/environ"));
      return List.of(new String(entries, StandardCharsets.UTF_8).split("\0", -1));
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Sends a signal, such as {@code USR1}, to the root process only. */
  public void signalRoot(String name) {
    if (root != null && root.isAlive()) {
      Signals.send(name, List.of(root));
    }
  }

  /**
   * Sends a signal to all processes. On a system without signals, this terminates them.
   *
   * @param name such as {@code INT}
   */
  public void signal(String name) {
    List<ProcessHandle> processes = refresh();
    if (name.equals("TERM") || !Signals.send(name, processes)) {
      processes.forEach(ProcessHandle::destroy);
    }
  }

  /** Sends SIGTERM to the processes outside another's process group. Works only on Linux. */
  public void terminateOutsideGroupOf(ProcessHandle other) {
    String group = processGroup(other);
    refresh().stream()
        .filter(process -> !processGroup(process).equals(group))
        .forEach(ProcessHandle::destroy);
  }

  private static String processGroup(ProcessHandle process) {
    return ProcFs.lines(process.pid() + "/status").stream()
        .filter(line -> line.startsWith("NSpgid:"))
        .map(line -> line.split("\t", -1)[1])
        .findFirst()
        .orElse("");
  }

  /** Kills all processes. It suspends them first, so that none forks a child that survives. */
  public void kill() {
    Set<ProcessHandle> suspended = new HashSet<>();
    List<ProcessHandle> processes = refresh();
    for (int round = 0;
        round < MAX_SUSPEND_ROUNDS
            && suspended.addAll(processes)
            && Signals.send("STOP", processes);
        round++) {
      processes = refresh();
    }
    processes.forEach(ProcessHandle::destroyForcibly);
  }

  private List<ProcessHandle> refresh() {
    if (marker != null && ProcFs.AVAILABLE) {
      ProcessHandle.allProcesses()
          .filter(process -> environment(process).contains(marker))
          .forEach(tracked::add);
    }
    track();
    return tracked.stream().filter(ProcessTree::isRunning).toList();
  }
}
