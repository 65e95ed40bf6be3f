package io.mooring.console;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever is typed into the editor gets an answer, within limited memory and stack. */
class DocumentValidatorTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "? [&a [*a]]\n: b",
        "a: &a {b: *a}\nc: !!set {[*a]}",
        "a: !!int ''",
        "a: !!float ''",
        "a: !!binary '='",
        "a: !!map b"
      })
  void anOddDocumentHasAProblem(String text) {
    assertThat(DocumentValidator.yamlError(text, true)).isNotBlank();
  }

  @Test
  void aliasesMayRepeatABlockButNotMultiplyIt() {
    StringBuilder text = new StringBuilder("a0: &a0 [x]\n");
    for (int i = 1; i <= 15; i++) {
      text.append("a%1$s: &a%1$s [*a%2$s, *a%2$s, *a%2$s]\n".formatted(i, i - 1));
    }
    assertThat(DocumentValidator.yamlError(text + "? *a15\n: b", true)).contains("aliases");
    assertThat(DocumentValidator.yamlError("a: &a {b: 1}\nc: {<<: *a}\nd: *a", true)).isEmpty();
  }

  @Test
  void deepNestingIsAProblem() {
    assertThat(DocumentValidator.yamlError("[".repeat(10_000), true)).contains("nested too deeply");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a: *hunter2", "a: !hunter2 b", "a: !!int hunter2", "hunter2: 1\nhunter2: 2"})
  void aProblemDoesNotQuoteTheDocument(String text) {
    assertThat(DocumentValidator.yamlError(text, true)).isNotBlank().doesNotContain("hunter2");
  }
}
