package io.mooring.tidy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The tests that {@code .ci/run all} runs, as {@code .ci/shards} lists them. A shard runs its
 * classes whole, and fails if one of their tests skips.
 */
final class Shards {

  /** A test class, and the number of its shard. */
  record Assignment(int shard, Path file) {}

  private static final Pattern SUPERTYPES =
      Pattern.compile("\\b(?:class|interface) \\w+ (?:extends|implements) ([^{]+)");

  static final List<Assignment> ASSIGNMENTS = assignments();

  private static final Set<Path> RUN = withSupertypes(ASSIGNMENTS);

  private Shards() {}

  /** Returns whether a shard runs the tests in a source file, in that class or in a subclass. */
  static boolean runs(Path file) {
    return RUN.contains(file);
  }

  /** Runs {@code .ci/shards}, and returns the lines that it prints. */
  static List<String> script(String command) {
    try {
      Process process =
          new ProcessBuilder("sh", ".ci/shards", command)
              .directory(Sources.root().toFile())
              .redirectErrorStream(true)
              .start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      assertThat(process.onExit().join().exitValue()).as(output).isZero();
      return output.lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Assignment> assignments() {
    return script("list").stream()
        .filter(line -> line.endsWith(".java"))
        .map(Shards::assignment)
        .toList();
  }

  /** Reads a line with the shard, the module, the class and its path. */
  private static Assignment assignment(String line) {
    String[] columns = line.split(" ");
    Path file = Sources.root().resolve(columns[1]).resolve("src/test/java").resolve(columns[3]);
    return new Assignment(Integer.parseInt(columns[0]), file);
  }

  private static Set<Path> withSupertypes(List<Assignment> assignments) {
    Map<String, List<Path>> byFileName =
        Sources.javaFiles().stream()
            .collect(Collectors.groupingBy(file -> file.getFileName().toString()));
    Set<Path> found = new HashSet<>();
    Deque<Path> open = new ArrayDeque<>(assignments.stream().map(Assignment::file).toList());
    while (!open.isEmpty()) {
      Path file = open.remove();
      if (found.add(file)) {
        SUPERTYPES
            .matcher(Sources.read(file))
            .results()
            .flatMap(clause -> Pattern.compile("\\W+").splitAsStream(clause.group(1)))
            .forEach(name -> open.addAll(byFileName.getOrDefault(name + ".java", List.of())));
      }
    }
    return found;
  }
}
