package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.os.FileOps;
import io.mooring.api.testing.Covers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Files that are damaged or lost while their member is stopped, and the others are under load. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
class DamagedFilesIT extends ProcessFaults {

  @Test
  @Tag("gate")
  @Tag("full")
  @Covers("F18")
  void aDamagedLogAndADamagedStoreAreNeverServed() throws IOException {
    damage(ROCKSDB, true, FileDamage.ZEROED_PAGE);
    damage(LMDB, false, FileDamage.CUT);
    assertThat(counts).containsKey("damage reported");
    judge();
  }

  @Test
  @Covers("F18")
  @Tag("faults")
  void damagedDataIsNeverServed() throws IOException {
    for (FileDamage damage : FileDamage.values()) {
      damage(random.nextInt(MEMBERS), true, damage);
      for (int member = 0; member < MEMBERS; member++) {
        damage(member, false, damage);
      }
    }
    assertThat(counts).containsKey("damage reported");
    judge();
  }

  @Test
  @Covers("F20")
  @Tag("faults")
  void aMemberStartsWithoutItsStoreButNotWithoutItsLog() throws IOException {
    for (int member = 0; member < MEMBERS; member++) {
      stopCleanly(member);
      Path root = cluster.dataDir(member).resolve("member");
      Path away = Files.move(root.resolve("log"), temp.resolve("away"));
      cluster.restart(member);
      assertThat(cluster.awaitEnd(member)).isNotZero();
      assertThat(cluster.output(member)).contains("member/log is missing");
      Files.move(away, root.resolve("log"));

      FileOps.deleteTree(root.resolve(Files.readString(root.resolve("CURRENT")).strip()));
      restart(member);
      assertThat(cluster.output(member)).contains("repaired the store");
      count("missing directories", 2);
    }
    judge();
  }
}
