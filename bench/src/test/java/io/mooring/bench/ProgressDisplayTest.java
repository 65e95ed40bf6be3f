package io.mooring.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

class ProgressDisplayTest {

  @Test
  void eachStepIsALineWithTheElapsedTime() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ProgressDisplay progress = new ProgressDisplay(new PrintStream(out, true, UTF_8));
    progress.startStep("a");
    progress.startStep("b");
    progress.end();
    progress.startStep("c");
    assertThat(out.toString(UTF_8)).matches("(?s).*\\d:\\d\\d  a.*\\d:\\d\\d  b\\s*");
  }
}
