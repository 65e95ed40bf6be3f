package io.mooring.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.tck.ReferenceModel;
import io.mooring.api.storage.tck.TckAssertions;
import io.mooring.api.storage.tck.TckStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The options reach RocksDB, which records what it runs with in a file. */
class RocksOptionsTest {

  @TempDir Path directory;

  @Test
  void optionsMayChangeFromOneStartToTheNext() throws IOException {
    TckStore store;
    try (MvccEngine engine =
        open(Map.of("compression", "zstd", "background-jobs", "5", "mmap-reads", "false"))) {
      assertThat(recorded())
          .contains(
              " compression=kZSTD\n", " max_background_jobs=5\n", " allow_mmap_reads=false\n");
      store = new TckStore(engine, new ReferenceModel());
      store.put("key", "value".repeat(1000)).commit();
      engine.sync();
    }
    try (MvccEngine engine = open(Map.of("compression", "none"))) {
      assertThat(recorded())
          .contains(
              " compression=kNoCompression\n",
              " max_background_jobs=2\n",
              " allow_mmap_reads=true\n",
              " bottommost_file_compaction_delay=900\n");
      store.reopened(engine);
      assertThat(engine.state().keyCount()).isOne();
      TckAssertions.assertEqualsModel(engine, store.model());
    }
  }

  /** StoredDataIT has the earlier releases open such files. */
  @Test
  void blocksKeepTheFormatThatARollbackNeeds() throws IOException {
    open(Map.of()).close();

    assertThat(recorded().lines().map(String::strip))
        .filteredOn(line -> line.matches("(format_version|uniform_cv_threshold)=.*"))
        .containsOnly("format_version=5", "uniform_cv_threshold=-1.000000");
  }

  @Test
  void theBlockCacheHasTheSizeThatIsSet() {
    EngineConfig config = config(Map.of("block-cache-bytes", "3GiB"));
    assertThat(RocksTuning.of(1).with(config).cacheBytes()).isEqualTo(3L << 30);
  }

  @Test
  void aStoreThatExceedsTheMemoryIsNotMapped() throws IOException {
    Files.write(directory.resolve("000001.sst"), new byte[3_000]);
    EngineConfig small = EngineConfig.of(directory, failure -> {}, new PinRegistry(), 0, 1_000);
    assertThat(RocksTuning.of(1).with(small).mmapReads()).isFalse();
  }

  private EngineConfig config(Map<String, String> options) {
    return EngineConfig.of(directory, failure -> {}, new PinRegistry()).withOptions(options);
  }

  private MvccEngine open(Map<String, String> options) {
    return new RocksEngineProvider().open(config(options));
  }

  private String recorded() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return Files.readString(
          files
              .filter(file -> file.getFileName().toString().startsWith("OPTIONS-"))
              .max(Comparator.naturalOrder())
              .orElseThrow());
    }
  }
}
