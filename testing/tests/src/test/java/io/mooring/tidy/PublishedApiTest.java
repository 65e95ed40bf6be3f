package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is published is complete: the BOM, the list of supported packages, and their Javadoc. */
class PublishedApiTest {

  private static final String ROOT_POM = pom(".");

  /** The packages that the profile {@code released-api} guards. */
  static final List<String> SUPPORTED = all("<include>(io\\.mooring[\\w.]*)<", ROOT_POM);

  private static final List<String> MODULES = all("<module>(.*)<", ROOT_POM);

  @Test
  void theBomHasEveryPublishedModule() {
    List<String> published =
        MODULES.stream()
            .filter(module -> !module.equals("conf/bom"))
            .map(PublishedApiTest::pom)
            .filter(pom -> !pom.contains("<unpublished>true<"))
            .flatMap(pom -> all("(?m)^  <artifactId>(.*)<", pom).stream())
            .toList();
    String bom = pom("conf/bom");
    assertThat(all("(?m)^ {8}<artifactId>(.*)<", bom)).containsAll(published);
    String version = "(?m)^  <version>(.*)<";
    assertThat(all(version, bom)).hasSize(1).isEqualTo(all(version, ROOT_POM));
  }

  @Test
  void theJavadocJarsHaveTheSupportedPackages() {
    assertThat(all("<include>(io/mooring[\\w/]*)/\\*\\.java<", ROOT_POM))
        .isNotEmpty()
        .isEqualTo(SUPPORTED.stream().map(name -> name.replace('.', '/')).toList());
  }

  @Test
  void everyPackageOfTheLibrariesForApplicationsIsSupportedOrInternal() throws IOException {
    List<String> open =
        publishedSources().stream()
            .map(PublishedApiTest::packageOf)
            .filter(name -> name.matches("io\\.mooring\\.(client|testkit).*"))
            .filter(name -> !name.contains(".internal"))
            .distinct()
            .toList();
    assertThat(open).as("packages that the root pom must list").isNotEmpty().isSubsetOf(SUPPORTED);
  }

  @Test
  void everyPublicClassAndMemberHasJavadoc() throws IOException {
    List<Path> files =
        publishedSources().stream().filter(file -> SUPPORTED.contains(packageOf(file))).toList();
    assertThat(files).hasSizeGreaterThan(50);
    assertThat(MissingJavadoc.in(files)).isEmpty();
  }

  @Test
  void theJavadocCheckFindsWhatUsersCanSeeAndNothingElse(@TempDir Path directory)
      throws IOException {
    String source =
        """
        public class A {
          public A() {}
          protected int field;
          /** Says something. */
          public void documented() {}
          @Override public String toString() { return ""; }
          void hidden() {}
          static class Hidden { public void inside() {} }
          /** Its members are public. */
          public interface I { void implied(); private void own() {} }
          /** So are its constants. */
          public enum E { ONE; E() {} }
          /** Its components are not members of their own. */
          public record R(int component) {}
        }
        """;
    Path file = Files.writeString(directory.resolve("A.java"), source);
    assertThat(MissingJavadoc.in(List.of(file)))
        .map(line -> line.substring(line.lastIndexOf("A.java")))
        .containsExactly(
            "A.java:1: A",
            "A.java:2: <init>",
            "A.java:3: field",
            "A.java:10: implied",
            "A.java:12: ONE");
  }

  private static List<Path> publishedSources() throws IOException {
    List<Path> directories = new ArrayList<>();
    MODULES.forEach(module -> directories.add(Sources.root().resolve(module + "/src/main/java")));
    List<Path> files = new ArrayList<>();
    for (Path directory : directories.stream().filter(Files::isDirectory).toList()) {
      try (Stream<Path> below = Files.walk(directory)) {
        below.filter(file -> file.toString().endsWith(".java")).forEach(files::add);
      }
    }
    return files;
  }

  private static String packageOf(Path file) {
    return Sources.name(file.getParent()).replaceFirst(".*?src/\\w+/java/?", "").replace('/', '.');
  }

  private static String pom(String module) {
    return Sources.read(Sources.root().resolve(module).resolve("pom.xml"));
  }

  private static List<String> all(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
