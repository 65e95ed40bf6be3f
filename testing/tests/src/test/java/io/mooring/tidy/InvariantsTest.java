package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.testing.Sources;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class InvariantsTest {

  private static final List<Path> PAGES =
      List.of(
          Sources.root().resolve("docs/reference/guarantees.md"),
          Sources.root().resolve("docs/internals/invariants.md"),
          Sources.root().resolve("testing/README.md"));

  private static final Map<String, TreeSet<String>> PROOFS = Invariants.proofs();

  private static String allPages() {
    return PAGES.stream().map(Sources::read).collect(Collectors.joining());
  }

  @Test
  void everyRuleHasAProofOrAReason() {
    assertThat(Invariants.unproven(allPages(), PROOFS.keySet()))
        .as("rules without a proof, and without *Unproven:* and a reason")
        .isEmpty();
  }

  @Test
  void sourcesNameOnlyRulesOfThePages() {
    assertThat(Invariants.rules(allPages()).keySet()).containsAll(PROOFS.keySet());
  }

  @Test
  void noProvenRuleIsMarkedAsUnproven() {
    assertThat(Invariants.wronglyMarked(allPages(), PROOFS.keySet())).isEmpty();
  }

  @Test
  void aProofReplacesAReason() {
    String document = "| R1 | One leader. *Unproven:* soon |\n| R2 | Grows. *Unproven:* soon |\n";
    assertThat(Invariants.wronglyMarked(document, Set.of("R1"))).containsExactly("R1");
  }

  @Test
  void aProofThatIsGoneNoLongerCounts() {
    String document = "| R1 | One leader. |\n";
    assertThat(Invariants.unproven(document, Set.of("R1"))).isEmpty();
    assertThat(Invariants.unproven(document, Set.of())).containsExactly("R1");
  }

  @Test
  void findsAnnotationsInEveryNotation() {
    Map<String, TreeSet<String>> found = new TreeMap<>();
    String text = "@Cov" + "ers(\"P1\") void a() {} @Cov" + "ers({\n \"S5\",\n \"B12\"\n})";
    Invariants.addTest(text, "T", found);
    Invariants.addTest("// P7 is covered elsewhere", "T", found);
    assertThat(found.keySet()).containsExactly("B12", "P1", "S5");
  }

  @Test
  void assertionsAreFoundByTheEndOfTheirMessage() {
    Map<String, TreeSet<String>> found = new TreeMap<>();
    String text =
        "Check.that(a > b,\n \"the commit index fell (R9)\", a);"
            + " Check.that(c(x), \"lost (S2, S3)\"); Check.that(d, \"no R1 at its head\");";
    Invariants.addMain(text, "M", found);
    assertThat(found.keySet()).containsExactly("R9", "S2", "S3");
  }

  @Test
  void everyRuleNeedsOneRowWithAProofOrAReason() {
    String document = "| R1 | a |\n| R2 | b *Unproven:* |\n| R3 | c *Unproven:* d |\n";
    assertThat(Invariants.unproven(document, Set.of())).containsExactly("R1", "R2");
    assertThatThrownBy(() -> Invariants.rules("| R1 | a |\n| R1 | b |\n"))
        .hasMessageContaining("two rows");
  }
}
