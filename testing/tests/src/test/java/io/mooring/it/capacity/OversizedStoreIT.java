package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stores of the engine memory that came from a larger heap or from a disk. With 96 MiB, a store is
 * full at about 24 MiB, and the heap holds about 52. A key takes 1 KiB.
 */
@Covers({"M12", "J4"})
@Tag("capacity")
class OversizedStoreIT {

  private static final int HEAP_MIB = 96;
  private static final int VALUE_BYTES = 60;
  private static final int ABOVE_THE_LIMIT = 40_000;
  private static final int NEAR_THE_HEAP = 48_000;
  private static final int ABOVE_THE_HEAP = 70_000;
  private static final String QUOTA = "--quota-backend-bytes=2GiB";

  @TempDir Path temp;

  private Path data() {
    return temp.resolve("data");
  }

  private void write(int keys, boolean checkpoint) {
    try (ServerProcess large = Stores.start(data(), "memory", 512);
        RawClient client = Stores.connect(large)) {
      assertThat(Stores.fill(client, keys, VALUE_BYTES)).isEqualTo(keys);
      if (checkpoint) {
        large.sigterm();
        large.awaitEnd();
      } else {
        large.kill9();
      }
    }
  }

  /** Returns the heap in MiB that the refusal recommends. */
  private static int assertRefused(ServerProcess process) {
    try (process) {
      assertThat(process.awaitEnd(60)).isNotZero();
      assertThat(process.output()).doesNotContain("java.lang.OutOfMemoryError", "corrupted");
      Matcher advice = Pattern.compile("increase the heap to (\\d+) MiB").matcher(process.output());
      assertThat(advice.find()).as(process.output()).isTrue();
      return Integer.parseInt(advice.group(1));
    }
  }

  @Test
  void aStoreAboveTheLimitServesAndIsEmptiedInSteps() {
    write(ABOVE_THE_LIMIT, true);

    try (ServerProcess member = Stores.start(data(), "memory", HEAP_MIB, QUOTA);
        RawClient client = Stores.connect(member)) {
      assertThat(Stores.fill(client, 1, 0)).isZero();
      assertThat(Stores.count(client)).isEqualTo(ABOVE_THE_LIMIT);
      assertThat(Stores.deleteBelow(client, ABOVE_THE_LIMIT).status().getDescription())
          .contains("too many keys at once");
      for (int end = 4_000; end <= ABOVE_THE_LIMIT; end += 4_000) {
        Stores.deleteAndCompact(client, end);
      }
      Stores.awaitWrites(client);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStoreThatDeletesHaveFilledAsksForACompactionAndStartsAgain(boolean checkpoint) {
    write(NEAR_THE_HEAP, true);
    int deleted = 0;
    try (ServerProcess member = Stores.start(data(), "memory", HEAP_MIB, QUOTA);
        RawClient client = Stores.connect(member)) {
      while (deleted < NEAR_THE_HEAP && Stores.deleteBelow(client, deleted + 100).ok()) {
        deleted += 100;
      }
      assertThat(deleted).isBetween(5_000, NEAR_THE_HEAP - 1);
      if (checkpoint) {
        member.sigterm();
        member.awaitEnd();
      } else {
        member.kill9();
      }
    }
    try (ServerProcess member = Stores.start(data(), "memory", HEAP_MIB, QUOTA);
        RawClient client = Stores.connect(member)) {
      assertThat(Stores.count(client)).isEqualTo(NEAR_THE_HEAP - deleted);
      assertThat(Stores.deleteBelow(client, NEAR_THE_HEAP).status().getDescription())
          .contains("too many keys at once");
      Stores.deleteAndCompact(client, deleted);
      int next = deleted + 4_000;
      Stores.await().until(() -> Stores.deleteBelow(client, next).ok());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStoreAboveTheHeapIsRefusedWithTheHeapThatItNeedsAndCanBeConverted(boolean checkpoint) {
    write(ABOVE_THE_HEAP, checkpoint);

    int neededMebibytes = assertRefused(Stores.launch(data(), "memory", HEAP_MIB, QUOTA));

    assertHasAllKeys(Stores.start(data(), "memory", neededMebibytes));
    assertHasAllKeys(Stores.start(data(), checkpoint ? "lmdb" : "rocksdb", HEAP_MIB));
  }

  private static void assertHasAllKeys(ServerProcess member) {
    try (member;
        RawClient client = Stores.connect(member)) {
      assertThat(Stores.count(client)).isEqualTo(ABOVE_THE_HEAP);
      member.kill9();
    }
  }

  @Test
  void aRestoreAboveTheHeapIsRefused() {
    String backup = temp.resolve("backup.db").toString();
    try (ServerProcess member = Stores.start(temp.resolve("source"), "lmdb", 512);
        RawClient client = Stores.connect(member)) {
      Stores.fill(client, ABOVE_THE_HEAP, VALUE_BYTES);
      try (ServerProcess save =
          command(
              "snapshot",
              "save",
              backup,
              "--endpoints=" + ServerProcess.url(member.clientPort()))) {
        assertThat(save.awaitEnd(60)).as(save.output()).isZero();
      }
    }

    assertRefused(
        command("snapshot", "restore", backup, "--storage-engine=memory", "--data-dir=" + data()));

    assertThat(data()).doesNotExist();
  }

  private static ServerProcess command(String... arguments) {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(command.indexOf("-jar"), "-Xmx" + HEAP_MIB + "m");
    command.addAll(List.of(arguments));
    return ServerProcess.run(command, Map.of(), 0);
  }

  @Test
  void aFollowerLimitsMembersOnDiskAndRefusesASnapshotAboveItsHeap() {
    Program disk = Stores.program("lmdb", 256, QUOTA, "--max-held-log-bytes=1");
    try (ServerCluster cluster =
            ServerCluster.start(
                temp, List.of(disk, disk, Stores.program("memory", HEAP_MIB, QUOTA)));
        RawClient client = Stores.connect(cluster.process(0))) {
      cluster.makeLeader(0);
      assertThat(Stores.fill(client, ABOVE_THE_HEAP, VALUE_BYTES)).isLessThan(ABOVE_THE_LIMIT);
      Stores.deleteAndCompact(client, ABOVE_THE_HEAP);
      Stores.awaitWrites(client);

      cluster.kill9(2);
      assertThat(Stores.fill(client, 2 * ABOVE_THE_HEAP, VALUE_BYTES))
          .isEqualTo(2 * ABOVE_THE_HEAP);
      cluster.restart(2);
      cluster.process(2).awaitOutput("the Raft snapshot does not fit in the heap");
      Stores.awaitWrites(client);

      for (int end = 19_000; end < 2 * ABOVE_THE_HEAP; end += 20_000) {
        Stores.deleteAndCompact(client, end);
      }
      try (RawClient follower = Stores.connect(cluster.process(2))) {
        Stores.await()
            .ignoreExceptions()
            .untilAsserted(() -> assertThat(Stores.count(follower)).isEqualTo(1_000));
      }
    }
  }
}
