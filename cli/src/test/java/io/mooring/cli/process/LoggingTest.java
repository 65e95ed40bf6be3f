package io.mooring.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.base.StartupException;
import io.mooring.config.LogRotation;
import io.mooring.config.NodeConfig.Logs;
import io.mooring.config.NodeConfig.Logs.Format;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Filter;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.config.DefaultConfiguration;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.layout.template.json.JsonTemplateLayout;
import org.apache.logging.log4j.message.ParameterizedMessage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whatever a client puts into a message, the log has one line for it. */
class LoggingTest {

  private static final String FORGED = "2026-01-01T00:00:00.000000Z ERROR Raft forged";
  private static final String HOSTILE =
      "a\n"
          + FORGED
          + "\r\n\u0085\u2028\u001b[2J\u009b31m\u202etxt\u0000 \"b\" \\ / ä {} %d ${env:HOME}";

  private static String line(boolean json, String text, @Nullable Throwable thrown) {
    Logs logs =
        new Logs(
            "INFO",
            json ? Format.JSON : Format.CONSOLE,
            List.of("stderr"),
            false,
            new Logs.SlowThresholds(1, 1),
            null);
    Log4jLogEvent event =
        Log4jLogEvent.newBuilder()
            .setLoggerName("io.mooring.net.http.BrowserGuard")
            .setLevel(Level.WARN)
            .setMessage(new ParameterizedMessage("host {} was refused", text))
            .setThrown(thrown)
            .build();
    return new String(
        Logging.configuration(logs, descriptor -> false)
            .getAppender("output0")
            .getLayout()
            .toByteArray(event),
        UTF_8);
  }

  @Test
  @Covers("X19")
  void theConsoleFormatEscapesControlCharacters() {
    assertThat(line(false, HOSTILE, null))
        .endsWith(
            " WARN  BrowserGuard host a\\n"
                + FORGED
                + "\\r\\n\\u0085\\u001B[2J\\u009B31mtxt\\u0000 \"b\" \\ / ä {} %d ${env:HOME}"
                + " was refused\n")
        .hasLineCount(1);
  }

  @Test
  @Covers("X19")
  void messagesOfExceptionsBeginNoLine() {
    Throwable thrown = new IllegalStateException(HOSTILE, new RuntimeException("b\n" + FORGED));
    assertThat(line(false, "x", thrown).lines().skip(1))
        .hasSizeGreaterThan(10)
        .allMatch(line ->
            line.startsWith("\tat ")
                || line.startsWith("\t... ")
                || line.startsWith("Caused by: java.lang.RuntimeException: b " + FORGED)
                || line.startsWith("java.lang.IllegalStateException: a " + FORGED))
        .allMatch(line -> line.strip().chars().noneMatch(Character::isISOControl));
  }

  @Test
  @Covers("X19")
  void jsonHasOneLineAndTheWholeText() {
    String line = line(true, HOSTILE, new IllegalStateException(HOSTILE));
    assertThat(line).endsWith("}\n").doesNotContainPattern("\\p{Cntrl}.");
    JsonObject fields = new JsonObject(line);
    assertThat(fields.getString("level")).isEqualTo("warn");
    assertThat(fields.getString("msg")).isEqualTo("host " + HOSTILE + " was refused");
    assertThat(fields.getString("error")).startsWith("java.lang.IllegalStateException: " + HOSTILE);
  }

  @ParameterizedTest
  @CsvSource({
    "mooring-temporary-eventloop-1, ready, DENY",
    "vertx-blocked-thread-checker, Thread mooring-temporary-eventloop-1 has been blocked, DENY",
    "vertx-blocked-thread-checker, Thread vert.x-eventloop-thread-1 has been blocked, NEUTRAL"
  })
  void linesFromOrAboutTheWarmUpAreDropped(String thread, String text, Filter.Result result) {
    Log4jLogEvent event =
        Log4jLogEvent.newBuilder()
            .setThreadName(thread)
            .setMessage(new ParameterizedMessage(text))
            .build();
    assertThat(Logging.DROP_WARM_UP_LINES.filter(event)).isEqualTo(result);
  }

