package io.mooring.sim.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The simulator finds planted bugs. A bug that it does not find could be in the program, too.
 *
 * <p>It plants one {@code Mutant} at a time, and fails unless one of the first 500 seeds detects
 * it. {@code -Plong} plants them all, and the short form only the first.
 */
class MutantTest {

  /** A bug must be found with so many seeds. The one of the short form is common. */
  private static final int MOST_SEEDS = Volume.of(10, 500);

  @TempDir Path directory;

  private MutatedProgram.Verdict simulate(Mutant mutant, int seeds) throws Exception {
    try (MutatedProgram program = MutatedProgram.of(mutant, directory)) {
      return program.simulate(1, seeds);
    }
  }

  /** A change of the program that displaces a bug shows here, not only in a long run. */
  @ParameterizedTest
  @EnumSource(Mutant.class)
  void everyBugCompiles(Mutant mutant) throws IOException {
    assertThat(mutant.change.compile(directory)).isNotEmptyDirectory();
  }

  @Test
  @Tag("gate")
  void aFailureSaysWhatHappenedAndHowToRepeatIt() throws Exception {
    String text = simulate(Mutant.LOCAL_READ, 10).text();
    assertThat(text)
        .contains("The last events of the run:", " leads in term ", "-> DONE rev=")
        .containsPattern("Repeat it: testing/sim/run --seed \\d+ --seeds 1 --seconds 15\\n$");
  }

  /**
   * The bugs whose names contain a match of {@code -Dsim.bugs}, by default all. With {@code
   * -Dvolume=short}, only the first of them.
   */
  static Stream<Mutant> planted() {
    Pattern names = Pattern.compile(System.getProperty("sim.bugs", ""));
    return Stream.of(Mutant.values())
        .filter(mutant -> names.matcher(mutant.name()).find())
        .limit(Volume.of(1, Mutant.values().length));
  }

  @ParameterizedTest
  @MethodSource("planted")
  @Tag("planted")
  void everyBugIsFound(Mutant mutant) throws Exception {
    MutatedProgram.Verdict verdict = simulate(mutant, MOST_SEEDS);
    assertThat(verdict.runs())
        .as("seeds until %s is found. %s", mutant, verdict.problem())
        .isPositive();
  }
}
