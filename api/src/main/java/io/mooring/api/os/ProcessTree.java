package io.mooring.api.os;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A process and its descendants. Sending a signal also records the current descendants, so that
 * they are still found after their parent has exited. A process that was orphaned earlier, such as
 * a daemon, is not found. Not thread-safe; all methods may block briefly.
 */
public final class ProcessTree {

  /** Bounds the search if a process that this user cannot suspend keeps forking. */
  private static final int MAX_SUSPEND_ROUNDS = 4;

  /** Parents come before their children. */
  private final Set<ProcessHandle> tracked = new LinkedHashSet<>();

  /** Tracks a process and whatever it starts. */
  public ProcessTree(ProcessHandle root) {
    tracked.add(root);
  }

  /** Returns whether the root, or a descendant that has been signaled, is still running. */
  public boolean isRunning() {
    return tracked.stream().anyMatch(ProcessTree::isRunning);
  }

  /**
   * Treats a zombie as exited, because an orphan stays a zombie in a container whose first process
   * does not reap children.
   */
  private static boolean isRunning(ProcessHandle process) {
    return process.isAlive()
        && ProcFs.lines(process.pid() + "/status").stream()
            .noneMatch(line -> line.startsWith("State:\tZ"));
  }

  /**
   * Sends a signal to all processes. On a system without signals, this terminates them.
   *
   * @param name such as {@code INT}
   */
  public void signal(String name) {
    List<ProcessHandle> processes = refresh();
    if (name.equals("TERM") || !send(name, processes)) {
      processes.forEach(ProcessHandle::destroy);
    }
  }

  /** Kills all processes. It suspends them first, so that none forks a child that survives. */
  public void kill() {
    Set<ProcessHandle> suspended = new HashSet<>();
    List<ProcessHandle> processes = refresh();
    for (int round = 0;
        round < MAX_SUSPEND_ROUNDS && suspended.addAll(processes) && send("STOP", processes);
        round++) {
      processes = refresh();
    }
    processes.forEach(ProcessHandle::destroyForcibly);
  }

  private List<ProcessHandle> refresh() {
    Set<ProcessHandle> found = new LinkedHashSet<>();
    for (ProcessHandle process : tracked) {
      if (process.isAlive() && found.add(process)) {
        process.descendants().forEach(found::add);
      }
    }
    tracked.clear();
    tracked.addAll(found);
    return List.copyOf(found);
  }

  /**
   * Sends a signal through the shell, because Java can only send SIGTERM and SIGKILL. Returns false
   * if there is no shell.
   */
  private static boolean send(String name, List<ProcessHandle> processes) {
    List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", "kill -s \"$@\"", "sh", name));
    processes.forEach(process -> command.add(Long.toString(process.pid())));
    try {
      new ProcessBuilder(command)
          .redirectError(ProcessBuilder.Redirect.DISCARD) // a process may have exited since
          .start()
          .waitFor();
      return true;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
