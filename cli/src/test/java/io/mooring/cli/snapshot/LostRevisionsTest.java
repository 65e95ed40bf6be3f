package io.mooring.cli.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.backup.BackupStatus;
import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A restore or recovery reuses no revision, and keeps the history that it has. */
@Tag("gate")
@Covers("M17")
class LostRevisionsTest {

  private static final Instant NOW = Instant.parse("2028-01-01T00:00:00Z");
  private static final long SAVED = 4;
  private static final long LOST = SAVED + 2;

  @TempDir Path directory;

  /** The highest revision that a client has seen. */
  private long seen;

  static Stream<String> engines() {
    return TestNode.engines();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void theHistorySurvivesARecoveryAndARestore(String engine) throws IOException {
    writeAndSave("old", engine);
    new Terminal().at(NOW).output("recover --confirm default --data-dir " + path("old"));
    serve(
        "old",
        engine,
        (store, endpoint) -> {
          run("snapshot save " + path("idle.db"), endpoint);
          seen = store.execute(Get.key("k")).revision();
          run("defrag", endpoint);
          assertGap(store, endpoint, SAVED + 10);
        });
    assertThat(BackupStatus.read(directory.resolve("idle.db")).revision()).isEqualTo(seen);

    assertThat(restore("idle.db", "new", NOW, "--storage-engine=" + engine))
        .doesNotContain("has gaps");
    String other = engine.equals("memory") ? "lmdb" : "memory";
    long lost = seen + 1;
    serve(
        "new",
        other,
        (store, endpoint) -> {
          assertThat(store.put("k", "new").revision()).isGreaterThan(seen + 1_000_000_000);
          assertGap(store, endpoint, lost);
          run("compact " + lost, endpoint);
          assertCompacted(() -> store.execute(Get.key("k").atRevision(SAVED)));
        });
    assertThat(new Terminal().output("verify --data-dir " + path("new"))).contains("intact");
  }

  @Test
  void aSecondRestoreResumesAboveTheFirst() {
    writeAndSave("old", "memory");
    for (int minute = 0; minute < 2; minute++) {
      restore(
          "backup.db", "new" + minute, NOW.plusSeconds(60L * minute), "--storage-engine=memory");
      serve(
          "new" + minute,
          "memory",
          (store, _) -> {
            assertThat(store.execute(Get.key("k")).revision()).isGreaterThan(seen);
            seen = store.put("k", "new").revision();
          });
    }
  }

  @Test
  void aRecoveryCanKeepTheRevision() {
    writeAndSave("old", "memory");
    new Terminal().output("recover --confirm default --bump-revision 0 --data-dir " + path("old"));
    serve(
        "old",
        "memory",
        (store, _) -> assertThat(store.put("k", "new").revision()).isEqualTo(LOST + 1));
  }

  private void writeAndSave(String name, String engine) {
    serve(
        name,
        engine,
        (store, endpoint) -> {
          store.put("k", "first");
          store.delete("k");
          store.put("k", "saved");
          run("snapshot save " + path("backup.db"), endpoint);
          store.put("other", "");
          seen = store.put("other", "").revision();
        });
  }

  private static void assertGap(BlockingClient store, String endpoint, long skipped) {
    assertThat(run("get k --rev 2", endpoint)).contains("first");
    assertThat(run("history k", endpoint))
        .contains("revision 2: create", "revision 3: delete", "revision 4: create");
    Get lost = Get.key("k").atRevision(skipped);
    assertCompacted(() -> store.execute(lost));
    assertCompacted(() -> store.execute(Txn.of(Put.of("never", ""), lost)));
    assertThatThrownBy(() -> run("watch k --rev " + skipped, endpoint))
        .hasMessageContaining("compacted");
  }

  private static void assertCompacted(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            MooringException.class,
            e -> assertThat(e.reason()).isEqualTo(MooringException.Reason.COMPACTED));
  }

  private String restore(String file, String name, Instant now, String option) {
    Terminal terminal = new Terminal().at(now);
    return terminal.output("snapshot restore " + path(file), "--data-dir=" + path(name), option)
        + terminal.err();
  }

  private void serve(String name, String engine, BiConsumer<BlockingClient, String> action) {
    try (TestNode node = TestNode.start(directory.resolve(name), engine);
        MooringClient client =
            MooringClient.builder()
                .endpoints("127.0.0.1:" + node.clientPort())
                .discoverMembers(false)
                .build()) {
      action.accept(client.blocking(), "--endpoints=127.0.0.1:" + node.clientPort());
    }
  }

  private static String run(String command, String endpoint) {
    return new Terminal().output(command, endpoint);
  }

  private String path(String name) {
    return directory.resolve(name).toString();
  }
}
