package io.mooring.bench.options;

import io.mooring.bench.support.Text;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How often the benchmark compacts the servers that it has started. */
public final class CompactionOptions {
  private static final double USUAL_SECONDS = 4;

  @Option(
      names = "--compaction",
      description = "Approximate compaction interval, or off [4s; off with --versions]")
  private @Nullable Double seconds;

  private final RunOptions run;
  private final StoreOptions store;

  public CompactionOptions(RunOptions run, StoreOptions store) {
    this.run = run;
    this.store = store;
  }

  /** Returns the period; 0 for no compaction. */
  public double seconds() {
    if (!run.endpoints().isEmpty()) {
      return 0; // its history belongs to its users, and the targets beside it get the same load
    }
    return Objects.requireNonNullElse(seconds, store.versions() > 1 ? 0 : USUAL_SECONDS);
  }

  /** Returns a sentence for a report, with a blank before it. */
  public String describe() {
    return seconds() == 0
        ? " Compaction is off."
        : " Compaction runs about every %s s, and at least once during or after each phase."
            .formatted(Text.decimal(seconds()));
  }
}
