package io.mooring.base;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryUse.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@Covers("J4")
class MemoryLedgerTest {

  private static final long MIB = 1 << 20;

  private static final List<MemoryUse> BORROWERS =
      Stream.of(MemoryUse.values()).filter(use -> use.kind() != Kind.SET_ASIDE).toList();

  private final MemoryLedger ledger = new MemoryLedger(256 * MIB);

  /** Acquires all that an account can get. */
  private static void fill(MemoryAccount account) {
    for (long bytes = 1L << 40; bytes > 0; bytes /= 2) {
      account.tryAcquire(bytes);
    }
  }

  private static long usedBytes(MemoryLedger ledger) {
    return Stream.of(MemoryUse.values()).mapToLong(ledger::usedBytes).sum();
  }

  @Test
  void allAccountsTogetherFitEachHeapInWhateverOrderTheyFill() {
    Random random = new Random(1);
    for (long heap = 32 * MIB;
        heap <= 64L << 30;
        heap += heap / (Long.bitCount(heap) == 1 ? 2 : 3)) {
      for (int round = 0; round < 10; round++) {
        MemoryLedger full = new MemoryLedger(heap);
        long catalogueBytes = random.nextLong(MemoryUse.CATALOGUE.limitBytes(heap));
        full.lendIdle(MemoryUse.CATALOGUE, () -> catalogueBytes);
        List<MemoryUse> order = new ArrayList<>(BORROWERS);
        Collections.shuffle(order, random);
        order.forEach(use -> fill(full.account(use)));
        assertThat(usedBytes(full))
            .as("%d bytes, %s", heap, order)
            .isBetween(heap / 8 * 7, heap - heap / 16);
        assertThat(order)
            .allMatch(use -> full.usedBytes(use) >= full.account(use).guaranteedBytes());
      }
    }
  }

  @Test
  void accountsThatBorrowAtTheSameTimeDoNotOverdrawThePool() {
    List<CompletableFuture<Void>> borrowing =
        BORROWERS.stream()
            .map(ledger::account)
            .map(account ->
                CompletableFuture.runAsync(() -> {
                  for (int i = 0; i < 2_000; i++) {
                    account.tryAcquire(10_000);
                  }
                }))
            .toList();
    borrowing.forEach(CompletableFuture::join);
    assertThat(usedBytes(ledger)).isLessThanOrEqualTo(ledger.totalBytes());
  }

  @Test
  void fromThreeGibibytesOnEachTransientAccountAloneReachesItsLimit() {
    for (long heap = 3L << 30; heap <= 64L << 30; heap *= 2) {
      for (MemoryUse use :
          BORROWERS.stream().filter(use -> use.kind() == Kind.TRANSIENT).toList()) {
        assertThat(new MemoryLedger(heap).account(use).tryAcquire(use.limitBytes(heap)))
            .as("%s of %d", use, heap)
            .isTrue();
      }
    }
  }

  @Test
  void whatIsSetAsideIsLentWhileItIsIdle() {
    MemoryAccount watchers = ledger.account(MemoryUse.WATCHERS);
    long withoutLoan = watchers.capacityBytes();
    AtomicLong catalogueBytes = new AtomicLong();
    ledger.lendIdle(MemoryUse.CATALOGUE, catalogueBytes::get);

    assertThat(watchers.capacityBytes()).isEqualTo(withoutLoan + 30 * MIB);
    catalogueBytes.set(32 * MIB);
    assertThat(watchers.capacityBytes()).isEqualTo(withoutLoan);
    catalogueBytes.set(1024 * MIB);
    assertThat(watchers.capacityBytes())
        .as("beside a lender above its limit")
        .isBetween(MIB, 8 * MIB);
  }

