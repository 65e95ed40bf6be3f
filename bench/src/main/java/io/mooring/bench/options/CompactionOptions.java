package io.mooring.bench.options;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How often the benchmark compacts the servers that it has started. */
public final class CompactionOptions {
  private static final int USUAL_SECONDS = 4;

  @Option(
      names = "--compaction",
      paramLabel = "TIME",
      converter = Converters.SecondsOrOff.class,
      description = "its period, fitted into each phase, or off [4s; with --versions off]")
  private @Nullable Integer seconds;

  private final StoreOptions store;

  public CompactionOptions(StoreOptions store) {
    this.store = store;
  }

  /** Returns the period; 0 for no compaction. */
  public int seconds() {
    return Objects.requireNonNullElse(seconds, store.versions() > 1 ? 0 : USUAL_SECONDS);
  }
}
