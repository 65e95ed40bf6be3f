package io.mooring.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.base.MemoryAccount;
import io.mooring.base.StartupException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditFileTest {

  private static final int QUEUE_BYTES = 4 << 20;
  private static final String TIME = "\"time\":\"1970-01-01T00:00:01.000Z\"";

  @TempDir Path directory;
  private Path path;

  @BeforeEach
  void name() {
    path = directory.resolve("audit.log");
  }

  @Test
  void aFileThatWasRenamedOrTruncatedGoesOnWithoutASignal() throws IOException {
    Path rotated = directory.resolve("audit.log.1");
    try (AuditFile file = open()) {
      addAndWait(file, 1);
      Files.move(path, rotated);
      addAndWait(file, 2);
      assertThat(Files.readAllLines(path)).containsExactly(line(2));
      Files.writeString(path, "");
      file.add(file.newLine().put("n", 3));
    }
    assertThat(Files.readAllLines(rotated)).containsExactly(line(1));
    assertThat(Files.readAllLines(path)).containsExactly(line(3));
  }

  @Test
  void linesThatCannotBeWrittenAreCountedAndReportedInTheFile() throws IOException {
    try (AuditFile file = open()) {
      Files.delete(path);
      Files.createDirectory(path);
      file.add(file.newLine().put("n", 1));
      file.add(file.newLine().put("n", 2));
      waitUntil(() -> file.droppedLines() == 2);
      Files.delete(path);
      addAndWait(file, 3);
    }
    assertThat(Files.readAllLines(path)).containsExactly("{" + TIME + ",\"dropped\":2}", line(3));
  }

  @Test
  void aFullQueueDropsLinesInsteadOfWaiting() throws IOException {
    AuditFile file = new AuditFile(path, new MemoryAccount(QUEUE_BYTES), () -> 1000, "audit");
    String quarter = "x".repeat(QUEUE_BYTES / 4);
    for (int i = 0; i < 7; i++) {
      file.add(file.newLine().put("n", i).put("padding", quarter));
    }
    assertThat(file.droppedLines()).isEqualTo(3);
    file.start();
    file.close();
    List<JsonObject> lines = Files.readAllLines(path).stream().map(JsonObject::new).toList();
    assertThat(lines.get(0).getLong("dropped")).isEqualTo(3);
    assertThat(lines.stream().skip(1).map(line -> line.getInteger("n")))
        .containsExactly(0, 1, 2, 3);
  }

  @Test
  void aLineThatACrashHasTornSpoilsNoOther() throws IOException {
    Files.writeString(path, "{\"time\":");
    try (AuditFile file = open()) {
      file.add(file.newLine().put("n", 1));
    }
    assertThat(Files.readAllLines(path)).containsExactly("{\"time\":", line(1));
  }

  @Test
  void aFileThatCannotBeOpenedRefusesTheStart() {
    path = directory.resolve("missing/audit.log");
    assertThatThrownBy(this::open)
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("audit-log: cannot append to " + path);
  }

  private AuditFile open() {
    return AuditFile.open(path, new MemoryAccount(QUEUE_BYTES), () -> 1000, "audit");
  }

  private static void addAndWait(AuditFile file, int number) {
    long before = file.writtenLines();
    file.add(file.newLine().put("n", number));
    waitUntil(() -> file.writtenLines() > before);
  }

  private static void waitUntil(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(30)).pollInterval(Duration.ofMillis(5)).until(condition);
  }

  private static String line(int number) {
    return "{" + TIME + ",\"n\":" + number + "}";
  }
}
