package io.mooring.bench.target;

import io.mooring.bench.client.Endpoint;
import java.util.List;

/** One server or cluster that is measured. */
public interface Target extends AutoCloseable {

  /** Returns the short name in the report, such as {@code lmdb} or {@code etcd}. */
  String name();

  /** Returns the addresses for clients. */
  List<Endpoint> endpoints();

  /** Returns the processes of a target that runs here; empty for others. */
  List<Long> processes();

  default ProcessUsage usage() {
    return ProcessUsage.of(processes());
  }

  /** Returns how it was started, for the report. */
  String command();

  /** Stops what the benchmark has started, and deletes its data. */
  @Override
  void close();
}
