package io.mooring.tidy;

import io.mooring.testing.Sources;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds out from the formatted sources which tier runs a test: {@code mvn verify} one without tags,
 * and the gate or a long run one that has its tag.
 */
final class Tiers {

  private static final Pattern TEST =
      Pattern.compile("@(Test|ParameterizedTest|RepeatedTest|TestFactory)\\b");
  private static final Pattern TAG = Pattern.compile("@Tag\\(\"([^\"]*)\"\\)");
  private static final Pattern METHOD = Pattern.compile("(\\w+)\\(");
  private static final Pattern SUPERTYPES =
      Pattern.compile("(?m)^(?:\\w+ )*(?:class|interface) \\w+\\s+(?:extends|implements) ([^{]+)");

  private static final Set<String> LONG_RUN_TAGS =
      found(
          Pattern.compile("\\btagged ([a-z-]+)"), Sources.read(Sources.root().resolve(".ci/long")));

  /** For each source file, the classes that Maven collects and that have its tests. */
  private static final Map<Path, List<Path>> COLLECTED = collected();

  /** A test method, with its own annotations and those of its classes. */
  record Case(String name, String annotations) {

    /** Whether every change passes this test, in {@code mvn verify} or after it. */
    boolean isInTheGate() {
      Set<String> tags = found(TAG, annotations);
      return isEnabled() && (tags.isEmpty() || tags.contains("gate"));
    }

    boolean isInALongRun() {
      return isEnabled() && found(TAG, annotations).stream().anyMatch(LONG_RUN_TAGS::contains);
    }

    private boolean isEnabled() {
      return found(Pattern.compile("@(Disabled)\\b"), annotations).isEmpty();
    }
  }

  private Tiers() {}

  /** Returns whether Maven finds the tests of a source file, in that class or in a subclass. */
  static boolean isCollected(Path file) {
    return COLLECTED.containsKey(file);
  }

  /** Returns all tests that Maven finds; an inherited one for each subclass. */
  static List<Case> all() {
    List<Case> cases = new ArrayList<>();
    COLLECTED.forEach((file, classes) -> {
      for (Path collected : classes) {
        String ofSubclass = ofClass(Sources.read(collected));
        for (Case declared : declaredIn(Sources.read(file))) {
          cases.add(
              new Case(
                  collected.getFileName() + " " + declared.name,
                  ofSubclass + declared.annotations));
        }
      }
    });
    return cases;
  }

  /** Returns the test methods of the outermost class of a source text. */
  static List<Case> declaredIn(String source) {
    String ofClass = ofClass(source);
    return annotated(source, "  ").stream()
        .filter(member -> TEST.matcher(member.annotations).find())
        .map(test ->
            new Case(String.join(" ", found(METHOD, test.firstLine)), ofClass + test.annotations))
        .toList();
  }

  private record Declaration(String annotations, String firstLine) {}

  private static String ofClass(String source) {
    return annotated(source, "").stream().map(Declaration::annotations).findFirst().orElse("");
  }

  /** Returns the annotated declarations that have an indentation. */
  private static List<Declaration> annotated(String source, String indentation) {
    Pattern keyword = Pattern.compile(indentation + "\\w");
    List<Declaration> declarations = new ArrayList<>();
    StringBuilder annotations = new StringBuilder();
    for (String line : source.lines().toList()) {
      if (!annotations.isEmpty() && keyword.matcher(line).lookingAt()) {
        declarations.add(new Declaration(annotations.toString(), line));
        annotations.setLength(0);
      } else if (!annotations.isEmpty() || line.startsWith(indentation + "@")) {
        annotations.append(line).append('\n');
      }
    }
    return declarations;
  }

  private static Map<Path, List<Path>> collected() {
    List<Path> files = Sources.javaFiles();
    Map<String, List<Path>> byFileName =
        files.stream().collect(Collectors.groupingBy(file -> file.getFileName().toString()));
    Map<Path, List<Path>> collected = new HashMap<>();
    for (Path test : files.stream().filter(Tiers::hasAPlugin).toList()) {
      Deque<Path> open = new ArrayDeque<>(List.of(test));
      while (!open.isEmpty()) {
        Path file = open.remove();
        List<Path> classes = collected.computeIfAbsent(file, absent -> new ArrayList<>());
        if (!classes.contains(test)) {
          classes.add(test);
          found(SUPERTYPES, Sources.read(file)).stream()
              .flatMap(clause -> Stream.of(clause.split("\\W+")))
              .forEach(name -> open.addAll(byFileName.getOrDefault(name + ".java", List.of())));
        }
      }
    }
    return collected;
  }

  /** Surefire runs in every module, and Failsafe in those that name it. */
  private static boolean hasAPlugin(Path file) {
    String[] moduleAndClass = Sources.name(file).split("/src/test/java/");
    if (moduleAndClass.length < 2) {
      return false;
    }
    Path pom = Sources.root().resolve(moduleAndClass[0]).resolve("pom.xml");
    return moduleAndClass[1].endsWith("Test.java")
        || (moduleAndClass[1].endsWith("IT.java")
            && Sources.read(pom).contains("<goal>integration-test</goal>"));
  }

  private static Set<String> found(Pattern pattern, String text) {
    return pattern
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
