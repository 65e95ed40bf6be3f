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
          1|1|0|0|false|1 of 1 voting member up: the cluster survives no failure.
          1|1|1|0|false|1 of 1 voting member up, and 1 learner: the cluster survives no failure.
          2|2|0|0|false|2 of 2 voting members up: the cluster survives no failure.
          2|2|1|0|true|and 1 learner: the cluster survives no failure, instead of 1.
          3|3|0|1|false|3 of 3 voting members up: the cluster survives 1 failure.
          3|3|1|1|false|and 1 learner: the cluster survives 1 failure.
          3|2|0|0|true|2 of 3 voting members up: the cluster survives no failure, instead of 1.
          3|1|0|0|true|1 of 3 voting members up: a leader needs 2.
          4|3|0|0|true|the cluster survives no failure, instead of 1.
          5|5|0|2|false|the cluster survives 2 failures.
          5|4|0|1|true|the cluster survives 1 failure, instead of 2.
          """)
  void onlyVotersThatAreUpCount(
      int voters, int up, int learners, int failures, boolean reduced, String sentence) {
    FailureTolerance tolerance = new FailureTolerance(voters, up, learners);
    assertThat(tolerance.failures()).isEqualTo(failures);
    assertThat(tolerance.isReduced()).isEqualTo(reduced);
    assertThat(tolerance.describe()).endsWith(sentence);
  }
}
