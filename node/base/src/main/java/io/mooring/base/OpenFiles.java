package io.mooring.base;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file descriptors of the process, and the parts of a member that follow their limit. A log or
 * an engine that cannot open a file ends the member, so client connections get only what is left.
 */
public final class OpenFiles {

  /** How many files and sockets the process may open; {@link Integer#MAX_VALUE} if unknown. */
  public static final int LIMIT = readLimit();

  /** An event loop has one for epoll, one to be woken by, and one for its timer. */
  private static final int EVENT_LOOP_FILES = 3;

  private static final int EVENT_LOOPS_PART = 4;
  private static final int PROBES_PART = 16;

  /** The event loops for clients that may take a quarter of the descriptors. */
  public static final int MAX_EVENT_LOOPS =
      Math.max(1, LIMIT / EVENT_LOOPS_PART / EVENT_LOOP_FILES);

  /** {@link Limits#PROBES}, or fewer under a low limit. */
  public static final int MAX_PROBES = Math.max(1, Math.min(Limits.PROBES, LIMIT / PROBES_PART));

  private OpenFiles() {}

  /** Counts the descriptors that are open now; 0 if the system does not tell. Blocks briefly. */
  public static int inUse() {
    String[] open = new File("/proc/self/fd").list();
    return open == null ? 0 : open.length;
  }

  /**
   * The management classes of the JVM know the limit on every system, but take a tenth of the time
   * of a start to load.
   */
  private static int readLimit() {
    String name = "Max open files";
    try {
      for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
        if (line.startsWith(name)) {
          return Integer.parseInt(line.substring(name.length()).strip().split(" ", 2)[0]);
        }
      }
    } catch (IOException | NumberFormatException e) {
      // Another system, or no limit.
    }
    return Integer.MAX_VALUE;
  }
}
