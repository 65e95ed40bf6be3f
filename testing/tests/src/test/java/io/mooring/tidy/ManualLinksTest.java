package io.mooring.tidy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every reference to the manual leads to a file and a heading that exist: the links of all pages,
 * and the paths in messages, comments, alerts, scripts and the console.
 */
class ManualLinksTest {

  private static final Pattern FENCED = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

  /**
   * The target of a Markdown link, inline or in a definition, unless it has a scheme: its file,
   * which may be empty, and its anchor.
   */
  private static final Pattern LINK =
      Pattern.compile("(?m)(?:]\\(|^\\[[^]]+]: +)(?!\\w+:)([^)#\\s]*)#?([^)\\s]*)");

  /** A path from the root, and its anchor. */
  private static final Pattern PATH =
      Pattern.compile("(?<![\\w-]/)\\b(docs/[\\w/-]+\\.(?:md|yml|json|png))#?([\\w-]*)");

  /** A heading in quotes before the path of its page, as messages name it. */
  private static final Pattern SECTION =
      Pattern.compile("\"([A-Z][^\"\\\\\\n]*)\\\\?\" in[\\s#*]+(docs/[\\w/-]+\\.md)");

  /** The place at which a long Java string continues on the next line. */
  private static final Pattern CONTINUATION = Pattern.compile("\"\\s+\\+ \"");

  /** Its examples are wrong on purpose. */
  private static final String THIS_FILE = "ManualLinksTest.java";

  /** What the messages, alerts and settings of releases name. Installed copies cannot be mended. */
  private static final List<String> NAMED_BY_RELEASES =
      List.of(
          "docs/guides/moving-from-etcd.md",
          "docs/internals/writing-an-engine.md",
          "docs/operate/cluster.md",
          "docs/operate/kubernetes.md",
          "docs/operate/production.md",
          "docs/operate/recovery.md",
          "docs/operate/upgrades.md",
          "docs/reference/catalogue.md",
          "docs/reference/damage.md",
          "docs/reference/engines.md",
          "docs/reference/flags.md",
          "docs/reference/guarantees.md",
          "docs/reference/limits.md",
          "docs/reference/membership.md#a-lost-disk",
          "docs/reference/outages.md",
          "docs/reference/platforms.md",
          "docs/reference/sizing.md");

  @Test
  void everyReferenceLeadsToAFileAndAHeading() throws IOException {
    List<Path> files = ProjectFiles.list();
    assertThat(files).contains(Sources.root().resolve(".ci/run"));

    List<String> faults = new ArrayList<>();
    for (Path file : files) {
      if (!file.endsWith(THIS_FILE) && Files.isRegularFile(file)) {
        brokenIn(Sources.root(), file).forEach(it -> faults.add(Sources.name(file) + ": " + it));
      }
    }
    assertThat(faults).isEmpty();
  }

  @Test
  void whatReleasesNameStillExists(@TempDir Path directory) throws IOException {
    Path messages = Files.write(directory.resolve("messages.txt"), NAMED_BY_RELEASES);

    assertThat(brokenIn(Sources.root(), messages)).isEmpty();
  }

  @Test
  void theIndexListsEveryPage() throws IOException {
    Path docs = Sources.root().resolve("docs");
    Path index = docs.resolve("README.md");
    List<Path> listed =
        matches(LINK, Sources.read(index)).stream().map(it -> docs.resolve(it.group(1))).toList();

    assertThat(ProjectFiles.list())
        .filteredOn(file -> file.startsWith(docs) && isPage(file) && !file.equals(index))
        .isNotEmpty()
        .isSubsetOf(listed);
  }

  @Test
  void theCheckFindsEachKindOfFault(@TempDir Path root) throws IOException {
    Path page = Files.createDirectory(root.resolve("docs")).resolve("a.md");
    Files.writeString(
        page,
        """
        ## A lost `disk`, again
        [good](#a-lost-disk-again) [good](a.md) [foreign](https://example.com/docs/x.md)
        [bad](b.md) [bad](a.md#comment)

        [good]: a.md#a-lost-disk-again
        [foreign]: https://example.com/
        [bad]: reports/d.json
        ```
        # comment
        ```
        """);
    Path source = root.resolve("A.java");
    Files.writeString(
        source,
        """
        // See docs/a.md#a-lost-disk-again, docs/a.md#gone and docs/c.md.
        String text = "see \\"A found disk\\" in"
            + " docs/a.md";
        """);

    assertThat(brokenIn(root, page)).containsExactly("b.md", "a.md#comment", "reports/d.json");
    assertThat(brokenIn(root, source))
        .containsExactly("docs/a.md#gone", "docs/c.md", "docs/a.md#a-found-disk");
  }

  private static List<String> brokenIn(Path root, Path file) throws IOException {
    // Some files are binary, and every byte is a character of this encoding.
    String text = CONTINUATION.matcher(Files.readString(file, ISO_8859_1)).replaceAll("");
    List<String> broken = new ArrayList<>();
    if (isPage(file)) {
      for (MatchResult link : matches(LINK, withoutCode(text))) {
        Path target = link.group(1).isEmpty() ? file : file.resolveSibling(link.group(1));
        check(target, link.group(1), link.group(2), broken);
      }
    }
    for (MatchResult path : matches(PATH, text)) {
      check(root.resolve(path.group(1)), path.group(1), path.group(2), broken);
    }
    for (MatchResult section : matches(SECTION, text)) {
      check(root.resolve(section.group(2)), section.group(2), anchorOf(section.group(1)), broken);
    }
    return broken;
  }

  private static void check(Path target, String name, String anchor, List<String> broken) {
    if (!Files.exists(target)) {
      broken.add(name);
    } else if (!anchor.isEmpty() && !anchorsOf(target).contains(anchor)) {
      broken.add(name + "#" + anchor);
    }
  }

  private static List<String> anchorsOf(Path page) {
    return matches(HEADING, withoutCode(Sources.read(page))).stream()
        .map(heading -> anchorOf(heading.group(1)))
        .toList();
  }

  /** Returns the anchor that GitHub gives a heading. */
  private static String anchorOf(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private static String withoutCode(String page) {
    return FENCED.matcher(page).replaceAll("");
  }

  private static boolean isPage(Path file) {
    return file.toString().endsWith(".md");
  }

  private static List<MatchResult> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }
}
