package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.Revision;
import io.mooring.api.storage.tck.Seeds;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Test;

class RevisionSorterTest {

  @Test
  void removesInTheOrderOfTheJdksQueue() {
    Seeds.run(
        5,
        random -> {
          RevisionSorter sorter = new RevisionSorter();
          PriorityQueue<Revision> expected = new PriorityQueue<>();
          for (int round = 0; round < 30; round++) {
            for (int left = random.nextInt(300); left > 0; left--) {
              Revision added =
                  new Revision(Long.MAX_VALUE >> random.nextInt(63), random.nextInt(5));
              sorter.add(added.main(), added.sub());
              expected.add(added);
            }
            for (int left = Math.min(expected.size(), random.nextInt(400)); left > 0; left--) {
              assertThat(sorter.remove()).isEqualTo(expected.remove());
            }
            assertThat(sorter.size()).isEqualTo(expected.size());
          }
        });
  }
}
