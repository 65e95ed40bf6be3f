package io.mooring.admission;

import static io.mooring.machine.Commands.grant;
import static io.mooring.machine.Commands.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.base.BackPressure.Reason;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many writes arrive before the first of them is applied. */
class BurstAdmissionTest extends AdmissionFixture {

  private static final int LIMIT_KEYS = 4_000;
  private static final long LEASE = 7;

  private final Queue<Runnable> proposed = new ArrayDeque<>();
  private int keyCount;

  @BeforeEach
  void open() {
    open(heapEngine(), LIMIT_KEYS * CostEstimate.deleteHeapBytes("k/00000".length(), true));
    apply(grant(LEASE, 60));
  }

  @Override
  public Future<Outcome> propose(Loop caller, Command command, long deadlineNs) {
    Promise<Outcome> outcome = caller.promise();
    proposed.add(() -> outcome.complete(apply(command)));
    return outcome.future();
  }

  private List<Future<Outcome>> burst(int commands, int putsEach, long leaseId) {
    List<Future<Outcome>> outcomes = new ArrayList<>();
    for (int i = 0; i < commands; i++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int k = 0; k < putsEach; k++) {
        Command put = put(String.format(Locale.ROOT, "k/%05d", keyCount++), new byte[0], leaseId);
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.getPut()));
      }
      outcomes.add(send(Command.newBuilder().setTxn(txn).build()));
    }
    return outcomes;
  }

  private void applyAll() {
    while (!proposed.isEmpty()) {
      proposed.remove().run();
      scheduler.runReady();
    }
  }

  private long storedKeys() {
    return view().engine().base().state().keyCount();
  }

  @Test
  @Covers({"M16", "G7"})
  void transactionsUnderWayDoNotTakeALeaseBeyondTheLimit() {
    for (int round = 0; round < 8; round++) {
      List<Future<Outcome>> outcomes = burst(100, 16, LEASE);
      applyAll();
      assertThat(outcomes).allMatch(Future::isComplete);
    }
    assertThat(storedKeys()).isBetween(LIMIT_KEYS * 3L / 4, (long) LIMIT_KEYS);
  }

  @Test
  @Covers("M16")
  void singlePutsToALargeLeaseWaitAndStopAtTheLimit() {
    burst(LIMIT_KEYS / 3, 1, LEASE);
    applyAll();
    burst(LIMIT_KEYS / 8, 1, LEASE);
    applyAll();

    List<Future<Outcome>> outcomes = burst(LIMIT_KEYS, 1, LEASE);
    applyAll();

    assertThat(outcomes.subList(0, LIMIT_KEYS / 4)).allMatch(Future::succeeded);
    assertThat(outcomes.get(LIMIT_KEYS - 1).cause()).hasMessageContaining("use another lease");
    assertThat(storedKeys()).isLessThanOrEqualTo(LIMIT_KEYS);
  }

  @Test
  @Covers("G7")
  void transactionsBeyondTheirHeapAreRefusedUntilOthersEnd() {
    List<Future<Outcome>> outcomes = burst(20, 128, 0);
    assertThat(proposed).hasSize(6);
    assertThat(outcomes.get(19).cause()).hasMessage(EtcdError.TOO_MANY_REQUESTS.text());
    assertThat(burst(1, 3, 0).get(0).isComplete()).as("a short one is proposed").isFalse();

    applyAll();
    burst(20, 128, 0);
    assertThat(proposed).hasSize(6);
  }

  @ParameterizedTest
  @CsvSource({"TRANSACTIONS, 128, 0", "LARGE_LEASE, 16, " + LEASE})
  void theRefusalEndsWithItsCause(Reason reason, int putsEach, long leaseId) {
    List<Future<Outcome>> stalled = burst(20, putsEach, leaseId);
    scheduler.advance(TimeUnit.SECONDS.toNanos(6));
    applyAll();
    assertThat(stalled.get(19).cause()).isSameAs(reason.exception());

    for (int round = 0; round < 10; round++) {
      List<Future<Outcome>> ordinary = burst(5, putsEach, leaseId);
      applyAll();
      assertThat(ordinary).allMatch(Future::succeeded);
    }
  }
}
