package io.mooring.bench.options;

import io.mooring.bench.load.Distribution;
import io.mooring.bench.support.Text;
import picocli.CommandLine.Option;

/** The simulated clients that send the operations of a load. */
public final class ClientOptions {

  @Option(
      names = "--clients",
      description = "simulated clients, each with one request at a time [200]")
  private int count = 200;

  @Option(
      names = "--distribution",
      paramLabel = "NAME",
      description =
          "of the keys that they choose: uniform, or zipfian with a few hot keys [uniform]")
  private Distribution distribution = Distribution.UNIFORM;

  public int count() {
    return count;
  }

  public Distribution distribution() {
    return distribution;
  }

  /** Describes the clients within a sentence of a report. */
  public String describe() {
    return Text.format(
        "%,d clients%s", count, distribution == Distribution.ZIPFIAN ? " (zipfian keys)" : "");
  }
}
