package io.mooring.raft;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * The per-call state of a client's write. Consensus records the write's timings here, and checks
 * whether the client is still waiting for it. Callers extend this class with their own state, so
 * that timing and checking a write need no extra allocation.
 */
public abstract class ClientWrite extends WriteTimes {

  /**
   * Whether the call was closed without a result. From then on, the write is neither appended to
   * the log nor forwarded to a leader. Any thread.
   */
  public abstract boolean isAbandoned();

  /**
   * If the write may just update one record, returns the keys under which that record can be
   * stored, starting with the one that it puts. Such an update draws on a quota's reserve. Called
   * only near a limit, on any thread.
   */
  public List<ByteString> recordKeys() {
    return List.of();
  }

  /**
   * Whether the write uses the privileged queue, which keeps it in order with commands such as
   * alarms.
   */
  public boolean isPrivileged() {
    return false;
  }
}
