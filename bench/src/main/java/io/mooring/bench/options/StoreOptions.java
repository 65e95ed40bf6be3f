package io.mooring.bench.options;

import io.mooring.bench.load.Dataset;
import io.mooring.bench.load.LoadOrder;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options for the data that is loaded into the store before a workload. */
public final class StoreOptions {

  @Mixin private final KeyOptions keys;

  @Option(names = "--versions", description = "Versions of each key to write before measuring [1]")
  private int versions = 1;

  @Option(
      names = "--order",
      paramLabel = "ORDER",
      description = "Order in which keys are loaded: scattered or sorted [scattered]")
  private LoadOrder order = LoadOrder.SCATTERED;

  @Option(
      names = "--leases",
      description =
          "Number of leases; renew picks one at random [one per client; 10000 for the default"
              + " workload]")
  private @Nullable Integer leases;

  /**
   * Creates the options with their defaults.
   *
   * @param backupReader reads the {@code --from} file
   */
  public StoreOptions(Function<Path, Dataset> backupReader) {
    this.keys = new KeyOptions(backupReader);
  }

  public KeyOptions keys() {
    return keys;
  }

  public Dataset data() {
    return keys.data();
  }

  public int versions() {
    return versions;
  }

  public LoadOrder order() {
    return order;
  }

  /** Returns the number of leases, which defaults to one per client. */
  public int leases(int clients) {
    return leases == null ? clients : leases;
  }

  /** Returns the total size of all keys and values, including their history. */
  public long totalBytes() {
    return data().totalBytes() * versions;
  }
}
