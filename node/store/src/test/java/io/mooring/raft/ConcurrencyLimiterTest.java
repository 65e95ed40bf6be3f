package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The window before a simulated log that applies 100 writes every 10 ms. */
@Covers({"O14", "O15"})
class ConcurrencyLimiterTest {

  private static final long TICK_NS = 10_000_000;
  private static final long SECOND_NS = 100 * TICK_NS;
  private static final int CAPACITY = 100;

  private static final class Client {
    final long timeoutNs;
    long leavesAfterNs = Long.MAX_VALUE;
    int underWay;
    int answered;
    int refused;

    Client(long timeoutNs) {
      this.timeoutNs = timeoutNs;
    }
  }

  private record Write(Client client, long arrivedNs) {}

  private final ConcurrencyLimiters window = new ConcurrencyLimiters();
  private final ArrayDeque<Write> log = new ArrayDeque<>();
  private final Client client = new Client(SECOND_NS);
  private long nowNs;

  /** The least time that a write takes, as behind a slow link. */
  private long delayNs;

  private void apply(int capacity) {
    nowNs += TICK_NS;
    int completed = 0;
    for (; completed < capacity && hasCommitted(); completed++) {
      Write write = log.remove();
      write.client.underWay--;
      long tookNs = nowNs - write.arrivedNs;
      long timeoutNs = write.client.timeoutNs;
      boolean abandoned = tookNs > write.client.leavesAfterNs;
      if (tookNs > timeoutNs) {
        window.recordExpired(timeoutNs);
      } else {
        window.recordApplied(tookNs, timeoutNs, abandoned);
      }
      write.client.answered += abandoned || tookNs > timeoutNs ? 0 : 1;
    }
    if (completed > 0) {
      window.adjust(nowNs);
    }
    window.setPending(log.size());
  }

  private boolean hasCommitted() {
    return !log.isEmpty() && nowNs - log.element().arrivedNs >= delayNs;
  }

  private void send(Client sender, int writes) {
    for (int i = 0; i < writes; i++) {
      if (window.admits(0, sender.timeoutNs, nowNs)) {
        sender.underWay++;
        log.add(new Write(sender, nowNs));
        window.setPending(log.size());
      } else {
        sender.refused++;
      }
    }
  }

  private void run(int ticks, int arrivals, int capacity) {
    for (int tick = 0; tick < ticks; tick++) {
      apply(capacity);
      send(client, arrivals);
    }
  }

  @Test
  void underOverloadAndRetriesTheLogWorksForClientsThatStillWait() {
    run(300, 2 * CAPACITY, CAPACITY);
    run(1_700, 5 * CAPACITY, CAPACITY);
    assertThat(client.answered).isGreaterThan(2_000 * CAPACITY * 85 / 100);

    client.refused = 0;
    run(400, CAPACITY / 2, CAPACITY);
    run(1, 100 * CAPACITY, CAPACITY);
    assertThat(client.refused).as("afterwards, even of a burst").isZero();
  }

  @Test
  void atTwiceTheCapacityItClosesBeforeAnyWriteTimesOut() {
    run(500, 2 * CAPACITY, CAPACITY);
    assertThat(client.answered).as("all ticks but the first are full").isEqualTo(499 * CAPACITY);
  }

  @Test
  void aPatientClientIsAdmittedWhileAnImpatientOneIsRefused() {
    Client impatient = new Client(SECOND_NS / 5);
    Client patient = new Client(7 * SECOND_NS);
    for (int tick = 0; tick < 1_000; tick++) {
      apply(CAPACITY);
      send(impatient, 3 * CAPACITY);
      send(patient, 1);
    }
    assertThat(patient.refused).isZero();
    assertThat(impatient.refused).isPositive();
    assertThat(impatient.answered).isGreaterThan(1_000 * CAPACITY * 85 / 100);
  }

