package io.mooring.bench.engine;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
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
 * Measures how fast an engine removes compacted history. Timing starts with a commit that compacts
 * to the latest revision, and ends when the engine reports that it has reclaimed all earlier
 * history.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 1)
@Measurement(iterations = 3)
public class CompactionBench extends EngineFixture {

  private static final int RECORDS = 1_000_000;
  private static final int PUTS_PER_COMMIT = 1_000;
  private static final long POLL_NS = 100_000;

  /** Number of keys in the store. */
  @Param("100000")
  public int keys;

  /** Opens a store with all keys. */
  @Setup(Level.Trial)
  public void setup() throws IOException {
    open();
    load(keys, PUTS_PER_COMMIT);
  }

  /** Writes the history to be removed. */
  @Setup(Level.Invocation)
  public void write() {
    for (int done = 0; done < RECORDS; done += PUTS_PER_COMMIT) {
      putRandom(PUTS_PER_COMMIT, keys);
    }
    engine().sync();
  }

  /** Measures microseconds per removed change. */
  @Benchmark
  @OperationsPerInvocation(RECORDS)
  public void compact() {
    long revision = engine().state().revision();
    compact(revision);
    while (engine().reclaimedRevision() < revision) {
      if (!engine().maintain()) {
        LockSupport.parkNanos(POLL_NS);
      }
    }
  }
}
