package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A host whose clock jumps, or whose memory or processors are scarce, under load. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
@Tag("faults")
class HostFaultsIT extends ProcessFaults {

  private static final int SMALL_HEAP_MIB = 48;

  @Test
  @Covers({"F22", "J7", "L8"})
  void theWallClockDoesNotMatter() {
    int leader = cluster.awaitLeader();
    long term = cluster.term(leader);
    for (int member = 0; member < MEMBERS; member++) {
      jumpClock(member);
    }
    assertThat(cluster.term(leader)).as("the term").isEqualTo(term);
    judge();
  }

  /**
   * The disk engines get twice as much data as they have heap; the memory engine cannot hold it.
   */
  @Test
  @Covers({"F25", "J3"})
  @Tag("gate")
  void scarceMemorySlowsAMemberOrEndsIt() {
    String smallHeap = "-Xmx" + SMALL_HEAP_MIB + "m";
    for (int member : Volume.firstOrAll(List.of(LMDB, ROCKSDB))) {
      stopCleanly(member);
      restart(member, smallHeap, "-Xlog:gc");
      writeMebibytes(MEMORY, SMALL_HEAP_MIB * 2);
      if (cluster.isAlive(member)) {
        pause(member);
      }
      count(
          "collections",
          cluster.output(member).lines().filter(line -> line.contains(" Pause ")).count());
      if (!cluster.isAlive(member)) {
        assertOutOfMemory(member);
      }
      cluster.kill9(member);
      restart(member);
    }
    stopCleanly(MEMORY);
    cluster.becomes(MEMORY, program(MEMORY, smallHeap));
    cluster.restart(MEMORY);
    assertOutOfMemory(MEMORY);
    restart(MEMORY);
    judge();
  }

  private void assertOutOfMemory(int member) {
    assertThat(cluster.awaitEnd(member)).isNotZero();
    assertThat(cluster.output(member)).containsAnyOf("OutOfMemoryError", "heap");
    count("out of memory with " + ENGINES.get(member), 1);
  }

  @Test
  @Covers("F26")
  void aLeaderIsReplacedWhileOtherWorkTakesTheProcessors() throws InterruptedException {
    for (int round = 0; round < MEMBERS; round++) {
      int leader = cluster.awaitLeader();
      starve(() -> {
        load.awaitAnswers(5 * ANSWERS);
        cluster.kill9(leader);
        long killedNs = System.nanoTime();
        write(cluster.awaitLeader(), "");
        counts.merge("longest failover in ms", since(killedNs).toMillis(), Math::max);
      });
      restart(leader);
    }
    judge();
  }
}
