package io.mooring.bench.options;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The option for the size of the clusters that the benchmark starts. All workloads of a run share
 * those clusters.
 */
public final class MemberOptions {

  @Option(
      names = "--members",
      description =
          "Number of members per cluster [1; 3 with --production, fleet, quiet, quiet-faults,"
              + " rolling or overload]")
  private @Nullable Integer count;

  private int defaultCount = 1;

  /** Raises the default size, for a workload that is designed for a cluster. */
  public void raiseDefault(int members) {
    defaultCount = Math.max(defaultCount, members);
  }

  public int count() {
    return count == null ? defaultCount : count;
  }

  /**
   * Throws unless the cluster keeps its quorum when one member stops. Called by workloads that stop
   * a member.
   */
  public void requireCluster(String workload) {
    if (count() < 3) {
      throw new IllegalArgumentException(workload + " requires a cluster; use --members 3");
    }
  }
}
