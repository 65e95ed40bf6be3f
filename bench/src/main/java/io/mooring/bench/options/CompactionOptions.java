package io.mooring.bench.options;

import io.mooring.bench.support.Text;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option for how often the benchmark compacts the servers that it started. */
public final class CompactionOptions {
  private static final double DEFAULT_SECONDS = 4;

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

  /** Returns the compaction interval; 0 if compaction is off. */
  public double seconds() {
    if (!run.endpoints().isEmpty()) {
      return 0; // never compact a user's cluster, and treat the other targets alike
    }
    return Objects.requireNonNullElse(seconds, store.versions() > 1 ? 0 : DEFAULT_SECONDS);
  }

  /** Returns a sentence for the report, with a leading space. */
  public String describe() {
    return seconds() == 0
        ? " Compaction is off."
        : " Compaction runs about every %s s, and at least once during or after each phase."
            .formatted(Text.decimal(seconds()));
  }
}
