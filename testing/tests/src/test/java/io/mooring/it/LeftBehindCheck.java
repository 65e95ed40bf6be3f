package io.mooring.it;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.os.FileOps;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Test;

/**
 * Runs last in a build, in a JVM of its own, and fails the build if a test has left a process or a
 * file behind. Each build sets the environment variable {@code TEST_BUILD} of its test JVMs to a
 * unique value, and the processes that they start inherit it. So this check finds and ends only
 * processes of its own build, never those of other builds and users.
 */
class LeftBehindCheck {

  /** The directory of the build and the time at which it began, joined by {@code @}. */
  private static final String BUILD = System.getenv("TEST_BUILD");

  private static final String MARK = "TEST_BUILD=" + BUILD;

  /**
   * Time limit for the end of all processes, since the JVM of the last test may still be ending.
   */
  private static final Duration LIMIT = Duration.ofSeconds(20);

  @Test
  void noProcessIsLeft() {
    try {
      Awaitility.await().atMost(LIMIT).until(() -> left().isEmpty());
    } catch (ConditionTimeoutException late) {
      List<ProcessHandle> left = left();
      List<String> commands = left.stream().map(LeftBehindCheck::describe).toList();
      left.forEach(ProcessHandle::destroyForcibly);
      assertThat(commands).as("processes that tests left, and that are ended now").isEmpty();
    }
  }

  /**
   * Files that remain because a test killed its server count, too. Files of an interrupted build
   * are older than this build and do not count. All are deleted, so that no build fails for
   * another.
   */
  @Test
  void noTemporaryFileIsLeft() throws IOException {
    Instant began = buildBegan();
    List<String> left = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.equals("README") || name.startsWith("junit-")) {
          continue;
        }
        // A process that is killed while it loads its libraries leaves these to a later start.
        boolean libraries = name.startsWith("mooring-native-");
        if (!libraries
            && Files.getLastModifiedTime(file, NOFOLLOW_LINKS).toInstant().isAfter(began)) {
          left.add(name);
        }
        FileOps.deleteTree(file);
      }
    }
    assertThat(left).as("temporary files that tests left, and that are deleted now").isEmpty();
  }

  private static List<ProcessHandle> left() {
    return ProcessHandle.allProcesses()
        .filter(process -> !isOwn(process) && environment(process).contains("\0" + MARK + "\0"))
        .toList();
  }

  /** Returns whether a process is this JVM or one of its ancestors. */
  private static boolean isOwn(ProcessHandle process) {
    return Stream.iterate(
            ProcessHandle.current(), own -> own != null, own -> own.parent().orElse(null))
        .anyMatch(process::equals);
  }

  /**
   * Returns the environment of a process; empty for processes of other users, and on systems
   * without /proc.
   */
  private static String environment(ProcessHandle process) {
    try {
      Path file = Path.of("/proc", Long.toString(process.pid()), "environ");
      return "\0" + new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  private static String describe(ProcessHandle process) {
    try {
      Path file = Path.of("/proc", Long.toString(process.pid()), "cmdline");
      return process.pid() + ": " + Files.readString(file).replace('\0', ' ');
    } catch (IOException e) {
      return process.pid() + " has ended";
    }
  }

  /** Maven writes the time in the digits of its locale. */
  private static Instant buildBegan() {
    String time = BUILD.substring(BUILD.lastIndexOf('@') + 1);
    return Instant.parse(
        Pattern.compile("\\p{Nd}")
            .matcher(time)
            .replaceAll(digit -> String.valueOf(Integer.parseInt(digit.group()))));
  }
}
