package io.mooring.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.bench.report.Recommendation.Candidate;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RecommendationTest {

  private static final double MIB = 1 << 20;
  private static final String ZSTD = "rocksdb:compression=zstd";
  private static final List<Candidate> ENGINES =
      List.of(
          new Candidate("lmdb", "lmdb", Map.of(), true),
          new Candidate(ZSTD, "rocksdb", Map.of("compression", "zstd"), false));

  private static Metric speed(double lmdb, double zstd) {
    return new Metric("Throughput", "", Unit.PER_SECOND, true)
        .weighedAs(Aspect.SPEED)
        .add("lmdb", lmdb)
        .add(ZSTD, zstd);
  }

  private static Metric disk(double lmdbMib, double zstdMib) {
    return new Metric("Engine's files", "", Unit.BYTES, false)
        .weighedAs(Aspect.DISK)
        .add("lmdb", lmdbMib * MIB)
        .add(ZSTD, zstdMib * MIB);
  }

  private static List<Section> sections(Metric... metrics) {
    return List.of(Section.of("put", "", List.of(metrics)));
  }

  private static Recommendation verdict(Metric... metrics) {
    return Objects.requireNonNull(Recommendation.of(sections(metrics), ENGINES, 0));
  }

  @Test
  void muchLessDiskOutweighsALittleSpeed() {
    Recommendation verdict = verdict(speed(100, 75), disk(4_000, 1_000));
    assertThat(verdict.headline()).isEqualTo("Take the engine rocksdb:compression=zstd.");
    assertThat(verdict.reasons())
        .isEqualTo(
            "Overall it is clearly ahead. For speed, the engine lmdb is better (throughput:"
                + " 100/s against 75/s).");
    assertThat(verdict.setting())
        .isEqualTo("storage-engine: rocksdb\nengine-option:\n  rocksdb.compression: zstd\n");
    assertThat(verdict.scores().stream().map(it -> it.median("lmdb")))
        .containsExactly(100.0, 25.0, 76.0);
    assertThat(verdict.method()).endsWith("This run says nothing of latency or memory.");
  }

  @Test
  void theDiskOfASmallStoreDoesNotCount() {
    assertThat(verdict(speed(100, 75), disk(40, 10)).setting()).isEqualTo("storage-engine: lmdb\n");
  }

  @Test
  void theDefaultEngineStaysUnlessAnotherIsClearlyAhead() {
    assertThat(verdict(speed(100, 105)).choice().name()).isEqualTo("lmdb");
    assertThat(verdict(speed(100, 150)).choice().name()).isEqualTo(ZSTD);
    assertThat(verdict(speed(100, 150).add("lmdb", 100).add(ZSTD, 99)).headline())
        .as("the rounds disagree")
        .isEqualTo("This run cannot decide; take the engine lmdb.");
  }

  @Test
  void oneSlowRoundDoesNotEraseALead() {
    Metric speed = speed(40, 23).add("lmdb", 35).add(ZSTD, 33).add("lmdb", 41).add(ZSTD, 20);
    speed.add("memory", 29).add("memory", 58).add("memory", 48);
    List<Candidate> all =
        List.of(ENGINES.get(0), ENGINES.get(1), new Candidate("memory", "memory", Map.of(), false));

    Recommendation verdict = Objects.requireNonNull(Recommendation.of(sections(speed), all, 640));

    assertThat(all)
        .map(it -> verdict.scores().get(0).median(it.name()))
        .containsExactly(83.0, 48.0, 100.0);
    assertThat(verdict.headline()).isEqualTo("Take the engine memory.");
    assertThat(verdict.reasons()).contains("needs -Xmx640m");
  }

  @Test
  void onlyEnginesAndOnlyMetricsThatAllHaveCount() {
    assertThat(verdict(speed(100, 150).add("etcd", 900)).choice().name()).isEqualTo(ZSTD);
    Metric half = new Metric("a", "", Unit.PER_SECOND, true).weighedAs(Aspect.SPEED).add("lmdb", 1);
    assertThat(Recommendation.of(sections(half), ENGINES, 0)).isNull();
  }
}
