package io.mooring.base;

import io.mooring.api.os.CurrentProcess;

/**
 * The file descriptors of the process, and the parts of a member that follow their limit. A log or
 * an engine that cannot open a file ends the member, so client connections get only what is left.
 */
public final class OpenFiles {

  /** How many files and sockets the process may open; {@link Integer#MAX_VALUE} if unknown. */
  public static final int LIMIT = CurrentProcess.descriptorLimit();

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
    return CurrentProcess.descriptorCount();
  }
}
