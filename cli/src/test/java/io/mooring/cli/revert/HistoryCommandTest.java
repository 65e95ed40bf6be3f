package io.mooring.cli.revert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.MooringClient;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code history} and {@code revert --previous} against one member. Each test has its own keys. */
@Tag("gate")
class HistoryCommandTest {

  private static TestNode node;
  private static MooringClient client;
  private static BlockingClient store;

  private final Terminal terminal =
      new Terminal().environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + node.clientPort()));

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory");
    client = MooringClient.connect("127.0.0.1:" + node.clientPort());
    store = client.blocking();
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @Test
  void itListsEachChangeAcrossDeletions() {
    long first = store.put("a", "1").revision();
    store.put("a", "2");
    store.delete("a");
    store.put("other", "x");
    store.put("a", "3\n");
    store.put("a", "3\n");
    store.delete("a");
    assertThat(terminal.output("history a"))
        .isEqualTo(
            """
            revision %s: delete
              - "3\\n"
            revision %s: change, version 2, value unchanged
            revision %s: create, version 1
              + "3\\n"
            revision %s: delete
              - 2
            revision %s: change, version 2
              - 1
              + 2
            revision %s: create, version 1
              + 1
            """
                .formatted(first + 6, first + 5, first + 4, first + 2, first + 1, first));
    assertThat(terminal.output("history a --limit 6")).contains("+ 1");
    assertThat(terminal.err()).isEmpty();

    assertThat(terminal.output("history a --limit 2 -w json").lines().map(JsonObject::new))
        .extracting(it ->
            it.getLong("revision")
                - first
                + " "
                + it.getString("action")
                + " "
                + it.getString("value"))
        .containsExactly("6 delete null", "5 change 3\n");
    assertThat(terminal.err()).contains("older changes are not shown");
  }

  @Test
  void itEndsAtTheCompaction() {
    store.put("b", "1");
    long kept = store.put("b", "2").revision();
    store.compact(store.put("other", "x").revision());
    assertThatThrownBy(() -> terminal.run("revert b --previous"))
        .hasMessageContaining("has been compacted; use a backup");
    store.delete("b");
    assertThat(terminal.output("history b"))
        .isEqualTo(
            "revision %s: delete\n  - 2\nrevision %s: change, version 2\n  + 2\n", kept + 2, kept);
    assertThat(terminal.err()).contains("earlier revisions have been compacted", "from a backup");
  }

  @Test
  void aDeletionBeforeTheCompactionNeedsABackup() {
    store.put("lost", "1");
    store.delete("lost");
    long oldest = store.put("other", "x").revision();
    store.compact(oldest);
    for (String command : new String[] {"history lost", "revert lost --previous"}) {
      assertThat(terminal.run(command)).isEqualTo(3);
      assertThat(terminal.err()).contains("begins at revision " + oldest, "from a backup");
    }
    store.put("lost", "2");
    assertThat(terminal.output("history lost")).contains("create");
    assertThat(terminal.err()).contains("from a backup");
  }

  @Test
  void aKeyThatNeverExistedIsNotFound() {
    assertThat(terminal.run("history never")).isEqualTo(3);
    assertThat(terminal.run("revert never --previous --apply")).isEqualTo(3);
    assertThat(terminal.out()).isEmpty();
  }

  @Test
  void previousUndoesAChangeADeletionAndACreation() {
    store.put("c", "good");
    store.put("c", "bad");
    store.put("other", "x");
    assertThat(terminal.output("revert c --previous")).isEqualTo("change c\n  - bad\n  + good\n");
    assertThat(terminal.output("get c --raw")).isEqualTo("bad");
    terminal.output("revert c --previous --apply");
    assertThat(terminal.output("get c --raw")).isEqualTo("good");

    store.delete("c");
    store.put("other", "x");
    assertThat(terminal.output("revert c --previous --apply")).isEqualTo("restore c\n  + good\n");
    assertThat(terminal.output("revert c --previous --apply")).isEqualTo("delete c\n  - good\n");
    assertThat(store.get("c")).isEmpty();
  }
}
