package io.mooring.cli.revert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Seed;
import io.mooring.cli.Terminal;
import io.mooring.cli.revert.KeyDifference.Action;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mooring revert} against one member with small limits. Each test has its own keys. */
@Tag("gate")
class RevertCommandTest {

  private static final int TXN_OPS = 8;

  private static TestNode node;
  private static MooringClient client;
  private static BlockingClient store;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node =
        TestNode.start(
            directory, "memory", "--max-txn-ops=" + TXN_OPS, "--max-request-bytes=20000");
    client = MooringClient.connect("127.0.0.1:" + node.clientPort());
    store = client.blocking();
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  private static Terminal terminal() {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + node.clientPort()));
  }

  private static long revision() {
    return store.execute(Get.key("any")).revision();
  }

  private static Map<String, String> values(String prefix) {
    Map<String, String> values = new TreeMap<>();
    store
        .scan(Get.prefix(prefix))
        .forEach(it -> values.put(it.key().toString(), it.value().toString()));
    return values;
  }

  private static long lease() {
    return client.leases().grant(Duration.ofHours(1)).join().id();
  }

  @Test
  void itShowsWhatItWouldDoAndThenDoesItInOneRevision() {
    long lease = lease();
    List.of("a/changed", "a/deleted", "a/locked", "a/same").forEach(key -> store.put(key, "old"));
    store.execute(Put.of("a/dead", "old").withLease(lease));
    String revert = "revert --prefix a/ --to-revision " + revision();
    store.put("a/changed", "new\n");
    store.delete("a/deleted");
    store.delete("a/dead");
    store.put("a/newer", "new");
    store.execute(Put.of("a/locked", "new").withLease(lease));
    store.execute(Put.of("a/running", "new").withLease(lease));
    long before = revision();

    assertThat(terminal().output(revert))
        .isEqualTo(
            """
            change a/changed
              - "new\\n"
              + old
            skip a/dead
            restore a/deleted
              + old
            skip a/locked
            keep a/newer
            skip a/running
            """);
    assertThat(revision()).isEqualTo(before);

    terminal().output(revert + " --apply");
    assertThat(revision()).isEqualTo(before + 1);
    assertThat(values("a/")).containsEntry("a/newer", "new");
    terminal().output(revert + " --apply --delete-newer");
    assertThat(values("a/"))
        .isEqualTo(
            Map.of(
                "a/changed",
                "old",
                "a/deleted",
                "old",
                "a/locked",
                "new",
                "a/running",
                "new",
                "a/same",
                "old"));
  }

  @Test
  void aBackupReachesPastACompactionWithAnyBytes(@TempDir Path directory) throws Exception {
    Bytes key = Bytes.of(new byte[] {'b', '/', -1, 0});
    Bytes value = Bytes.of(new byte[] {27, -2});
    store.put(key, Bytes.of("first"));
    store.put(key, value);
    store.put("b/gone", "x");
    store.delete("b/gone");
    for (int i = 0; i < 3; i++) {
      store.put("b/large" + i, "é".repeat(4_000) + i);
    }
    store.put("b0", "old");
    Map<String, String> then = values("b/");
    long revision = revision();
    Path file = directory.resolve("backup.db");
    terminal().output("snapshot save", file.toString());
    store.execute(Delete.of(KeyRange.prefix("b/")));
    store.put("b/large0", "é".repeat(4_000) + "x");
    store.compact(store.put("b0", "new").revision());

    assertThatThrownBy(() -> terminal().run("revert --prefix b/ --to-revision " + revision))
        .hasMessageContaining("use a backup");
    assertThat(terminal().output("revert --prefix b/ --apply --from", file.toString()))
        .contains(
            "restore \"b/\\xff\\x00\"\n  + \"\\x1b\\xfe\"", "éx  (bytes 7960 to 8001 of 8001)");
    assertThat(values("b/")).isEqualTo(then);
    assertThat(store.get(key).orElseThrow().value()).isEqualTo(value);
    assertThat(values("b0")).containsEntry("b0", "new");

    byte[] damaged = Files.readAllBytes(file);
    damaged[damaged.length / 2] ^= 1;
    Files.write(file, damaged);
    assertThatThrownBy(() -> terminal().run("revert --prefix b/ --from", file.toString()))
        .hasMessageContaining("expected sha256");
    Files.writeString(file, "text");
    assertThatThrownBy(() -> terminal().run("revert --prefix b/ --from", file.toString()))
        .hasMessageEndingWith("not a backup: it is a text file");
    assertThatThrownBy(() -> terminal().run("revert --prefix b/ --from", "" + file.getParent()))
        .hasMessageContaining("not a backup: it is a directory");
  }

  @Test
  void aConflictHoldsBackAllOfOneTransactionButOnlyItselfAmongMany() {
    for (int keys : new int[] {TXN_OPS, 3 * TXN_OPS}) {
      String prefix = "c" + keys + "/";
      List<KeyDifference> changes = new ArrayList<>();
      for (int i = 0; i < keys; i++) {
        changes.add(
            new KeyDifference(Action.RESTORE, Bytes.of(prefix + i), null, Bytes.of("old"), 0));
      }
      store.put(prefix + 3, "theirs");
      List<KeyDifference> written = new ArrayList<>();
      List<KeyDifference> conflicts = new ArrayList<>();

      new RevertWriter(store, written::add, conflicts::add).write(changes);

      assertThat(conflicts).containsExactly(changes.get(3));
      assertThat(written).hasSize(keys == TXN_OPS ? 0 : keys - 1);
      assertThat(values(prefix)).hasSize(written.size() + 1).containsEntry(prefix + 3, "theirs");
    }
  }

  /** A write of the other client; null deletes. Its values are unique. */
  private record Write(long revision, String key, @Nullable String value) {}

  /**
   * The model is a map, to which the other client's writes and the reported changes are applied. A
   * revert may only replace the value that it has read and printed, so a write that it has not seen
   * survives. Without the other client, one more run gives exactly the earlier state.
   */
  @Test
  void itAgreesWithAModelWhileAnotherClientWrites() {
    Random random = new Random(Seed.of("mooring.seed"));
    for (int round = 0; round < 20; round++) {
      String prefix = "m" + round + "/";
      int keys = round % 2 == 0 ? TXN_OPS : 5 * TXN_OPS;
      Map<String, String> model = new HashMap<>();
      for (int i = 0; i < keys; i++) {
        apply(model, writeRandomly(random, prefix, keys));
      }
      Map<String, String> earlier = Map.copyOf(model);
      String revert =
          "revert --prefix %s --delete-newer --apply -w json --to-revision %s"
              .formatted(prefix, revision());
      for (int i = 0; i < keys; i++) {
        apply(model, writeRandomly(random, prefix, keys));
      }

      long began = revision();
      AtomicBoolean stop = new AtomicBoolean();
      Random theirs = new Random(random.nextLong());
      CompletableFuture<Map<Long, Write>> other =
          CompletableFuture.supplyAsync(
              () -> {
                Map<Long, Write> writes = new HashMap<>();
                while (!stop.get()) {
                  Write write = writeRandomly(theirs, prefix, keys);
                  writes.put(write.revision, write);
                }
                return writes;
              },
              task -> new Thread(task).start());
      Terminal terminal = terminal();
      int exitCode;
      try {
        exitCode = terminal.run(revert);
      } finally {
        stop.set(true);
      }
      Map<Long, Write> writes = other.join();

      Map<String, JsonObject> reported = new HashMap<>();
      terminal
          .out()
          .lines()
          .map(JsonObject::new)
          .forEach(line -> reported.put(line.getString("key"), line));
      boolean conflict =
          reported.values().removeIf(line -> line.getString("action").equals("conflict"));
      assertThat(exitCode).isEqualTo(conflict ? 1 : 0);
      int transactions = 0;
      for (long at = began + 1, end = revision(); at <= end; at++) {
        Write write = writes.get(at);
        if (write != null) {
          apply(model, write);
          continue;
        }
        transactions++;
        Map<String, String> stored = new HashMap<>();
        for (KeyValue found : store.execute(Get.prefix(prefix).atRevision(at)).keyValues()) {
          stored.put(found.key().toString(), found.value().toString());
        }
        for (int i = 0; i < keys; i++) {
          String key = prefix + i;
          if (!Objects.equals(model.get(key), stored.get(key))) {
            JsonObject line = Objects.requireNonNull(reported.remove(key), key + " is unreported");
            assertThat(line.getString("current")).as("what was replaced").isEqualTo(model.get(key));
            assertThat(stored.get(key)).isEqualTo(earlier.get(key));
            apply(model, new Write(at, key, earlier.get(key)));
          }
        }
      }
      assertThat(reported).as("reported, but not written").isEmpty();
      assertThat(values(prefix)).isEqualTo(model);
      if (keys <= TXN_OPS) {
        assertThat(transactions).isLessThanOrEqualTo(conflict ? 0 : 1);
      }

      terminal().output(revert);
      assertThat(values(prefix)).isEqualTo(earlier);
    }
  }

  /** Returns the revision 0 for a delete that has found nothing. */
  private static Write writeRandomly(Random random, String prefix, int keys) {
    String key = prefix + random.nextInt(keys);
    if (random.nextInt(4) == 0) {
      var result = store.delete(key);
      return new Write(result.deleted() == 0 ? 0 : result.revision(), key, null);
    }
    String value = Long.toHexString(random.nextLong());
    return new Write(store.put(key, value).revision(), key, value);
  }

  private static void apply(Map<String, String> model, Write write) {
    if (write.value == null) {
      model.remove(write.key);
    } else {
      model.put(write.key, write.value);
    }
  }
}
