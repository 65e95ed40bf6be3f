package io.mooring.sim.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SimulatorMainTest {

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  private int run(String arguments) throws IOException {
    return SimulatorMain.run(
        new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8), arguments.split(" "));
  }

  @Test
  @Tag("gate")
  void printsOneLineForEachSeed() throws IOException {
    assertThat(run("--seed 5 --seeds=2 --seconds 3 --engine lmdb")).isZero();
    List<String> lines = out.toString(UTF_8).lines().toList();
    assertThat(lines).hasSize(3);
    assertThat(lines.get(0))
        .matches("seed 5: \\d+ s, [35] members \\(lmdb\\), .+; checked [1-9]\\d* calls, .+");
    assertThat(lines.get(1)).startsWith("seed 6: ");
    assertThat(lines.get(2)).matches("2 seeds, .+: no violations found");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          5                  | Unmatched argument
          --seed -1          | --seed must not be negative
          --seeds 0          | must be positive
          --seconds 0        | must be positive
          --minutes 0        | must be positive
          --minutes=         | --minutes
          --storage-engine x | --storage-engine must be memory, lmdb or rocksdb
          """)
  void anInvalidArgumentExitsWithTwo(String arguments, String message) throws IOException {
    assertThat(run(arguments)).isEqualTo(2);
    assertThat(err.toString(UTF_8)).contains(message);
    assertThat(out.size()).isZero();
  }

  @Test
  void helpListsTheOptions() throws IOException {
    assertThat(run("--help")).isZero();
    assertThat(out.toString(UTF_8)).contains("testing/sim/run", "--seed");
  }
}
