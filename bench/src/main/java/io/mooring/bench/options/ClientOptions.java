package io.mooring.bench.options;

import io.mooring.bench.load.Distribution;
import io.mooring.bench.support.Text;
import picocli.CommandLine.Option;

/** Options for the simulated clients that send a workload's operations. */
public final class ClientOptions {

  @Option(
      names = "--clients",
      description = "Number of clients, each with one request in flight [200]")
  private int count = 200;

  @Option(
      names = "--distribution",
      paramLabel = "NAME",
      description = "Key distribution: uniform, or zipfian for a few hot keys [uniform]")
  private Distribution distribution = Distribution.UNIFORM;

  public int count() {
    return count;
  }

  public Distribution distribution() {
    return distribution;
  }

  /** Describes the clients, as a phrase for the report. */
  public String describe() {
    return Text.format(
        "%,d clients%s", count, distribution == Distribution.ZIPFIAN ? " (zipfian keys)" : "");
  }
}
