package io.mooring.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The options reach LMDB: the kernel shows how the file is mapped. */
class LmdbOptionsTest {

  private static final Path MAPPINGS = Path.of("/proc/self/smaps");

  /** The flag of a mapping for random reads. */
  private static final String NO_READ_AHEAD = " rr ";

  @TempDir Path directory;

  @Test
  void theMapHasTheSizeAndTheAdviceThatAreSet() throws IOException {
    assumeTrue(Files.exists(MAPPINGS), "needs Linux");
    String mapping = mappingWith(Map.of("map-bytes", "2GiB", "read-ahead", "false"));
    assertThat(mapping).containsPattern("\nSize: +2097152 kB").contains(NO_READ_AHEAD);
    mapping = mappingWith(Map.of("map-bytes", "1GiB"));
    assertThat(mapping).containsPattern("\nSize: +1048576 kB").doesNotContain(NO_READ_AHEAD);
  }

  private String mappingWith(Map<String, String> options) throws IOException {
    EngineConfig config = EngineConfig.of(directory, failure -> {}, new PinRegistry());
    MvccEngine engine = new LmdbEngineProvider().open(config.withOptions(options));
    try (engine) {
      String all = Files.readString(MAPPINGS);
      int start = all.indexOf(directory.toRealPath().resolve("data.mdb").toString());
      return all.substring(start, all.indexOf('\n', all.indexOf("VmFlags", start)));
    }
  }
}
