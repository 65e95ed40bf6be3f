package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.tck.Seeds;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class DeadLookupTest {

  @Test
  void agreesWithGetsThroughGapsRepeatsAndPastTheEnd() {
    Seeds.run(
        5,
        random -> {
          HeapStore store = new HeapStore(new HeapStore.Disk(), false);
          try (StoreTxn txn = store.begin()) {
            for (int number = 0; number < 300; number += 1 + random.nextInt(3)) {
              txn.put(
                  Space.DEAD,
                  RevisionKey.floor(number),
                  ByteBuffer.allocateDirect(4).putInt(0, number));
            }
            txn.commit(1);
          }
          try (StoreView view = store.view();
              StoreView other = store.view();
              DeadLookup lookup = new DeadLookup(view)) {
            int number = 0;
            for (int i = 0; i < 3_000; i++) {
              number =
                  switch (random.nextInt(100)) {
                    case 0 -> number;
                    case 1 -> random.nextInt(300);
                    default -> number + 1 + random.nextInt(4);
                  };
              byte[] key = RevisionKey.floor(number);
              assertThat(lookup.get(key)).isEqualTo(other.get(Space.DEAD, key));
            }
          }
        });
  }
}
