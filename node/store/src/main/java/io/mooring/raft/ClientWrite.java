package io.mooring.raft;

/**
 * A write of a client, as consensus sees it besides its command: consensus records where its time
 * went, and asks whether the client still waits for it. The caller extends this class with its own
 * state, so that neither allocates anything.
 */
public abstract class ClientWrite extends WriteTimes {

  /**
   * Whether the call has closed without a result. From then on the write is neither appended to the
   * log nor sent to a leader. Any thread.
   */
  public abstract boolean isAbandoned();

  /** Whether it shares the queue, and so the order, of commands such as those for alarms. */
  public boolean isPrivileged() {
    return false;
  }
}
