package io.mooring.console;

import static io.mooring.console.Store.bytes;
import static io.mooring.console.Store.objects;
import static io.mooring.console.Store.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class LeaseRoutesTest {

  @TempDir static Path directory;
  private static TestNode node;
  private static Store root;
  private static Store ann;

  @BeforeAll
  static void start() {
    node = TestNode.start(directory, "memory", "--bcrypt-cost=4");
    root = Store.withUsers(node.clientPort());
    ann = root.reader("ann", "/locks/", "/locks0", "/vote/a", "");
    root.grant(0xa, 9000);
    root.grant(0xb, 3000);
    root.grant(0xc, 6000);
    root.grant(-2, 12000);
    root.grant(0xe, 1000);
    root.put("/locks/job/c", "", 0xc);
    root.put("/locks/job/a", "", 0xa);
    root.put("/locks/job/9000000000000000007/fffffffffffffffe", "", -2);
    root.put("/vote/b", "north", 0xb);
    root.put("/vote/a", "south", 0xa);
    root.put("/secret/of-another-lease/b", "", 0xa);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void leasesAreListedByTheirExpiry() {
    JsonObject list = root.call("leases/list", new JsonObject());
    List<JsonObject> rows = objects(list, "rows");
    assertThat(leases(rows)).containsExactly("14", "11", "12", "10", "-2");
    assertThat(list.getMap()).containsEntry("total", 5).containsEntry("all", true);
    assertThat(rows.get(0).getLong("remainingMs")).isBetween(500_000L, 1_010_000L);
    assertThat(rows.get(3).getInteger("count")).isEqualTo(3);
    assertThat(leases(root.all("leases/list", JsonObject.of("prefix", bytes("/vote/")))))
        .containsExactly("11", "10");
  }

  @Test
  void aUserSeesOnlyTheLeasesAndKeysThatItMayRead() {
    JsonObject list = ann.call("leases/list", new JsonObject());
    assertThat(leases(objects(list, "rows"))).containsExactly("12", "10", "-2");
    assertThat(list.getMap()).containsEntry("total", 3).containsEntry("all", false);

    JsonObject shared = ann.call("leases/one", JsonObject.of("id", 0xa));
    assertThat(objects(shared, "keys").stream().map(row -> text(row, "key")))
        .containsExactly("/locks/job/a", "/vote/a");
    assertThat(shared.getMap()).containsEntry("count", 2).containsEntry("revocable", false);
    assertThat(ann.call("leases/one", JsonObject.of("id", 0xb)).getInteger("count")).isZero();
    assertThat(root.call("leases/one", JsonObject.of("id", 0xb)).getBoolean("revocable")).isTrue();
    assertThat(root.refusal("leases/one", JsonObject.of("id", 99))).contains("lease not found");
  }

  @Test
  void requestsQueueInTheOrderOfTheirArrival() {
    JsonObject list = root.call("locks/list", new JsonObject());
    List<JsonObject> queues = objects(list, "rows");
    assertThat(names(queues)).containsExactly("/locks/job", "/vote");
    assertThat(list.getInteger("waiting")).isEqualTo(3);
    assertThat(leases(objects(queues.get(0), "requests"))).containsExactly("12", "10", "-2");

    JsonObject leader =
        objects(root.call("locks/one", JsonObject.of("name", bytes("/vote"))), "requests").get(0);
    assertThat(text(leader, "preview")).isEqualTo("north");
    assertThat(leader.getLong("remainingMs")).isBetween(2_500_000L, 3_010_000L);
  }

  @Test
  void aShortNumberIsPartOfTheNameUnlessAskedOtherwise() {
    byte[] key = "/locks/order/42/a".getBytes(StandardCharsets.UTF_8);
    assertThat(LockQueues.nameOf(key, 0xa, false))
        .isEqualTo(ByteString.copyFromUtf8("/locks/order/42"));
    assertThat(LockQueues.nameOf(key, 0xa, true))
        .isEqualTo(ByteString.copyFromUtf8("/locks/order"));
    assertThat(names(root.all("locks/list", JsonObject.of("prefix", bytes("/locks/job/")))))
        .containsExactly("/locks/job");
  }

  @Test
  void aRequestNamesAnotherUserOnlyToRoot() {
    JsonObject job = JsonObject.of("name", bytes("/locks/job"));
    assertThat(objects(root.call("locks/one", job), "requests").getFirst().getMap())
        .containsEntry("user", "root");
    assertThat(objects(ann.call("locks/one", job), "requests").getFirst().getMap())
        .containsEntry("user", null);
  }

  @Test
  void aQueueThatAUserCannotReadWholeSaysSo() {
    List<JsonObject> queues = ann.all("locks/list", new JsonObject());
    assertThat(queues.get(0).getBoolean("partial")).isFalse();
    assertThat(queues.get(1).getMap()).containsEntry("partial", true).containsEntry("length", 1);
    assertThat(leases(objects(queues.get(1), "requests"))).containsExactly("10");
  }

  private static List<String> leases(List<JsonObject> rows) {
    return rows.stream().map(row -> row.getString("lease")).toList();
  }

  private static List<String> names(List<JsonObject> queues) {
    return queues.stream().map(queue -> text(queue, "name")).toList();
  }
}
