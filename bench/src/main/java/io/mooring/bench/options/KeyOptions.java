package io.mooring.bench.options;

import io.mooring.bench.load.Dataset;
import io.mooring.bench.load.GeneratedData;
import io.mooring.bench.load.GeneratedData.Values;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for a workload's keys and values. */
public final class KeyOptions {

  /** The options that {@code --from} overrides. */
  public static final List<String> GENERATED_DATA_OPTIONS =
      List.of("--keys", "--values", "--value-size");

  @Option(
      names = "--from",
      description =
          "Use the keys and values from a Mooring or etcd backup instead of generated data. They"
              + " never appear in the report")
  private @Nullable Path backup;

  @Option(names = "--keys", description = "Number of keys [10000; 300000 for the default workload]")
  private int count = 10_000;

  @Option(
      names = "--values",
      paramLabel = "KIND",
      description =
          "Kind of values: random, or records that compress like registry entries [random; records"
              + " for the default workload]")
  private Values values = Values.RANDOM;

  @Option(
      names = "--value-size",
      description = "Size of each value, such as 100 or 4KiB [256; 850 for records]")
  private @Nullable Integer valueBytes;

  private final Function<Path, Dataset> backupReader;
  private @Nullable Dataset data;

  KeyOptions(Function<Path, Dataset> backupReader) {
    this.backupReader = backupReader;
  }

  public boolean isFromBackup() {
    return backup != null;
  }

  /** Returns the data set, which the first call reads or generates. */
  public Dataset data() {
    if (data == null) {
      data =
          backup != null
              ? backupReader.apply(backup)
              : new GeneratedData(
                  count, valueBytes == null ? values.defaultBytes() : valueBytes, values);
    }
    return data;
  }
}
