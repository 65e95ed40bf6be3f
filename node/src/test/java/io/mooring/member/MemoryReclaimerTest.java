package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.ClientShares.Resource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Many small clients use all the memory that they can get, on a member with a growing store. */
class MemoryReclaimerTest {

  private static final long MIB = 1 << 20;
  private static final long CLIENT_BYTES = MIB / 4;

  private final MemoryLedger ledger = new MemoryLedger(512 * MIB);
  private final MemoryAccount watchers = ledger.account(MemoryUse.WATCHERS);
  private final ClientShares shares = new ClientShares(ledger, () -> 100_000);
  private final Deque<ClientIdentity> clients = new ArrayDeque<>();
  private long nowNs;
  private long tableBytes = 60 * MIB;
  private int connections;
  private int disconnects;
  private final MemoryReclaimer reclaimer =
      new MemoryReclaimer(shares, this::disconnect, () -> tableBytes, () -> nowNs);

  @BeforeEach
  void fill() {
    ledger.lendRevision(() -> tableBytes, 0);
    connectUntilRejected();
    check();
  }

  @Test
  void anAbsenceWithoutWritesDisconnectsNobody() {
    nowNs += TimeUnit.SECONDS.toNanos(11);
    check();
    assertThat(disconnects).isZero();
  }

  @Test
  void catchingUpNeedsMoreRoomThanTheSameGrowthOtherwise() {
    tableBytes += 15 * MIB;
    check();
    assertThat(disconnects).isZero();

    nowNs += TimeUnit.SECONDS.toNanos(11);
    tableBytes += 20 * MIB;
    assertThat(shares.excessBytes(tableBytes)).isZero();
    check();
    assertThat(disconnects).isPositive();
  }

  @Test
  void disconnectedClientsCannotBorrowTheMemoryAgain() {
    tableBytes += 60 * MIB;
    check();
    assertThat(disconnects).isPositive();
    assertThat(shares.totalUsage(Resource.MEMORY)).isLessThan(shares.capacity(Resource.MEMORY));

    disconnects = 0;
    check();
    connectUntilRejected();
    check();
    assertThat(disconnects).isZero();
  }

  private void check() {
    ledger.reclaim(true, nowNs);
    reclaimer.check(true);
  }

  private void connectUntilRejected() {
    while (true) {
      ClientIdentity client = shares.connect("host-" + ++connections, 1);
      if (!client.tryAcquire(watchers, CLIENT_BYTES)) {
        return;
      }
      clients.add(client);
    }
  }

  private void disconnect(long bytes) {
    for (long released = 0; released < bytes; released += CLIENT_BYTES) {
      clients.remove().release(watchers, CLIENT_BYTES);
      disconnects++;
    }
  }
}
