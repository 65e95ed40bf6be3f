package io.mooring.member;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.base.FileStore;
import io.mooring.eventloop.Clock;
import io.mooring.member.peers.ClusterNetwork;
import java.util.function.BooleanSupplier;

/**
 * Lets a host, such as {@code ControlledMember}, intercept a member's interactions with its
 * environment. The defaults change nothing, so they add no overhead to other members.
 */
public interface Hooks {

  Hooks NONE = new Hooks() {};

  /**
   * Called first on the startup and shutdown threads, which create all of the member's other
   * threads.
   */
  default void onThreadStart() {}

  /** Returns the member's clock. */
  default Clock clock() {
    return Clock.SYSTEM;
  }

  /** Returns the file store to use for the Raft log. */
  default FileStore logFiles(FileStore real) {
    return real;
  }

  /** Returns the disk measurement to use in place of the real one. */
  default DiskSpaceMonitor.Disk disk(DiskSpaceMonitor.Disk real) {
    return real;
  }

  /** Returns the free space available for a snapshot or store copy, given the measured value. */
  default long standbyFreeBytes(long real) {
    return real;
  }

  /** Called on the Raft event loop, before the network connects to any peer. */
  default void onNetworkBuilt(ClusterNetwork network) {}

  /**
   * Called on the startup thread once the member has a leader, before it opens its client ports. A
   * new read replica calls it earlier, as soon as a leader has accepted it, and assumes that the
   * others can serve.
   *
   * @param othersCanServe whether the other members currently form a quorum, and have elected a
   *     leader without this member's vote
   */
  default void beforeClients(BooleanSupplier othersCanServe) {}
}
