package io.mooring.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HeapGrowthLimiterTest {
  private long pauseMs = 50;

  private long liveMib = 20;
  private long garbageMib;
  private long nowMs;
  private int collections;
  private boolean deleting;
  private long knownLiveMib;
  private HeapGrowthLimiter growth = within(HeapGrowthLimiter.Budget.USUAL);

  private HeapGrowthLimiter within(HeapGrowthLimiter.Budget budget) {
    return new HeapGrowthLimiter(
        budget,
        knownLiveMib << 20,
        () -> (liveMib + garbageMib) << 20,
        () -> deleting,
        this::collect,
        () -> TimeUnit.MILLISECONDS.toNanos(nowMs));
  }

  private void collect() {
    collections++;
    garbageMib = 0;
    nowMs += pauseMs;
  }

  private void run(int seconds, int garbageMibPerSecond) {
    for (int i = 0; i < seconds; i++) {
      nowMs += 1_000;
      garbageMib += garbageMibPerSecond;
      growth.check();
    }
  }

  @Test
  void garbageDoesNotPileUp() {
    run(1_000, 0);
    assertThat(collections).isZero();
    run(1_000, 1);
    assertThat(garbageMib).isLessThan(64);
  }

  @Test
  void dataThatSurvivedAnEarlierCollectionIsNotGrowth() {
    knownLiveMib = liveMib;
    growth = within(HeapGrowthLimiter.Budget.USUAL);
    run(63, 1);
    assertThat(collections).isZero();
    run(1, 1);
    assertThat(collections).isOne();
  }

  @Test
  void aStoreOnTheHeapKeepsLessGarbageThanHalfItsSize() {
    growth = within(HeapGrowthLimiter.Budget.STORE_ON_HEAP);
    liveMib = 400;
    run(101, 40);
    assertThat(garbageMib).isLessThan(200);
    assertThat(collections).isEqualTo(21);
  }

  @Test
  void aPauseThatCouldCauseAnElectionIsNotRepeatedSoon() {
    growth = within(HeapGrowthLimiter.Budget.STORE_ON_HEAP);
    liveMib = 400;
    pauseMs = 1_000;
    run(180, 5);
    assertThat(collections).isOne();
  }

  @Test
  void collectionsTakeHalfAPercentOfTheTimeAtMost() {
    run(1_000, 20);
    assertThat(collections * pauseMs).isBetween(nowMs / 400, nowMs / 200);
  }

  @Test
  void aHeapThatMayBeFullOfLiveDataIsNotCollected() {
    liveMib = 4_000;
    run(1_000, 1);
    assertThat(collections).isZero();
  }

  /** Collecting the rows of a million deleted keys stopped a member for 460 ms. */
  @Test
  void theRowsOfALargeDeleteAreNotCollectedWhileTheyLive() {
    deleting = true;
    liveMib = 250;
    run(3, 0);
    deleting = false;
    run(30, 0);
    assertThat(collections).isZero();

    liveMib = 20;
    garbageMib = 230;
    run(60, 0);
    assertThat(collections).isOne();
  }

  @Test
  void muchLiveDataEndsTheCollectionsUntilItIsGone() {
    liveMib = 150;
    run(100, 1);
    assertThat(collections).isOne();

    liveMib = 20;
    garbageMib = 0;
    run(100, 1);
    assertThat(collections).isEqualTo(2);
  }
}
