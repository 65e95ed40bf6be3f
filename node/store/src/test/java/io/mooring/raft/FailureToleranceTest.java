package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureToleranceTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1|1|0|0|false|1 of 1 voting member is up. Any failure will cause a loss of quorum.
          1|1|1|0|false|member is up, plus 1 learner. Any failure will cause a loss of quorum.
          2|2|0|0|false|2 of 2 voting members are up. Any failure will cause a loss of quorum.
          2|2|1|0|true|plus 1 learner. Any failure will cause a loss of quorum.
          3|3|0|1|false|3 of 3 voting members are up. The cluster can tolerate 1 failure.
          3|3|1|1|false|plus 1 learner. The cluster can tolerate 1 failure.
          3|2|0|0|true|2 of 3 voting members are up. One more failure will cause a loss of quorum.
          3|1|0|0|true|1 of 3 voting members is up. Quorum requires 2.
          4|3|0|0|true|One more failure will cause a loss of quorum.
          5|5|0|2|false|The cluster can tolerate 2 failures.
          5|4|0|1|true|The cluster can tolerate 1 failure instead of 2.
          """)
  void onlyVotersThatAreUpCount(
      int voters, int up, int learners, int failures, boolean reduced, String sentence) {
    FailureTolerance tolerance = new FailureTolerance(voters, up, learners);
    assertThat(tolerance.toleratedFailures()).isEqualTo(failures);
    assertThat(tolerance.isReduced()).isEqualTo(reduced);
    assertThat(tolerance.describe()).endsWith(sentence);
  }
}
