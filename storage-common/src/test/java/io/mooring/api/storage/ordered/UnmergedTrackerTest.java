package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.tck.Seeds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Compares the tracker with a plain list of waiting changes. */
class UnmergedTrackerTest {

  /** Covers every number of revisions: each revision must belong to exactly one span. */
  @Test
  void recoveredChangesCanBeRemovedInAnyOrder() {
    Seeds.run(
        3,
        random -> {
          for (int revisions = 0; revisions < 300; revisions++) {
            StoreMeta meta = new StoreMeta();
            meta.mergedThrough = 7;
            meta.historyThrough = 7 + revisions;
            meta.historyWeight = 1_000L * revisions;
            UnmergedTracker tracker = new UnmergedTracker(meta, 1_000);
            List<Long> waiting = new ArrayList<>();
            for (long main = 8; main <= meta.historyThrough; main++) {
              tracker.addRecovered(main);
              waiting.add(main);
            }
            while (!waiting.isEmpty()) {
              tracker.remove(waiting.remove(random.nextInt(waiting.size())));
              tracker.updateMergedThrough(meta);
              for (long main : waiting) {
                assertThat(main).isGreaterThan(meta.mergedThrough);
              }
            }
            assertThat(meta.mergedThrough).isEqualTo(meta.historyThrough);
            assertThat(meta.mergedWeight).isEqualTo(meta.historyWeight);
          }
        });
  }

  @Test
  void isAtMostOneSpanBehindTheOldestWaitingChange() {
    Seeds.run(
        20,
        random -> {
          StoreMeta meta = new StoreMeta();
          UnmergedTracker tracker = new UnmergedTracker(meta, 500);
          List<Long> waiting = new ArrayList<>();
          for (int turn = 0; turn < 2_000; turn++) {
            meta.historyThrough++;
            for (int sub = 0; sub <= random.nextInt(3); sub++) {
              tracker.add(meta.historyThrough, meta.historyWeight);
              meta.historyWeight += 100;
              waiting.add(meta.historyThrough);
            }
            while (waiting.size() > 40 || (random.nextBoolean() && !waiting.isEmpty())) {
              tracker.remove(waiting.remove(random.nextInt(Math.min(10, waiting.size()))));
            }
            long before = meta.mergedThrough;
            tracker.updateMergedThrough(meta);
            long oldest = waiting.isEmpty() ? meta.historyThrough + 1 : waiting.get(0);
            assertThat(meta.mergedThrough).isBetween(Math.max(before, oldest - 7), oldest - 1);
          }
        });
  }
}
