package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The window before a simulated log that applies 100 writes every 10 ms. */
@Covers({"O14", "O15"})
class WriteWindowTest {

  private static final long TICK_NS = 10_000_000;
  private static final long SECOND_NS = 100 * TICK_NS;
  private static final int CAPACITY = 100;

  private final WriteWindow window = new WriteWindow();
  private final ArrayDeque<Long> arrivalsNs = new ArrayDeque<>();
  private long nowNs;

  // After the first a client leaves; the second is what the member knows.
  private long patienceNs = SECOND_NS;
  private long timeoutNs = SECOND_NS;

  private int answered;
  private int refused;

  private void run(int ticks, int arrivals, int capacity) {
    for (int tick = 0; tick < ticks; tick++) {
      nowNs += TICK_NS;
      for (int i = 0; i < capacity && !arrivalsNs.isEmpty(); i++) {
        long tookNs = nowNs - arrivalsNs.remove();
        if (tookNs > timeoutNs) {
          window.expired(timeoutNs);
        } else {
          window.applied(tookNs, timeoutNs, tookNs > patienceNs);
        }
        answered += tookNs > patienceNs ? 0 : 1;
      }
      if (capacity > 0) {
        window.adjust(nowNs);
      }
      for (int i = 0; i < arrivals; i++) {
        window.setPending(arrivalsNs.size());
        if (window.admits(0, nowNs)) {
          arrivalsNs.add(nowNs);
        } else {
          refused++;
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void underOverloadAndRetriesTheLogWorksForClientsThatStillWait(boolean sendsDeadline) {
    timeoutNs = sendsDeadline ? SECOND_NS : 7 * SECOND_NS;

    run(300, 2 * CAPACITY, CAPACITY);
    run(1_700, 5 * CAPACITY, CAPACITY);
    assertThat(answered).isGreaterThan(2_000 * CAPACITY * 85 / 100);

    refused = 0;
    run(400, CAPACITY / 2, CAPACITY);
    run(1, 100 * CAPACITY, CAPACITY);
    assertThat(refused).as("afterwards, even of a burst").isZero();
  }

  @Test
  void atTwiceTheCapacityItClosesBeforeAnyWriteTimesOut() {
    run(500, 2 * CAPACITY, CAPACITY);

    assertThat(answered).as("all ticks but the first are full").isEqualTo(499 * CAPACITY);
  }

  @Test
  void aLongQueueOfPatientClientsIsNotRefused() {
    patienceNs = 7 * SECOND_NS;
    timeoutNs = patienceNs;

    run(1, 300 * CAPACITY, CAPACITY);
    run(1_000, CAPACITY, CAPACITY);

    assertThat(refused).isZero();
  }

  @Test
  void aFewLateWritesDoNotLimitALaterBurst() {
    for (int i = 0; i < 5; i++) {
      run(1, 1, 0);
      run(80, 0, 0);
      run(1, 0, CAPACITY);
    }

    run(1, 10 * CAPACITY, CAPACITY);

    assertThat(refused).isZero();
  }

  @Test
  void anElectionUnderOrdinaryLoadIsNoOverload() {
    run(90, CAPACITY / 5, 0);
    run(500, CAPACITY / 5, CAPACITY);

    assertThat(refused).isZero();
  }
}
