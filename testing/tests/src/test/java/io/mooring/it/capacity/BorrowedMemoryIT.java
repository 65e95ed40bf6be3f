package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.Calls;
import io.mooring.testing.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * While a follower is partitioned, the others accept writes that need the memory that its clients
 * have borrowed. When it catches up, it must disconnect the borrower, but not a small client.
 */
@Covers({"G7", "J4"})
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several addresses on loopback")
@Tag("capacity")
class BorrowedMemoryIT {

  /** Nearly the largest delete that fits in the heap. */
  private static final int KEYS = 66_000;

  /** With their tombstones, these keys exceed the quota of the {@code memory} engine. */
  private static final int MEMORY_KEYS = 30_000;

  @TempDir Path temp;

  @Test
  void aLargeDeleteInTheLog() throws IOException {
    catchUp(program("rocksdb"), BorrowedMemoryIT::fillAndDelete);
  }

  @Test
  void aLargeDeleteInARaftSnapshot() throws IOException {
    String output =
        catchUp(program("lmdb", "--max-held-log-bytes=0"), BorrowedMemoryIT::fillAndDelete);
    assertThat(output).contains("Raft snapshot");
  }

  @Test
  void aLargeDeleteWithTheMemoryEngine() throws IOException {
    catchUp(
        program("memory"),
        writer -> {
          // Puts may be rejected until the others ignore the borrower.
          for (int key = 0; key < MEMORY_KEYS; key += Stores.TXN_KEYS) {
            int first = key;
            Stores.await().until(() -> Stores.putKeys(writer, first, 0).ok());
          }
          Stores.await().until(() -> Stores.deleteBelow(writer, MEMORY_KEYS).ok());
          Stores.deleteAndCompact(writer, MEMORY_KEYS); // frees the space
          Stores.awaitWrites(writer);
        });
  }

  private static void fillAndDelete(RawClient writer) {
    assertThat(Stores.fill(writer, KEYS, 0)).isEqualTo(KEYS);
    Stores.await().until(() -> Stores.deleteBelow(writer, KEYS).ok());
  }

  private static Program program(String engine, String... flags) {
    List<String> all = new ArrayList<>(List.of("--unsafe-no-fsync", Program.STEADY_LEADER));
    all.addAll(List.of(flags));
    return Stores.program(engine, 128, all.toArray(String[]::new));
  }

  /** Returns the follower's server log. */
  private String catchUp(Program program, Consumer<RawClient> writes) throws IOException {
    try (ServerCluster cluster = ServerCluster.start(temp, program, 3)) {
      int leader = cluster.awaitLeader();
      int partitioned = (leader + 1) % 3;
      ServerProcess follower = cluster.process(partitioned);
      try (RawClient writer = Stores.connect(cluster.process(leader));
          RawClient bystander = Stores.connect(follower);
          Host borrower = new Host("127.0.0.2", follower.clientPort(), null)) {
        Watchers few = new Watchers(bystander);
        assertThat(few.create(10)).isEqualTo(10);
        Watchers many = new Watchers(borrower.client());
        many.leak();
        new Watchers(borrower.client()).leak();

        cluster.net().isolate(partitioned);
        writes.accept(writer);
        Calls.put(writer, Watchers.key(0), "caught up").value();
        assertThat(many.failure).as("during the partition").isNull();
        cluster.net().heal(false);

        Stores.await().until(() -> few.events.get() > 0 || few.failure != null);
        Stores.await().until(() -> !follower.isAlive() || Calls.put(bystander, "a", "").ok());
        assertThat(few.failure).as(follower.output()).isNull();
        assertThat(Stores.count(bystander)).isEqualTo(Stores.count(writer));
        Stores.await().until(() -> many.failure != null);
        follower.awaitOutput("disconnecting the clients");
        Stores.compact(bystander, 2); // returns once the delete has finished
        assertThat(Calls.put(bystander, "still", "served").ok()).as(follower.output()).isTrue();
        assertThat(few.failure).isNull();
        return follower.output();
      }
    }
  }
}
