package io.mooring.console;

import static io.mooring.console.Store.bytes;
import static io.mooring.console.Store.objects;
import static io.mooring.console.Store.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test has keys of its own in one member. */
@Tag("gate")
class KeyRoutesTest {

  @TempDir static Path directory;
  private static TestNode node;
  private static Store root;

  @BeforeAll
  static void start() {
    node = TestNode.start(directory, "lmdb", "--bcrypt-cost=4");
    root = Store.withUsers(node.clientPort());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void aLevelHasKeysAndFoldersWhateverTheirBytes() {
    root.putAll(
        Stream.of(
            "t", "t/", "t//", "t//x", "t/a", "t/a/1", "t/a/b/2", "t/a0", "t/\0", "t/\377/\377"));
    assertThat(tree(root, "t/", 0))
        .containsExactly("t/", "t/\0", "t// 2", "t/a", "t/a/ 2", "t/a0", "t/\377/ 1");
    assertThat(tree(root, "t//", 0)).containsExactly("t//", "t//x");
    assertThat(tree(root, "", 0)).contains("t", "t/ 9");
  }

  @Test
  void largeLevelsAndListsComeInPages() {
    List<String> keys = IntStream.range(1000, 1250).mapToObj(i -> "wide/" + i).toList();
    root.putAll(keys.subList(0, 125).stream());
    root.putAll(keys.subList(125, 250).stream());
    JsonObject wide = JsonObject.of("prefix", bytes("wide/"));
    assertThat(objects(root.call("keys/tree", wide), "rows")).hasSizeLessThanOrEqualTo(200);
    assertThat(objects(root.call("keys/search", wide), "rows")).hasSizeLessThanOrEqualTo(100);
    assertThat(tree(root, "wide/", 0)).isEqualTo(keys);
    assertThat(keys(root.all("keys/search", wide))).isEqualTo(keys);
  }

  @Test
  void hugeKeysMakeShorterPages() {
    List<String> keys = Stream.of("a", "b", "c").map(s -> "huge/" + s.repeat(150_000)).toList();
    root.putAll(keys.stream());
    JsonObject first = root.call("keys/tree", JsonObject.of("prefix", bytes("huge/")));
    assertThat(objects(first, "rows").size()).isLessThan(3);
    assertThat(tree(root, "huge/", 0).equals(keys)).isTrue();
  }

  @Test
  void aPrefixCanBeReadAsItWas() {
    long then = root.putAll(Stream.of("past/a", "past/d/1"));
    root.delete("past/a");
    long now = root.putAll(Stream.of("past/b", "past/d/2"));
    assertThat(tree(root, "past/", then)).containsExactly("past/a", "past/d/ 1");
    assertThat(tree(root, "past/", 0)).containsExactly("past/b", "past/d/ 2");
    JsonObject old = JsonObject.of("prefix", bytes("past/"), "revision", then);
    assertThat(keys(root.all("keys/search", old))).containsExactly("past/a", "past/d/1");
    assertThat(root.refusal("keys/tree", old.put("revision", now + 1))).contains("future revision");
  }

  @Test
  void aSearchFindsNamesAndOnRequestValues() {
    root.put("find/Needle", "x".repeat(1000));
    root.put("find/hay", "a NEEDLE");
    root.put("find/straw", "needl");
    JsonObject search = JsonObject.of("prefix", bytes("find/"), "text", bytes("neeDle"));
    List<JsonObject> byName = root.all("keys/search", search);
    assertThat(keys(byName)).containsExactly("find/Needle");
    assertThat(byName.get(0).getInteger("size")).isEqualTo(1000);
    assertThat(text(byName.get(0), "preview")).isEqualTo("x".repeat(160));
    assertThat(keys(root.all("keys/search", search.put("values", 1))))
        .containsExactly("find/Needle", "find/hay");
    assertThat(root.refusal("keys/search", search.put("text", bytes("x".repeat(257)))))
        .contains("must not exceed 256 bytes");
  }

  @Test
  void aHistoryCrossesDeletesAndEndsAtTheCompaction() {
    long one = root.put("h", "one");
    long two = root.put("h", "two");
    long other = root.put("h2", "");
    long deleted = root.delete("h");
    root.put("h2", "");
    long three = root.put("h", "three");
    long gone = root.delete("h");
    List<String> kept = List.of(gone + " -", three + " three", deleted + " -", two + " two");
    assertThat(history("h"))
        .hasSize(5)
        .startsWith(kept.toArray(String[]::new))
        .endsWith(one + " one");

    root.rpc("kv/compaction", JsonObject.of("revision", other, "physical", true));
    assertThat(history("h")).isEqualTo(kept);
    JsonObject key = JsonObject.of("key", bytes("h"));
    assertThat(root.call("keys/history", key).getString("oldest")).isEqualTo("" + other);
    assertThat(root.all("keys/history", key).get(3).getString("readAt")).isEqualTo("" + other);
    assertThat(root.refusal("keys/tree", JsonObject.of("revision", two))).contains("compacted");
  }

  @Test
  void changesFollowARevisionAndSayWhenSomeAreLeftOut() {
    long before = root.put("live/a", "0");
    root.put("live/a", "1");
    root.put("elsewhere", "");
    long last = root.delete("live/a");
    JsonObject after = JsonObject.of("prefix", bytes("live/"), "after", before);
    JsonObject changes = root.call("keys/changes", after);
    assertThat(objects(changes, "rows").stream().map(KeyRoutesTest::change))
        .containsExactly(last + " -", before + 1 + " 1");
    assertThat(changes.getMap()).containsEntry("gap", false).containsEntry("revision", "" + last);

    root.putAll(IntStream.range(0, 60).mapToObj(i -> "live/" + i));
    changes = root.call("keys/changes", after.put("after", last));
    assertThat(objects(changes, "rows")).hasSize(50);
    assertThat(changes.getBoolean("gap")).isTrue();

    changes = root.call("keys/changes", after.put("after", last + 1_000_000));
    assertThat(changes.getBoolean("gap")).as("after a revision of a lost history").isTrue();
  }

  @Test
  void aUserSeesAndCountsOnlyItsOwnKeys() {
    Store ann = root.reader("ann", "r/a/", "r/a0", "r/b/2", "r/b/4", "r/c/one", "");
    long put =
        root.putAll(
            Stream.of(
                "r/a",
                "r/a/1",
                "r/b/1",
                "r/b/2",
                "r/b/3",
                "r/b/4",
                "r/c/one",
                "r/c/one2",
                "r/d/1"));
    List<String> own = List.of("r/a/1", "r/b/2", "r/b/3", "r/c/one");

    assertThat(tree(ann, "", 0)).containsExactly("r/ 4");
    assertThat(tree(ann, "r/", 0)).containsExactly("r/a/ 1", "r/b/ 2", "r/c/ 1");
    assertThat(tree(ann, "r/d/", 0)).isEmpty();
    assertThat(keys(ann.all("keys/search", new JsonObject()))).isEqualTo(own);
    assertThat(keys(ann.all("keys/changes", JsonObject.of("after", put - 1))))
        .containsExactlyInAnyOrderElementsOf(own);
    assertThat(ann.call("keys/summary", new JsonObject()).getMap())
        .containsEntry("count", 4)
        .containsEntry("readable", false)
        .containsEntry("writable", false);
    assertThat(ann.refusal("keys/history", JsonObject.of("key", bytes("r/b/4"))))
        .isEqualTo("etcdserver: permission denied");

    root.rpc("auth/user/revoke", JsonObject.of("name", "ann", "role", "ann"));
    assertThat(tree(ann, "", 0)).isEmpty();
  }

  /** Returns the keys of a level, and its folders with their counts. */
  private static List<String> tree(Store user, String prefix, long revision) {
    return user
        .all("keys/tree", JsonObject.of("prefix", bytes(prefix), "revision", revision))
        .stream()
        .map(row -> text(row, "key") + (row.containsKey("count") ? " " + row.getLong("count") : ""))
        .toList();
  }

  private static List<String> history(String key) {
    return root.all("keys/history", JsonObject.of("key", bytes(key))).stream()
        .map(KeyRoutesTest::change)
        .toList();
  }

  private static String change(JsonObject row) {
    return row.getString("revision")
        + " "
        + (row.containsKey("deleted") ? "-" : text(row, "preview"));
  }

  private static List<String> keys(List<JsonObject> rows) {
    return rows.stream().map(row -> text(row, "key")).toList();
  }
}
