package io.mooring.bench.target;

import io.mooring.loadclient.Endpoint;
import java.util.List;

/** A server or cluster being measured. */
public interface Target extends AutoCloseable {

  /** Returns the short name in the report, such as {@code lmdb} or {@code etcd}. */
  String name();

  /** Returns the members' client addresses. */
  List<Endpoint> endpoints();

  /**
   * Returns the PIDs of the running members, followed by any replicas; empty for an external
   * server.
   */
  List<Long> processes();

  default ProcessUsage usage() {
    return ProcessUsage.of(processes());
  }

  /** Returns how the target was started, for the report. */
  String command();

  /** Stops any processes that the benchmark started, and deletes their data. */
  @Override
  void close();
}