  @Test
  void clientsThatHaveLostMostOfTheirTimeOnTheWayAreAnswered() {
    client.leavesAfterNs = SECOND_NS / 5;
    run(1_000, 2 * CAPACITY, CAPACITY);
    assertThat(client.answered).isGreaterThan(1_000 * CAPACITY * 85 / 100);
  }

  @Test
  void aClientThatCancelsAtWillDoesNotDecideForOthersWithItsTimeout() {
    Client cancelling = new Client(SECOND_NS);
    cancelling.leavesAfterNs = TICK_NS;
    send(cancelling, 20 * CAPACITY);
    for (int tick = 0; tick < 1_000; tick++) {
      apply(CAPACITY);
      send(cancelling, CAPACITY - 1);
      send(client, 1);
    }
    assertThat(client.refused).isZero();
  }

  @Test
  void aLongQueueThatEndsInTimeIsNotRefused() {
    run(1, 90 * CAPACITY, CAPACITY);
    run(1_000, CAPACITY, CAPACITY);
    assertThat(client.refused).isZero();
  }

  @Test
  void aFewLateWritesDoNotLimitALaterBurst() {
    for (int i = 0; i < 5; i++) {
      run(1, 1, 0);
      run(80, 0, 0);
      run(1, 0, CAPACITY);
    }
    run(1, 10 * CAPACITY, CAPACITY);
    assertThat(client.refused).isZero();
  }

  @Test
  void anElectionUnderOrdinaryLoadIsNoOverload() {
    run(90, CAPACITY / 5, 0);
    run(500, CAPACITY / 5, CAPACITY);
    assertThat(client.refused).isZero();
  }

  @Test
  void oneStallOfAFullPipelineIsNoOverload() {
    run(1, 10 * CAPACITY, CAPACITY);
    run(100, CAPACITY, CAPACITY);
    run(80, 0, 0);
    run(100, CAPACITY, CAPACITY);
    assertThat(client.refused).isZero();
  }

  /** An import has 120 writes under way, and another client sends five a second. */
  private void importFor(int seconds, long delayMs, Client importer, Client other) {
    delayNs = TimeUnit.MILLISECONDS.toNanos(delayMs);
    importer.refused = 0;
    other.refused = 0;
    for (int tick = 0; tick < 100 * seconds; tick++) {
      apply(1);
      send(importer, 120 - importer.underWay);
      send(other, tick % 20 == 0 ? 1 : 0);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1_600, 2_400, 3_500})
  void theRefusalEndsWithItsCauseBehindTheSteadyQueueOfOthers(long usualDelayMs) {
    Client importer = new Client(20 * SECOND_NS);
    Client other = new Client(5 * SECOND_NS);
    importFor(20, usualDelayMs, importer, other);
    importFor(20, 5_400, importer, other);
    assertThat(other.refused).isPositive();

    importFor(20, usualDelayMs, importer, other);
    importFor(120, usualDelayMs, importer, other);

    assertThat(other.refused + importer.refused).isZero();
  }

  @ParameterizedTest
  @ValueSource(longs = {1_600, 2_400})
  void theRefusalEndsWithItsCauseInASteadyQueueOfTheSameTimeout(long usualDelayMs) {
    Client importer = new Client(5 * SECOND_NS);
    importFor(20, 5_400, importer, importer);
    assertThat(importer.refused).isPositive();

    importFor(60, usualDelayMs, importer, importer);
    importFor(120, usualDelayMs, importer, importer);

    assertThat(importer.refused).isZero();
  }

  @Test
  void noProbeOfALastingOverloadMissesADeadline() {
    run(15_000, 2 * CAPACITY, CAPACITY);

    assertThat(client.answered).isEqualTo(14_999 * CAPACITY);
  }

  @Test
  void probesCostLittleWhenClientsHaveLessTimeThanTheMemberSees() {
    client.leavesAfterNs = 2 * SECOND_NS / 5;

    run(15_000, 2 * CAPACITY, CAPACITY);

    assertThat(client.answered).isGreaterThan(15_000 * CAPACITY * 95 / 100);
  }
}
