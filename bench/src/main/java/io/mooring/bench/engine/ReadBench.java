package io.mooring.bench.engine;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures reads as a reader thread performs them: each opens its own snapshot and copies the
 * payloads. The store is written in random order and synced beforehand, and no writes run during
 * the measurement.
 */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 2, time = 5)
@Measurement(iterations = 3, time = 5)
public class ReadBench extends EngineFixture {

  private static final int RECORDS_PER_READ = 1_000;
  private static final int PUTS_PER_COMMIT = 1_000;

  /** Number of keys in the store. */
  @Param("100000")
  public int keys;

  /** Average number of old versions of each key. */
  @Param({"0", "20"})
  public int oldVersions;

  private final byte[] wire = new byte[1 << 20];
  private long middleRevision;

  /** Loads the store. */
  @Setup(Level.Trial)
  public void setup() throws IOException {
    open();
    load(keys, PUTS_PER_COMMIT);
    long puts = (long) keys * oldVersions;
    for (long done = 0; done < puts; done += PUTS_PER_COMMIT) {
      if (done <= puts / 2) {
        middleRevision = engine().state().revision();
      }
      putRandom(PUTS_PER_COMMIT, keys);
    }
    middleRevision = Math.max(middleRevision, engine().state().revision() / 2);
    engine().sync();
  }

  /** Finishes the maintenance that the apply thread does between writes. */
  @Setup(Level.Iteration)
  public void settle() {
    while (engine().maintain()) {}
  }

  /** Lists the latest versions of 1,000 keys, starting at a random key. */
  @Benchmark
  public int list() {
    return list(Long.MAX_VALUE);
  }

  /** Like {@link #list()}, but at a revision in the middle of the history. */
  @Benchmark
  public int oldList() {
    return list(middleRevision);
  }

  private int list(long atRevision) {
    int from = nextInt(Math.max(1, keys - RECORDS_PER_READ));
    int bytes = 0;
    try (Snapshot snapshot = engine().snapshot();
        VersionCursor cursor = snapshot.range(key(from), null, atRevision)) {
      for (int i = 0; i < RECORDS_PER_READ && cursor.next(); i++) {
        ByteBuffer payload = cursor.payload();
        int size = payload.remaining();
        payload.get(wire, bytes, size);
        bytes += size;
      }
    }
    return bytes;
  }

  /** Reads one key through a snapshot. */
  @Benchmark
  public @Nullable Version get() {
    try (Snapshot snapshot = engine().snapshot()) {
      return snapshot.get(key(nextInt(keys)), Long.MAX_VALUE, true);
    }
  }

  /** Reads one key from the heap, if the engine has it there. */
  @Benchmark
  public Peek peek() {
    long revision = engine().state().revision();
    return engine().peek(key(nextInt(keys)), revision);
  }

  /** Reads one key at a revision in the middle of the history. */
  @Benchmark
  public @Nullable Version oldGet() {
    try (Snapshot snapshot = engine().snapshot()) {
      return snapshot.get(key(nextInt(keys)), middleRevision, true);
    }
  }

  /** Reads the changes since a revision. The result is the time per change. */
  @Benchmark
  @OperationsPerInvocation(RECORDS_PER_READ)
  public int changes() {
    int bytes = 0;
    try (Snapshot snapshot = engine().snapshot()) {
      long from = 2L + nextInt((int) snapshot.state().revision() - RECORDS_PER_READ);
      try (ChangeCursor cursor = snapshot.changes(from, from + RECORDS_PER_READ - 1)) {
        while (cursor.next()) {
          ByteBuffer payload = cursor.payload();
          int size = payload.remaining();
          payload.get(wire, bytes, size);
          bytes += size;
        }
      }
    }
    return bytes;
  }
}
