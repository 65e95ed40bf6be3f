package io.mooring.member;

import io.mooring.admission.DiskSpace;
import io.mooring.base.FileStore;
import io.mooring.eventloop.Clock;
import io.mooring.member.peers.ClusterNetwork;
import java.util.function.BooleanSupplier;

/**
 * The places at which a program, such as {@code ControlledMember}, comes between a member and its
 * surroundings. Each default hands back the real thing, so other members pay nothing for them.
 */
public interface Hooks {

  Hooks NONE = new Hooks() {};

  /** Called first on the threads that start and stop the member, which create all its others. */
  default void threadBegins() {}

  /** Returns the clock of the member. */
  default Clock clock() {
    return Clock.SYSTEM;
  }

  /** Returns the files of the log. */
  default FileStore logFiles(FileStore real) {
    return real;
  }

  /** Returns the size of a disk that has just been measured. */
  default DiskSpace.Disk disk(DiskSpace.Disk real) {
    return real;
  }

  /** Returns the free space for a snapshot or a copy of the store, which has just been measured. */
  default long standbyFreeBytes(long real) {
    return real;
  }

  /** Called on the raft loop, before the network connects to any member. */
  default void networkBuilt(ClusterNetwork network) {}

  /**
   * Called on the starting thread once the member has a leader, before it listens for clients.
   *
   * @param othersServe whether the cluster can do without this member just now
   */
  default void beforeClients(BooleanSupplier othersServe) {}
}
