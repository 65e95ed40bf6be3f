package io.mooring.bench.options;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The size of the clusters that the benchmark starts. All loads of a run share them. */
public final class MemberOptions {

  @Option(
      names = "--members",
      description =
          "Number of members per cluster [1; 3 with --production, fleet, quiet, quiet-faults,"
              + " rolling or overload]")
  private @Nullable Integer count;

  private int usualCount = 1;

  /** Raises the default, for a load that is meant for a cluster. */
  public void prefer(int members) {
    usualCount = Math.max(usualCount, members);
  }

  public int count() {
    return count == null ? usualCount : count;
  }

  /** Refuses a load that kills a member, unless a majority would be left. */
  public void requireCluster(String load) {
    if (count() < 3) {
      throw new IllegalArgumentException(load + " requires a cluster; use --members 3");
    }
  }
}
