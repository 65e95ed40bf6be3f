package io.mooring.testkit.internal.bridge;

import java.time.Duration;
import java.util.List;

/**
 * The operations on one cluster, as {@code MooringCluster} and {@code ClusterMember} document them.
 * A member is named by its index. Callers make one call at a time. Method names are unique, since a
 * call to a child process names its method.
 */
public interface ClusterControl {

  /** Starts the members. After a failure {@link #close} is still needed. */
  List<MemberIdentity> start(ClusterSpec spec);

  int leader();

  boolean isRunning(int member);

  void kill(int member);

  void stop(int member);

  void restart(int member);

  void pause(int member);

  void resume(int member);

  void dropConnections(int member);

  void dropResponses(int member);

  void slowDisk(int member, Duration perSync);

  void fillDisk(int member);

  void restoreDisk(int member);

  void partition(List<Integer> side);

  void heal();

  void advance(Duration time);

  long compact();

  void reset();

  ClientCredentials credentials(String commonName);

  /** Returns the latest lines of all members, the oldest first. */
  List<LogLine> logs();

  /** Ends the members and frees their ports. Returns the final {@link #logs}. */
  List<LogLine> close();
}
