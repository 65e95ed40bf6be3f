package io.mooring.base;

import io.mooring.api.os.CurrentProcess;

/**
 * The process's file descriptor limit, and the limits derived from it. A member stops if its Raft
 * log or engine cannot open a file, so client connections get only the descriptors that are left
 * over.
 */
public final class OpenFiles {

  /**
   * Maximum files and sockets that the process may open, or {@link Integer#MAX_VALUE} if unknown.
   */
  public static final int LIMIT = CurrentProcess.descriptorLimit();

  /** Descriptors per event loop: one each for epoll, wakeups and the timer. */
  private static final int EVENT_LOOP_FILES = 3;

  private static final int EVENT_LOOPS_DIVISOR = 4;
  private static final int PROBES_DIVISOR = 16;

  /** The number of client event loops that fit in a quarter of the descriptors. */
  public static final int MAX_EVENT_LOOPS =
      Math.max(1, LIMIT / EVENT_LOOPS_DIVISOR / EVENT_LOOP_FILES);

  /** {@link Limits#PROBES}, reduced if the descriptor limit is low. */
  public static final int MAX_PROBES = Math.clamp(LIMIT / PROBES_DIVISOR, 1, Limits.PROBES);

  private OpenFiles() {}

  /** Returns the number of open descriptors, or 0 if the OS does not report it. Blocks briefly. */
  public static int inUse() {
    return CurrentProcess.descriptorCount();
  }
}