  @Test
  void aLenderThatGrowsShrinksCachesAndClosesSlowReaders() {
    AtomicLong revisionBytes = new AtomicLong();
    ledger.lendIdle(MemoryUse.REVISION, revisionBytes::get);
    BoundedCache cache = new BoundedCache(ledger.account(MemoryUse.HTTP_CACHE));
    for (int i = 0; i < 20; i++) {
      cache.put(i, i, MIB);
    }
    MemoryAccount replies = ledger.account(MemoryUse.REPLIES);
    assertThat(replies.tryAcquire(60 * MIB)).isTrue();
    ledger.reclaim(true, 0);
    assertThat(replies.shortages()).isZero();

    revisionBytes.set(85 * MIB);
    ledger.reclaim(true, 0);

    assertThat(cache.bytes()).isLessThan(MIB);
    assertThat(replies.shortages()).isOne();
  }

  @Test
  void clientsCanStillConnectWhenOthersHaveEmptiedThePool() {
    BORROWERS.stream()
        .filter(use -> use.kind() != Kind.ESSENTIAL)
        .forEach(use -> fill(ledger.account(use)));
    MemoryAccount connections = ledger.account(MemoryUse.CONNECTIONS);
    assertThat(connections.tryAcquire(connections.guaranteedBytes() + MIB)).isTrue();
  }

  @Test
  void aCacheYieldsAndThenTheBorrowersLearnOfTheShortage() {
    BoundedCache cache = new BoundedCache(ledger.account(MemoryUse.HTTP_CACHE));
    for (int i = 0; i < 20; i++) {
      cache.put(i, i, MIB);
    }
    MemoryAccount replies = ledger.account(MemoryUse.REPLIES);
    assertThat(replies.tryAcquire(replies.maxCapacityBytes())).isTrue();
    assertThat(cache.bytes()).isLessThan(MIB);
    assertThat(replies.shortages()).isZero();

    assertThat(ledger.account(MemoryUse.WATCHERS).tryAcquire(MIB)).isFalse();
    assertThat(replies.shortages()).isEqualTo(1);
    assertThat(ledger.account(MemoryUse.LARGE_HTTP).shortages()).as("has not borrowed").isZero();
  }

  @Test
  void aSubaccountHasItsOwnLimitAndThatOfItsParent() {
    MemoryAccount parent = new MemoryAccount(3 * MIB);
    MemoryAccount first = parent.subaccount(2 * MIB);
    MemoryAccount second = parent.subaccount(2 * MIB);
    assertThat(first.tryAcquire(100)).isTrue();
    assertThat(parent.usedBytes()).as("small amounts stay off the shared counter").isZero();
    assertThat(first.tryAcquire(2 * MIB)).isFalse();
    assertThat(first.tryAcquire(2 * MIB - 100)).isTrue();
    assertThat(second.tryAcquire(2 * MIB)).isFalse();
    assertThat(second.tryAcquireOrIfEmpty(4 * MIB)).isTrue();
    assertThat(second.tryAcquireOrIfEmpty(1)).isFalse();
    first.release(2 * MIB);
    second.release(4 * MIB);
    assertThat(parent.usedBytes()).isZero();
  }

  @Test
  void aFractionLeavesTheRestToOthers() {
    MemoryAccount replies = new MemoryAccount(800);
    assertThat(replies.tryAcquire(700, 7.0 / 8)).isTrue();
    assertThat(replies.tryAcquire(1, 7.0 / 8)).isFalse();
    assertThat(replies.tryAcquire(100)).isTrue();
    assertThat(replies.tryAcquire(1)).isFalse();
    assertThat(replies.exceeds(0.75)).isTrue();
  }

  /** A refused large share must not count, even for a moment, or a small one could be refused. */
  @Test
  void aRefusedShareDoesNotAffectOthers() {
    MemoryAccount budget = new MemoryAccount(1_000_000);
    AtomicBoolean ended = new AtomicBoolean();
    CompletableFuture<Boolean> large =
        CompletableFuture.supplyAsync(() -> {
          boolean taken = false;
          while (!ended.get()) {
            taken |= budget.tryAcquire(2_000_000);
          }
          return taken;
        });
    int refused = 0;
    for (int i = 0; i < 2_000_000; i++) {
      if (budget.tryAcquire(10)) {
        budget.release(10);
      } else {
        refused++;
      }
    }
    ended.set(true);
    assertThat(large.join()).isFalse();
    assertThat(refused).isZero();
    assertThat(budget.usedBytes()).isZero();
  }
}
