package io.mooring.cli.keys;

import io.mooring.cli.command.UsageException;
import io.mooring.client.Get;
import picocli.CommandLine.Option;

/** A picocli mixin that selects linearizable or serializable reads. */
final class ConsistencyOption {

  @Option(
      names = "--consistency",
      order = 14,
      paramLabel = "l|s",
      description =
          "Linearizable (l), or serializable (s), which works without a leader but may be stale"
              + " (default: l)")
  private String consistency = "l";

  /** Returns the read with the selected consistency, or throws a {@link UsageException}. */
  Get apply(Get get) {
    if (!consistency.matches("[ls]")) {
      throw UsageException.invalid("consistency", consistency, "must be l or s");
    }
    return consistency.equals("s") ? get.serializable() : get;
  }
}
