package io.mooring.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Check;
import io.mooring.machine.lease.Lease;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DeadlineQueueTest {

  private record Model(long ttl, long deadline, long due) {}

  @Test
  void behavesLikeASortedMap() {
    for (long seed = 1; seed <= 100; seed++) {
      Random random = new Random(seed);
      // Times near the largest number must work too: the queue compares differences only.
      long base = seed % 2 == 0 ? Long.MAX_VALUE - 500 : random.nextInt(1000);
      DeadlineQueue queue = new DeadlineQueue();
      Map<Long, Model> model = new TreeMap<>();
      for (int step = 0; step < 600; step++) {
        long id = random.nextInt(60) - 30L;
        int slot = queue.find(id);
        assertThat(slot >= 0).as("seed %d", seed).isEqualTo(model.containsKey(id));
        switch (random.nextInt(5)) {
          case 0, 1 -> {
            long deadline = base + random.nextInt(1000);
            queue.schedule(new Lease(id, step, 0, 1), deadline);
            model.put(id, new Model(step, deadline, deadline));
          }
          case 2 -> {
            queue.cancel(id);
            model.remove(id);
          }
          case 3 -> {
            if (slot >= 0) {
              long due = base + random.nextInt(1000);
              queue.setDueTime(slot, due);
              model.computeIfPresent(id, (i, m) -> new Model(m.ttl, m.deadline, due));
            }
          }
          default -> {
            if (slot >= 0) {
              long deadline = queue.deadlineNs(slot) + random.nextInt(100);
              queue.extend(slot, deadline);
              model.computeIfPresent(
                  id,
                  (i, m) -> new Model(m.ttl, deadline, m.due - deadline > 0 ? deadline : m.due));
            }
          }
        }
        check(queue, model, base, seed);
      }
    }
  }

  private static int first(DeadlineQueue queue) {
    int[] first = {DeadlineQueue.NOT_FOUND};
    queue.poll(
        queue.nextDueNs(),
        1,
        (slot, nowNs) -> {
          first[0] = slot;
          return false;
        });
    return first[0];
  }

  private static void check(DeadlineQueue queue, Map<Long, Model> model, long base, long seed) {
    assertThat(queue.size()).isEqualTo(model.size());
    assertThat(remaining(queue, base)).as("seed %d", seed).isEqualTo(remaining(model, base));
    if (!model.isEmpty()) {
      long first = model.values().stream().mapToLong(m -> m.due - base).min().getAsLong();
      assertThat(queue.nextDueNs() - base).as("seed %d", seed).isEqualTo(first);
      int slot = first(queue);
      Model expected = Check.present(model.get(queue.id(slot)), "unknown lease first");
      assertThat(queue.ttlSeconds(slot)).isEqualTo(expected.ttl);
      assertThat(queue.deadlineNs(slot)).isEqualTo(expected.deadline);
    }
  }

  private static Map<Long, Long> remaining(DeadlineQueue queue, long nowNs) {
    LongArrayList pairs = new LongArrayList();
    int next = 0;
    while (next != DeadlineQueue.NOT_FOUND) {
      next = queue.readRemaining(next, 7, nowNs, pairs);
    }
    Map<Long, Long> remaining = new TreeMap<>();
    for (int i = 0; i < pairs.size(); i += 2) {
      remaining.put(pairs.getLong(i), pairs.getLong(i + 1));
    }
    assertThat(pairs.size()).isEqualTo(2 * remaining.size());
    return remaining;
  }

  private static Map<Long, Long> remaining(Map<Long, Model> model, long nowNs) {
    Map<Long, Long> remaining = new TreeMap<>();
    model.forEach((id, lease) -> remaining.put(id, lease.deadline - nowNs));
    return remaining;
  }

  @Test
  void distinguishesLeasesWithTheSameId() {
    DeadlineQueue queue = new DeadlineQueue();
    Lease before = new Lease(7, 10, 0, 100);
    Lease now = new Lease(7, 60, 0, 200);
    queue.schedule(before, 1_000);
    assertThat(queue.find(before)).isEqualTo(queue.find(7)).isNotNegative();
    assertThat(queue.find(now)).isNegative();
    int slot = queue.schedule(now, 2_000);
    assertThat(queue.find(now)).isEqualTo(slot);
    assertThat(queue.find(before)).isNegative();
    assertThat(queue.size()).isOne();
    assertThat(queue.ttlSeconds(slot)).isEqualTo(60);
  }

  @Test
  void leasesAreDueInOrder() {
    DeadlineQueue queue = new DeadlineQueue();
    Random random = new Random(7);
    for (int i = 0; i < 10_000; i++) {
      queue.schedule(new Lease(random.nextLong(), 60, 0, 1), random.nextInt(1_000_000));
    }
    List<Long> order = new ArrayList<>();
    while (queue.size() > 0) {
      order.add(queue.nextDueNs());
      queue.cancel(queue.id(first(queue)));
    }
    assertThat(order).isSorted().hasSize(10_000);
  }
}
