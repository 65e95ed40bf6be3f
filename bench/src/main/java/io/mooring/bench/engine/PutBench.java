package io.mooring.bench.engine;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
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
 * Measures sustained random puts. One iteration writes far more than an engine's write backlog can
 * hold, and commits block while the backlog is full, so the result includes the speed of the
 * background writer. The longest commit (p1.00 of {@link #commit}) includes those waits.
 */
@Warmup(iterations = 2, time = 10)
@Measurement(iterations = 3, time = 20)
public class PutBench extends EngineFixture {

  private static final int PUTS_PER_COMMIT = 100;
  private static final int LOAD_PUTS_PER_COMMIT = 1_000;

  /** Number of keys in the store. */
  @Param("1000000")
  public int keys;

  /** Loads the store. */
  @Setup(Level.Trial)
  public void setup() throws IOException {
    open();
    load(keys, LOAD_PUTS_PER_COMMIT);
    engine().sync();
  }

  /** Measures puts per second. */
  @Benchmark
  @BenchmarkMode(Mode.Throughput)
  @OutputTimeUnit(TimeUnit.SECONDS)
  @OperationsPerInvocation(PUTS_PER_COMMIT)
  public void puts() {
    putRandom(PUTS_PER_COMMIT, keys);
  }

  /** Measures one batch of 100 puts and its commit. The highest percentiles matter most. */
  @Benchmark
  @BenchmarkMode(Mode.SampleTime)
  @OutputTimeUnit(TimeUnit.MILLISECONDS)
  public void commit() {
    putRandom(PUTS_PER_COMMIT, keys);
  }
}