  @ParameterizedTest
  @CsvSource({"AUTO, false, true, true", "JSON, true, true, true", "CONSOLE, false, false, false"})
  void onlyATerminalGetsTextUnlessTheFlagDecides(
      Format format, boolean terminal, boolean pipe, boolean file, @TempDir Path directory) {
    List<String> outputs = List.of("stderr", "stdout", directory.resolve("log").toString());
    Logs logs = new Logs("INFO", format, outputs, false, new Logs.SlowThresholds(1, 1), null);
    try (LoggerContext context = new LoggerContext("formats")) {
      context.start(Logging.configuration(logs, descriptor -> descriptor == 2));
      assertThat(List.of("output0", "output1", "output2"))
          .map(name ->
              context.getConfiguration().getAppender(name).getLayout()
                  instanceof JsonTemplateLayout)
          .containsExactly(terminal, pipe, file);
    }
  }

  /** Without the check Log4j printed stack traces, and the member ran without a log. */
  @Test
  void aFileThatCannotBeWrittenEndsTheStart(@TempDir Path directory) throws IOException {
    Path plainFile = Files.createFile(directory.resolve("file"));
    for (Path output : List.of(directory, plainFile.resolve("member.log"))) {
      Logs logs =
          new Logs(
              "INFO",
              Format.JSON,
              List.of("stderr", output.toString()),
              false,
              new Logs.SlowThresholds(1, 1),
              null);
      assertThatThrownBy(() -> Logging.install(logs))
          .isInstanceOf(StartupException.class)
          .hasMessageStartingWith("cannot write the log to " + output + " (--log-outputs): ");
    }
  }

  @Test
  void linesAreAppendedAndLibrariesAreQuietExceptAtDebug(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("member.log"), "earlier\n");
    Logs logs =
        new Logs(
            "INFO",
            Format.CONSOLE,
            List.of(file.toString()),
            false,
            new Logs.SlowThresholds(1, 1),
            null);
    try (LoggerContext context = new LoggerContext("file")) {
      context.start(Logging.configuration(logs, descriptor -> false));
      context.getLogger("io.mooring.Test").debug("hidden");
      context.getLogger("io.mooring.Test").info("shown");
      context.getLogger("io.netty.Test").warn("hidden");
      context.getLogger("io.netty.Test").error("shown");
      Logging.setLevel(context, "INFO");
      assertThat(context.getConfiguration().getRootLogger().hasFilter()).isTrue();
      Logging.setLevel(context, "DEBUG");
      assertThat(context.getConfiguration().getRootLogger().hasFilter()).isFalse();
      context.getLogger("io.netty.Test").debug("shown");
      Logging.setLevel(context, "WARN");
      context.getLogger("io.netty.Test").warn("hidden");
      context.getLogger("io.mooring.Test").info("hidden");
      context.getLogger("io.mooring.Test").warn("shown");
    }
    assertThat(Files.readAllLines(file))
        .map(line -> line.replaceFirst("^\\S+Z ", ""))
        .containsExactly(
            "earlier",
            "INFO  Test shown",
            "ERROR Test shown",
            "DEBUG Test shown",
            "WARN  Test shown");
  }

  @Test
  void theLevelsOfLibrariesNeverReachTheRootLogger() {
    try (LoggerContext context = new LoggerContext("default")) {
      context.start(new DefaultConfiguration());
      Logging.setLevel(context, "WARN");
      assertThat(context.getRootLogger().getLevel()).isEqualTo(Level.WARN);
    }
  }

  @Test
  void filesAreRotatedAndOldOnesDeleted(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("member-other.log"), "not ours to delete");
    Path file = directory.resolve("member.log");
    Logs logs =
        new Logs(
            "INFO",
            Format.JSON,
            List.of(file.toString()),
            false,
            new Logs.SlowThresholds(1, 1),
            new LogRotation(1, 7, 2, false, true));
    try (LoggerContext context = new LoggerContext("rotation")) {
      context.start(Logging.configuration(logs, descriptor -> false));
      String line = "x".repeat(10_000);
      for (int i = 0; i < 500; i++) {
        context.getLogger("test").info(line);
      }
    }
    try (Stream<Path> files = Files.list(directory)) {
      List<String> names = files.map(each -> each.getFileName().toString()).sorted().toList();
      assertThat(names).hasSize(4).contains("member.log", "member-other.log");
      assertThat(names)
          .filteredOn(name -> name.matches("member-\\d{4}-\\d\\d-\\d\\dT[0-9.-]+\\.log\\.gz"))
          .hasSize(2);
    }
    assertThat(Files.size(file)).isLessThan(1_200_000);
  }
}
