package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import io.mooring.tidy.Tiers.Case;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Some tier runs each test, and every change meets a test of each guarantee. */
class TiersTest {

  private static final List<Case> TESTS = Tiers.all();
  private static final Pattern SHORTENED = Pattern.compile("\\bVolume\\.|\\bWorkload\\.start");

  @Test
  void mavenFindsEveryTestClass() {
    // The module tests runs this check after whichever of its tests were asked for.
    assertThat(Sources.javaFiles())
        .filteredOn(file -> !Tiers.isCollected(file))
        .filteredOn(file -> !Tiers.declaredIn(Sources.read(file)).isEmpty())
        .map(Sources::name)
        .containsExactly("testing/tests/src/test/java/io/mooring/it/LeftBehindCheck.java");
  }

  @Test
  void everyTestIsInATier() {
    assertThat(TESTS)
        .hasSizeGreaterThan(2_000)
        .filteredOn(test -> !test.isInTheGate() && !test.isInALongRun())
        .isEmpty();
  }

  @Test
  void everyGuaranteeHasATestInTheGate() {
    Map<String, TreeSet<String>> proofs = new TreeMap<>();
    TESTS.stream()
        .filter(Case::isInTheGate)
        .forEach(test -> Invariants.addTest(test.annotations(), test.name(), proofs));
    String page = Sources.read(Sources.root().resolve("docs/reference/guarantees.md"));
    Set<String> guarantees = Invariants.rules(page).keySet();
    assertThat(guarantees)
        .contains("P1", "G10")
        .filteredOn(id -> !proofs.containsKey(id))
        .isEmpty();
  }

  @Test
  void everyRuleThatHasATestHasOneInTheGate() {
    Map<String, TreeSet<String>> inAnyTier = new TreeMap<>();
    Map<String, TreeSet<String>> inTheGate = new TreeMap<>();
    for (Case test : TESTS) {
      Invariants.addTest(test.annotations(), test.name(), inAnyTier);
      if (test.isInTheGate()) {
        Invariants.addTest(test.annotations(), test.name(), inTheGate);
      }
    }
    assertThat(inAnyTier.keySet()).contains("F30").isSubsetOf(inTheGate.keySet());
  }

  /** The long run {@code seeds} has the full form of all unit tests. */
  @Test
  void aShortenedIntegrationTestRunsInFullInALongRun() {
    assertThat(Sources.javaFiles())
        .filteredOn(file -> file.toString().endsWith("IT.java"))
        .filteredOn(file -> SHORTENED.matcher(Sources.read(file)).find())
        .isNotEmpty()
        .filteredOn(
            file -> Tiers.declaredIn(Sources.read(file)).stream().noneMatch(Case::isInALongRun))
        .map(Sources::name)
        .isEmpty();
  }

  @Test
  void theTagsOfATestAndOfItsClassChooseItsTiers() {
    String source =
        """
        class Sample {
          @Test
          void quick() {}

          @Tag("soak")
          @ParameterizedTest
          @CsvSource({
            "a"
          })
          void slow() {}

          @Test
          @Tag("gait")
          void misspelt() {}
        }
        """;
    List<Case> tests = Tiers.declaredIn(source);
    assertThat(tests).filteredOn(Case::isInTheGate).map(Case::name).containsExactly("quick");
    assertThat(tests).filteredOn(Case::isInALongRun).map(Case::name).containsExactly("slow");
    assertThat(Tiers.declaredIn("@Tag(\"soak\")\n" + source))
        .hasSize(3)
        .noneMatch(Case::isInTheGate);
  }
}
