package io.mooring.sim.cluster;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link DelegationRun}. Any eight consecutive seeds cover all of its settings. */
@Tag("gate")
class DelegationSimTest {

  /** The short form has both kinds of delegate, with and without drift and the expiry guard. */
  static LongStream seeds() {
    return LongStream.range(3, 3 + Volume.of(2, 40));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Covers({"P18", "P20", "G3", "L4", "L10", "L13", "L14", "L15"})
  void aDelegatedLeaseExpiresNeitherEarlyNorLate(long seed) throws IOException {
    DelegationRun.of(seed);
  }
}
