package io.mooring.storage.memory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What only the memory engine promises. The conformance kit tests everything else. */
class MemoryEngineTest implements EngineListener {

  private static final int KEYS = 20_000;

  @TempDir Path directory;

  @Override
  public void failed(EngineException cause) {
    throw new AssertionError(cause);
  }

  @Test
  void peekAlwaysKnowsWhatIsReadable() {
    MvccEngine engine =
        new MemoryEngineProvider().open(EngineConfig.of(directory, this, new PinRegistry()));
    byte[] key = "a".getBytes(UTF_8);
    WriteBatch batch = engine.begin();
    batch.put(new Revision(2, 0), key, 2, 1, 0, "x".getBytes(UTF_8));
    batch.put(new Revision(3, 0), key, 2, 2, 0, "y".getBytes(UTF_8));
    batch.delete(new Revision(4, 0), key);
    batch.put(new Revision(5, 0), "b".getBytes(UTF_8), 5, 1, 0, new byte[0]);
    batch.commit(4, 1, 5, -1);

    assertThat(engine.peek(key, 5).known()).isTrue();
    assertThat(engine.peek(key, 5).version()).isNull();
    assertThat(payload(engine.peek(key, 3))).isEqualTo("y".getBytes(UTF_8));
    assertThat(payload(engine.peek(key, 2))).isEqualTo("x".getBytes(UTF_8));
    assertThat(engine.peek(key, 1).known()).isTrue();
    assertThat(engine.peek(key, 1).version()).isNull();

    engine.begin().commit(5, 1, 5, 4);
    while (engine.maintain()) {}
    assertThat(engine.reclaimedRevision()).isEqualTo(4);
    assertThat(engine.peek(key, 3).known()).isFalse();
    try (Snapshot snapshot = engine.snapshot()) {
      assertThat(snapshot.get(key, 4, true)).isNull();
      assertThat(snapshot.count(new byte[0], null, Long.MAX_VALUE)).isEqualTo(1);
    }
    engine.close();
  }

  /** The default quota of a server depends on this number. */
  @Test
  @Tag("gate")
  void heapUseIsEstimatedWithinAFifth() throws IOException, InterruptedException {
    Path report = directory.resolve("report");
    Process measurement =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:MarkSweepDeadRatio=0",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                HeapMeasurement.class.getName(),
                Files.createDirectory(directory.resolve("engine")).toString(),
                report.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output").toFile())
            .start();
    try {
      assertThat(measurement.waitFor(2, TimeUnit.MINUTES)).as("the measurement ends").isTrue();
    } finally {
      measurement.destroyForcibly();
    }
    assertThat(measurement.exitValue()).as(Files.readString(directory.resolve("output"))).isZero();
    List<Double> ratios = Files.readAllLines(report).stream().map(Double::valueOf).toList();
    assertThat(ratios.get(0)).as("with one version of each key").isBetween(0.9, 1.2);
    assertThat(ratios.get(1)).as("with two").isBetween(0.9, 1.4);
  }

  /**
   * Writes the ratios of the estimated heap to the used one into a file. It runs in a JVM of its
   * own, where no other test allocates or releases memory.
   */
  static final class HeapMeasurement {
    public static void main(String[] arguments) throws IOException {
      EngineConfig config =
          EngineConfig.of(Path.of(arguments[0]), new MemoryEngineTest(), new PinRegistry());
      MvccEngine engine = new MemoryEngineProvider().open(config);
      var _ = key(0); // loads the formatter, which is no part of the engine
      long emptyBytes = usedHeap();
      long revision = write(engine, 1, 1);
      double first = (double) engine.stats().heapBytes() / (usedHeap() - emptyBytes);
      write(engine, revision, 2);
      double second = (double) engine.stats().heapBytes() / (usedHeap() - emptyBytes);
      engine.close();
      Files.write(Path.of(arguments[1]), List.of(Double.toString(first), Double.toString(second)));
    }

    private HeapMeasurement() {}
  }

  @Test
  @Tag("gate")
  void compactionReleasesTheEstimatedHeap() {
    MvccEngine engine =
        new MemoryEngineProvider().open(EngineConfig.of(directory, this, new PinRegistry()));
    long revision = write(engine, write(engine, 1, 1), 2);
    for (int i = 0; i < KEYS; i++) {
      WriteBatch batch = engine.begin();
      batch.delete(new Revision(++revision, 0), key(i));
      batch.tablePut(Table.LEASE, key(i), new byte[8]);
      batch.commit(revision, 1, revision, 0);
    }
    WriteBatch last = engine.begin();
    for (int i = 0; i < KEYS; i++) {
      last.tableDelete(Table.LEASE, key(i));
    }
    last.commit(revision + 1, 1, revision, revision);
    while (engine.maintain()) {}
    assertThat(engine.stats().heapBytes()).as("one tombstone is left").isLessThan(200);
    engine.close();
  }

  /** Removed rows and kept rows shared a block of the history. */
  @Test
  void largeValuesLeaveTheHeapWithTheCompaction() {
    MvccEngine engine =
        new MemoryEngineProvider().open(EngineConfig.of(directory, this, new PinRegistry()));
    long emptyBytes = usedHeap();
    for (int i = 2; i < 52; i++) {
      WriteBatch batch = engine.begin();
      batch.put(new Revision(i, 0), key(0), 2, i - 1, 0, new byte[1 << 20]);
      batch.commit(i, 1, i, 0);
    }
    engine.begin().commit(52, 1, 51, 51);
    while (engine.maintain()) {}
    engine.begin().discard();
    assertThat(usedHeap() - emptyBytes).isLessThan(4 << 20);
    engine.close();
  }

  private static long write(MvccEngine engine, long from, long version) {
    long revision = from;
    for (int i = 0; i < KEYS; i++) {
      WriteBatch batch = engine.begin();
      batch.put(new Revision(++revision, 0), key(i), i + 2, version, 0, new byte[i % 50]);
      batch.commit(revision, 1, revision, 0);
    }
    return revision;
  }

  private static byte[] key(int number) {
    return String.format(Locale.ROOT, "%08x", number * 0x9E3779B1).getBytes(UTF_8);
  }

  private static long usedHeap() {
    Runtime runtime = Runtime.getRuntime();
    for (int i = 0; i < 3; i++) {
      System.gc();
    }
    return runtime.totalMemory() - runtime.freeMemory();
  }

  private static byte @Nullable [] payload(Peek peek) {
    Version version = peek.version();
    return version == null ? null : version.payload();
  }

  @Test
  void noWriteReadsAValueThatHasChangedInMemory() {
    List<EngineException> failures = new ArrayList<>();
    EngineConfig config = EngineConfig.of(directory, failures::add, new PinRegistry());
    try (MvccEngine engine = new MemoryEngineProvider().open(config)) {
      byte[] key = {'k'};
      byte[] value = {0};
      WriteBatch batch = engine.begin();
      batch.put(new Revision(2, 0), key, 2, 1, 0, value);
      value[0] = 1;

      assertThatThrownBy(() -> batch.latest(key, true)).hasMessageContaining("corrupted in memory");

      assertThat(failures).hasSize(1);
      batch.discard();
      assertThatThrownBy(engine::begin).hasMessageContaining("has stopped");
    }
  }
}
