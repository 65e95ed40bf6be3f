package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The short forms of the loads that run a registry with the production guide's settings. */
class SoakIT {

  @TempDir Path directory;

  private String bench(String load, String... options) {
    List<String> words = new ArrayList<>(List.of("bench", load, "--instances=400"));
    words.addAll(List.of("--data-dir=" + directory, "--output=" + directory.resolve("a.html")));
    words.addAll(List.of(options));
    try (ServerProcess bench = ServerProcess.bare(Map.of(), words)) {
      bench.awaitOutput(load + " 1 of 1");
      assertThat(bench.awaitEnd(600)).as(bench.output()).isZero();
      return bench.output();
    }
  }

  @Test
  @Tag("soak")
  void aRegistryWhoseHistoryFillsTheQuotaRefusesAndLosesNothing() {
    assertThat(bench("soak", "--rate=200", "--seconds=5", "--quota=16MiB"))
        .containsPattern("Rejected requests +0\n")
        .containsPattern("Lost instances +0\n")
        .containsPattern("Missed events +0\n")
        .containsPattern("Failed backups +0\n")
        .containsPattern("Data written, in quotas +[1-9]")
        .containsPattern("memory: replacement +[1-9]")
        .containsPattern("rocksdb: change to lmdb +[1-9]")
        .containsPattern("Defragmentation +[1-9]");
  }

  @Test
  @Tag("alone")
  @Tag("soak")
  void theSizesOfAMemberAreMeasured() {
    assertThat(bench("sizing", "--seconds=2"))
        .containsPattern("Catalog heap +[1-9]")
        .containsPattern("Instances replaced +[1-9]")
        .doesNotContain("too small");
  }
}
