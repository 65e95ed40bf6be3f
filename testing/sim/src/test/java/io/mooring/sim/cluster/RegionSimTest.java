package io.mooring.sim.cluster;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link RegionRun}. Its first 12 seeds cover every fault and every length of cut. */
@Tag("gate")
class RegionSimTest {

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Volume.of(2, 12));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Covers({"G2", "G3", "L11"})
  void aCutRemovesNoRunningInstanceAndKeepsNothingElse(long seed) throws IOException {
    RegionRun.of(seed);
  }
}
