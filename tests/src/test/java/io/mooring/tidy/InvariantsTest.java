package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class InvariantsTest {

  private static final List<Path> PAGES =
      List.of(
          Sources.root().resolve("docs/guarantees.md"),
          Sources.root().resolve("docs/internals/invariants.md"));

  private static final Map<String, TreeSet<String>> PROOFS = Invariants.proofs();

  private static String allPages() {
    return PAGES.stream().map(Sources::read).collect(Collectors.joining());
  }

  @Test
  void everyRuleHasAProofOrAReason() {
    assertThat(Invariants.unproven(allPages())).as("rules with an empty last column").isEmpty();
  }

  @Test
  void sourcesNameOnlyRulesOfThePages() {
    assertThat(Invariants.rules(allPages()).keySet()).containsAll(PROOFS.keySet());
  }

  @Test
  void theLastColumnIsUpToDate() throws IOException {
    for (Path page : PAGES) {
      String updated = Invariants.update(Sources.read(page), PROOFS);
      if (Boolean.getBoolean("invariants.rewrite")) {
        Files.writeString(page, updated);
      }
      assertThat(Sources.read(page))
          .as("%s; rewrite its last column with -Dinvariants.rewrite=true", Sources.name(page))
          .isEqualTo(updated);
    }
  }

  @Test
  void aProofReplacesAReason() {
    String document = "| R1 | One leader. | later: soon |\n| R2 | Grows. | later: soon |\n";
    Map<String, TreeSet<String>> found = new TreeMap<>();
    Invariants.addTest("@Cov" + "ers(\"R1\") void a() {}", "ATest", found);
    assertThat(Invariants.update(document, found))
        .isEqualTo("| R1 | One leader. | ATest |\n| R2 | Grows. | later: soon |\n");
  }

  @Test
  void aProofThatIsGoneNoLongerCounts() {
    String updated = Invariants.update("| R1 | One leader. | ATest |\n", Map.of());
    assertThat(Invariants.unproven(updated)).containsExactly("R1");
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
    assertThat(Invariants.unproven("| R1 | a | |\n| R2 | b | later: |\n| R3 | c | later: d |\n"))
        .containsExactly("R1", "R2");
    assertThatThrownBy(() -> Invariants.rules("| R1 | a | b |\n| R1 | c | d |\n"))
        .hasMessageContaining("two rows");
  }
}
