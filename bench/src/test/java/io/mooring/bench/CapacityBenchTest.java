package io.mooring.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.bench.CapacityBench.Limit;
import io.mooring.bench.load.OpenLoopTraffic.Backlog;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CapacityBenchTest {

  /** A sample is the seconds of unsent renewals, a plus sign, and those of unanswered ones. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          on schedule                   |              | 0+0 0+0.1                 |
          a pause at the end            |              | 0+0 0+1.5 0+2.5           |
          recovered from registration   |              | 3+4 0+2 0+0.5             |
          a slow cluster                |              | 0+0 0+2 0+2 0+3 0+3 0+4   | BACKLOG
          a slow generator              |              | 0+0 2+0 2+0 3+0 3+0 4+0   | GENERATOR
          both are slow                 |              | 0.6+0.6                   | GENERATOR
          an expiry on schedule         | EXPIRY       | 0+0                       | EXPIRY
          an expiry after a short stall | EXPIRY       | 2+0 0+0                   | EXPIRY
          an expiry after a long stall  | EXPIRY       | 11+0 0+0                  | GENERATOR
          slow registration             | REGISTRATION | 0+0                       | REGISTRATION
          """)
  void blamesTheClusterOnlyIfTheGeneratorKeptUp(
      String situation, @Nullable Limit failure, String samples, @Nullable Limit expected) {
    List<Backlog> backlogs =
        Stream.of(samples.split(" ", -1))
            .map(sample -> sample.split("\\+", -1))
            .map(parts -> new Backlog(Double.parseDouble(parts[0]), Double.parseDouble(parts[1])))
            .toList();
    assertThat(CapacityBench.judge(failure, backlogs)).as(situation).isEqualTo(expected);
  }
}
