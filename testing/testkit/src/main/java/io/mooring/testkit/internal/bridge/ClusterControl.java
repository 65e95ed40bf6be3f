package io.mooring.testkit.internal.bridge;

import java.time.Duration;
import java.util.List;

/**
 * The operations on one cluster, as documented in {@code MooringCluster} and {@code ClusterMember}.
 * Members are identified by index. Calls must not overlap. Methods must not be overloaded, because
 * a call to a child process identifies its method by name.
 */
public interface ClusterControl {

  /** Starts the members. {@link #close} must be called even if this fails. */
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

  /** Returns the latest log lines from all members, oldest first. */
  List<LogLine> logs();

  /** Stops the members and frees their ports. Returns the final {@link #logs}. */
  List<LogLine> close();
}
