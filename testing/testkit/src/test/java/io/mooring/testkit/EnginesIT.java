package io.mooring.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three members on each engine. */
@Tag("gate")
class EnginesIT {

  @ParameterizedTest
  @CsvSource({"lmdb, false", "rocksdb, false", "memory, true"})
  void aKilledLeaderCatchesUpAndAResetEmptiesTheStore(String engine, boolean inChild) {
    MooringCluster.Builder builder = MooringCluster.builder().members(3).engine(engine);
    try (MooringCluster cluster = (inChild ? builder.childProcess() : builder).start()) {
      ClusterMember first = cluster.leader();
      first.kill();
      try (Jetcd client = new Jetcd(cluster.leader())) {
        client.put("key", "value");
      }

      first.restart();
      try (Jetcd client = new Jetcd(first)) {
        assertThat(client.get("key")).isEqualTo("value");
      }

      cluster.reset();
      try (Jetcd client = new Jetcd(first)) {
        assertThat(client.get("key")).isNull();
      }
    }
  }
}
