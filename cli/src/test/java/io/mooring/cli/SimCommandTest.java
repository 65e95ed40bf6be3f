package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class SimCommandTest {

  @Test
  void printsOneLineForEachSeed() {
    String printed = new Terminal().output("sim --seed 5 --seeds=2 --seconds 3 --engine lmdb");
    List<String> lines = printed.lines().toList();
    assertThat(lines).hasSize(3);
    assertThat(lines.get(0))
        .matches("seed 5: \\d+ s, [35] members \\(lmdb\\), .+; checked [1-9]\\d* calls, .+");
    assertThat(lines.get(1)).startsWith("seed 6: ");
    assertThat(lines.get(2)).matches("2 seeds, .+: no violations found");
  }
}
