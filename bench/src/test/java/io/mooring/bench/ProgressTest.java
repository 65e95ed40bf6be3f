package io.mooring.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

class ProgressTest {

  @Test
  void theShareFollowsTheStepsAndStaysWithinItsPart() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Progress progress = new Progress(new PrintStream(out, true, UTF_8));
    progress.expect(1_000);
    progress.part(400, 2);
    for (String step : new String[] {"a", "b", "unplanned", "another"}) {
      progress.step(step);
    }
    progress.part(600, 3);
    progress.step("c");
    progress.step("d");
    assertThat(out.toString(UTF_8))
        .containsSubsequence("  0 %  a", "20 %  b", "40 %  another", "40 %  c", "60 %  d");
  }
}
