package io.mooring.golden;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Runs a test that is written as a readable transcript. A block consists of command lines, a line
 * of dashes and the expected output, and empty lines separate the blocks. Lines that begin with
 * {@code #} before a block are comments. With {@code -Dgolden.rewrite=true} the test writes the
 * actual output to the file instead of comparing it, and the file's diff is then to be reviewed.
 */
public final class GoldenFile {

  private static final String DASHES = "----";
  private static final Path ROOT = Path.of("src/test/resources");

  private GoldenFile() {}

  /** Returns all transcripts in a folder below the test resources, in order of their names. */
  public static List<Path> in(String folder) {
    try (Stream<Path> files = Files.list(ROOT.resolve(folder))) {
      return files.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Runs a transcript.
   *
   * @param play runs one command line and returns its output: lines that end with a line break, or
   *     nothing
   */
  public static void check(Path file, Function<String, String> play) {
    try {
      String expected = Files.readString(file);
      String actual = replay(expected, play);
      if (Boolean.getBoolean("golden.rewrite")) {
        Files.writeString(file, actual);
      } else {
        assertThat(actual).as(file.getFileName().toString()).isEqualTo(expected);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String replay(String text, Function<String, String> play) {
    StringBuilder out = new StringBuilder();
    List<String> commands = new ArrayList<>();
    boolean inOutput = false;
    for (String line : text.lines().toList()) {
      if (inOutput) {
        inOutput = !line.isEmpty();
        if (!inOutput) {
          out.append('\n');
        }
      } else if (line.startsWith("#") || line.isEmpty()) {
        runBlock(out, commands, play);
        out.append(line).append('\n');
      } else if (line.equals(DASHES)) {
        runBlock(out, commands, play);
        inOutput = true;
      } else {
        commands.add(line);
      }
    }
    runBlock(out, commands, play);
    return out.toString();
  }

  private static void runBlock(
      StringBuilder out, List<String> commands, Function<String, String> play) {
    if (commands.isEmpty()) {
      return;
    }
    commands.forEach(command -> out.append(command).append('\n'));
    StringBuilder output = new StringBuilder();
    commands.forEach(command -> output.append(play.apply(command)));
    if (output.length() > 0) {
      out.append(DASHES).append('\n').append(output);
    }
    commands.clear();
  }
}
