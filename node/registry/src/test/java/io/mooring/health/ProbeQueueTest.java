package io.mooring.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A task that is admitted and never released is a probe that hangs. */
class ProbeQueueTest {

  private static final int SLOTS = 1_000;
  private static final int HANGING = 3_000;

  private final ProbeQueue queue = new ProbeQueue(SLOTS);
  private long number;

  private CheckTask add(String namespace, String service, ProbeResult stored) {
    CheckTask task =
        new CheckTask(
            new InstanceName(new ServiceName(Namespace.of(namespace), service), "i" + number),
            new HealthCheck("http", null, 0, 0, 0, stored.state(), stored.reason()),
            number++);
    queue.add(task);
    return task;
  }

  @Test
  @Covers({"G3", "G9"})
  void aServiceThatHangsLeavesSlotsToOtherServicesAndNamespaces() {
    for (int i = 0; i < HANGING; i++) {
      add("test", "gone", ProbeResult.PASSING);
    }
    assertThat(queue.admit()).hasSize(762);
    CheckTask neighbour = add("test", "pay", ProbeResult.PASSING);
    CheckTask other = add("default", "pay", ProbeResult.PASSING);
    assertThat(queue.admit()).containsExactly(neighbour, other);
  }

  @Test
  void namespacesOfManyServicesThatHangLeaveSlotsToAFurtherOne() {
    int running = 0;
    for (String namespace : List.of("one", "two", "three")) {
      for (int i = 0; i < HANGING; i++) {
        add(namespace, "gone-" + i, ProbeResult.PASSING);
      }
      running += queue.admit().size();
    }
    assertThat(running).isLessThan(SLOTS);
    CheckTask other = add("default", "pay", ProbeResult.PASSING);
    assertThat(queue.admit()).containsExactly(other);
  }

  @Test
  void checksThatAreKnownToHangDelayNoOtherOfTheirServices() {
    for (int i = 0; i < HANGING; i++) {
      add("test", "service-" + i, ProbeResult.timedOut(10_000));
    }
    assertThat(queue.admit()).hasSize(762);
    CheckTask healthy = add("test", "service-2999", ProbeResult.PASSING);
    assertThat(queue.admit()).containsExactly(healthy);
  }

  @Test
  void everyTaskRunsOnceAndNothingStays() {
    for (int i = 0; i < HANGING; i++) {
      add("n" + i % 3, "s" + i % 7, ProbeResult.PASSING);
    }
    int started = 0;
    for (int round = 0; round < 3; round++) {
      List<CheckTask> admitted = queue.admit();
      assertThat(admitted).hasSizeBetween(SLOTS * 3 / 4, SLOTS).doesNotHaveDuplicates();
      started += admitted.size();
      admitted.forEach(queue::release);
    }
    assertThat(queue.delayNs(5)).isEqualTo(5);
    assertThat(queue.drain()).hasSize(HANGING - started);
    assertThat(queue.isEmpty()).isTrue();
  }
}
