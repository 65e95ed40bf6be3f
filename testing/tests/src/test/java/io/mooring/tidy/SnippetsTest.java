package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The Java snippets of the manual are compiled: each stands line for line in an example or a test.
 * Imports, indentation and empty lines do not count, and a line {@code ...} stands for any lines.
 */
class SnippetsTest {

  private static final Pattern BLOCK =
      Pattern.compile(
          "^[ \\t]*```java\\b.*?\\n(.*?)^[ \\t]*```", Pattern.DOTALL | Pattern.MULTILINE);

  private static final Pattern SETTINGS_BLOCK =
      Pattern.compile("^```(?:xml|properties)\\n(.*?)^```", Pattern.DOTALL | Pattern.MULTILINE);

  private static final Pattern GO_OR_PYTHON_BLOCK =
      Pattern.compile("^```(?:go|python)\\n(.*?)^```", Pattern.DOTALL | Pattern.MULTILINE);

  private static final Pattern GAP = Pattern.compile("^(// ?)?(\\.\\.\\.|…)$", Pattern.MULTILINE);

  @Test
  void everySnippetIsInAnExampleOrATest() throws IOException {
    List<String> sources = new ArrayList<>();
    List<Path> pages = new ArrayList<>();
    for (Path file : ProjectFiles.list()) {
      String name = Sources.name(file);
      if (name.matches("README\\.md|docs/.*\\.md")) {
        pages.add(file);
      } else if (name.matches("(examples/|.*/src/test/).*\\.java")) {
        sources.add(Sources.read(file));
      }
    }
    assertThat(pages).hasSizeGreaterThan(10);
    List<String> code = sources.stream().map(SnippetsTest::essence).toList();
    List<String> faults = new ArrayList<>();
    for (Path page : pages) {
      uncompiled(Sources.read(page), code).forEach(at -> faults.add(Sources.name(page) + ":" + at));
    }
    assertThat(faults).as("snippets that are in no file of examples/ or src/test/").isEmpty();
  }

  /** CI runs the commands of this page, and so the greeter that it describes. */
  @Test
  void theTutorialShowsTheFilesOfItsExample() {
    Path greeter = Sources.root().resolve("examples/discovery/greeter");
    String files =
        essence(Sources.read(greeter.resolve("pom.xml")))
            + essence(Sources.read(greeter.resolve("src/main/resources/application.properties")));
    String page = Sources.read(Sources.root().resolve("docs/start/registry.md"));

    assertThat(SETTINGS_BLOCK.matcher(page).results())
        .isNotEmpty()
        .allSatisfy(block -> assertThat(files).contains(essence(block.group(1))));
  }

  @Test
  void theGoAndPythonSnippetsAreInTheirExamples() {
    Path examples = Sources.root().resolve("examples");
    String files =
        essence(Sources.read(examples.resolve("go/main.go")))
            + essence(Sources.read(examples.resolve("python/registry.py")));
    String page = Sources.read(Sources.root().resolve("docs/guides/other-languages.md"));

    assertThat(GO_OR_PYTHON_BLOCK.matcher(page).results().map(block -> block.group(1)))
        .isNotEmpty()
        .allMatch(snippet -> hasInOrder(files, GAP.split(essence(snippet), -1)));
  }

  @Test
  void theCheckAcceptsOnlyWholeLinesInTheirOrderFromOneFile() {
    List<String> code = List.of(essence("  a();\n\n  b();\n  c();\n  d();"), essence("e();"));
    for (String good :
        List.of("import x.Y;\n\na();\n    b();", "a();\n  ...\nd();", "// ...\ne();")) {
      assertThat(uncompiled(page(good), code)).as(good).isEmpty();
    }
    for (String bad : List.of("a();\nc();", "b();\n...\na();", "a();\n...\ne();", "a(", "();")) {
      assertThat(uncompiled(page(bad), code)).as(bad).containsExactly(2L);
    }
  }

  private static String page(String snippet) {
    return "Text\n```java\n" + snippet + "\n```\n```sh\nno Java\n```\n";
  }

  /** Returns the numbers of the lines at which the blocks begin that no file has. */
  private static List<Long> uncompiled(String page, List<String> code) {
    List<Long> lines = new ArrayList<>();
    for (Matcher block = BLOCK.matcher(page); block.find(); ) {
      String[] parts = GAP.split(essence(block.group(1)), -1);
      if (code.stream().noneMatch(file -> hasInOrder(file, parts))) {
        lines.add(page.substring(0, block.start()).lines().count() + 1);
      }
    }
    return lines;
  }

  private static boolean hasInOrder(String file, String[] parts) {
    int from = 0;
    for (String part : parts) {
      int at = file.indexOf(part, from);
      if (at < 0) {
        return false;
      }
      from = at + part.length() - 1; // its last line break may be the first of the next part
    }
    return true;
  }

  /** Returns the lines that count, each between two line breaks. */
  private static String essence(String java) {
    StringBuilder essence = new StringBuilder("\n");
    java.lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("import "))
        .forEach(line -> essence.append(line).append('\n'));
    return essence.toString();
  }
}
