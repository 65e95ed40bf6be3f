package io.mooring.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.config.ConfigException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SimCommandTest {

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  private int run(String line) {
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    return SimCommand.run(List.of(line.split(" ")), out);
  }

  @Test
  void printsOneLineForEachSeed() {
    assertThat(run("--seed 5 --seeds=2 --seconds 3 --engine lmdb")).isZero();
    List<String> lines = bytes.toString(StandardCharsets.UTF_8).lines().toList();
    assertThat(lines).hasSize(3);
    assertThat(lines.get(0))
        .matches("seed 5: \\d+ s, [35] members \\(lmdb\\), .+; checked [1-9]\\d* calls, .+");
    assertThat(lines.get(1)).startsWith("seed 6: ");
    assertThat(lines.get(2)).matches("2 seeds, .+: no promise was broken");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--seeds",
        "--seeds 0",
        "--seed -1",
        "--seeds 1x",
        "--what 1",
        "5",
        "--minutes=",
        "--engine x"
      })
  void refusesWhatItDoesNotKnow(String line) {
    assertThatThrownBy(() -> run(line))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith("sim: ");
  }
}
