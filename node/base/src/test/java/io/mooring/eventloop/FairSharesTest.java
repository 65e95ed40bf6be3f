package io.mooring.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.eventloop.FairShares.Margin;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Clients may hold 128 MiB, and 100 connections. */
@Covers("O24")
class FairSharesTest {

  private static final long MIB = 1 << 20;

  private final MemoryLedger ledger = new MemoryLedger(256 * MIB);
  private final MemoryAccount watchers = ledger.account(MemoryUse.WATCHERS);
  private final ClientShares shares = new ClientShares(ledger, () -> 100);
  private final AtomicLong revisionBytes = new AtomicLong();
  private final List<String> evicted = new ArrayList<>();

  FairSharesTest() {
    ledger.lendIdle(MemoryUse.REVISION, revisionBytes::get);
    ledger.lendIdle(MemoryUse.CATALOGUE, () -> 0);
  }

  private Holder from(String address) {
    return shares.connect(address, 7);
  }

  private @Nullable Hold take(Holder holder, long bytes, String name) {
    return holder.tryHold(watchers, bytes, Runnable::run, () -> evicted.add(name));
  }

  /** Takes mebibytes until one is refused, and returns their number. */
  private int fill(Holder holder, String name) {
    int count = 0;
    while (take(holder, MIB, name + count) != null) {
      count++;
    }
    return count;
  }

  private @Nullable Hold connect(String address, String name) {
    return from(address).tryHold(Resource.CONNECTIONS, Runnable::run, () -> evicted.add(name));
  }

  @Test
  void oneClientMayUseAllThatIsFreeAndThenLosesItsNewestToAnother() {
    Holder leak = from("a");
    assertThat(fill(leak, "leak")).isEqualTo(128);
    assertThat(evicted).isEmpty();

    assertThat(take(from("b"), 2 * MIB, "other")).isNotNull();

    assertThat(evicted).containsExactly("leak127", "leak126");
    assertThat(fill(leak, "again")).isZero();
    assertThat(watchers.usedBytes()).isEqualTo(128 * MIB);
    assertThat(watchers.refusals()).isEqualTo(2);
  }

  @Test
  void sharesAreEqualByUserThenAddressThenConnection() {
    fill(from("a").as("shop"), "shop");

    assertThat(fill(from("a").as("pay"), "pay")).isEqualTo(64);
    evicted.clear();
    assertThat(fill(from("b").as("pay"), "pay")).isEqualTo(32);
    assertThat(fill(from("b").as("pay"), "pay")).isEqualTo(16);
    assertThat(evicted).hasSize(48).allMatch(name -> name.startsWith("pay"));
  }

  @Test
  void whatAConnectionHeldBeforeItsLoginGoesToItsFirstUser() {
    Holder proxy = from("a");
    fill(proxy, "early");
    proxy.as("shop");

    assertThat(take(proxy.as("pay"), MIB, "pay")).isNotNull();

    assertThat(evicted).containsExactly("early127");
    FairShares.Usage usage = shares.of(Resource.MEMORY).usage();
    assertThat(usage.largest()).isEqualTo("the user shop at a (port 7)");
    assertThat(usage.heldByLargest()).isEqualTo(127 * MIB);
  }

  @Test
  void theLargestHolderCanStillMakeCallsAndThenRenewLeases() {
    Holder leak = from("a");
    fill(leak, "leak");

    MemoryAccount calls = ledger.account(MemoryUse.CALLS);
    assertThat(leak.tryHold(calls, 4 * MIB, Margin.CALL, Runnable::run, () -> {})).isNotNull();
    assertThat(leak.tryHold(calls, MIB, Margin.CALL, Runnable::run, () -> {})).isNull();
    assertThat(leak.tryHold(calls, MIB, Margin.RENEWAL, Runnable::run, () -> {})).isNotNull();
    shares.check(0);
    assertThat(evicted).isEmpty();
  }

  @Test
  void leakedConnectionsGoBeforeOneThatRenewsLeases() {
    IntStream.range(0, 99).forEach(i -> connect("a", "leak" + i));
    Objects.requireNonNull(connect("a", "renewing")).spare();

    assertThat(connect("a", "more")).isNull();
    assertThat(connect("b", "other")).isNotNull();
    assertThat(evicted).containsExactly("leak98");
  }

  @Test
  void tooManyOrdinaryClientsDoNotDisplaceEachOther() {
    for (int i = 0; i < 4_096; i++) {
      assertThat(take(from("a" + i).as("fleet"), 32 << 10, "instance")).isNotNull();
    }

    assertThat(take(from("late"), 8 << 10, "late")).isNull();
    assertThat(evicted).isEmpty();
  }

  @Test
  void aLeakGivesWayAlthoughAFleetOfSmallClientsHoldsMore() {
    for (int i = 0; i < 2_560; i++) {
      take(from("a" + i).as("fleet"), 32 << 10, "instance");
    }
    assertThat(fill(from("b"), "leak")).isEqualTo(48);

    assertThat(take(from("c"), MIB, "other")).isNotNull();
    assertThat(evicted).containsExactly("leak47");
  }

  @Test
  void aGrowingStoreTakesItsMemoryFromTheLargestHolder() {
    take(from("b"), 10 * MIB, "other");
    Holder large = from("a");
    Objects.requireNonNull(take(large, MIB, "renewals")).spare();
    fill(large, "large");

    revisionBytes.set(85 * MIB);
    shares.check(0);

    assertThat(ledger.lastingCapacityBytes()).isLessThan(60 * MIB);
    assertThat(ledger.lastingCapacityBytes() - watchers.usedBytes()).isBetween(0L, MIB);
    assertThat(evicted).allMatch(name -> name.startsWith("large"));
  }

  @Test
  void unreadRepliesDoNotCostAModestHolderItsWatchers() {
    take(from("a"), 20 * MIB, "modest");
    ledger.account(MemoryUse.REPLIES).acquire(200 * MIB);

    assertThat(take(from("b"), MIB, "other")).isNull();
    assertThat(evicted).isEmpty();
    assertThat(ledger.account(MemoryUse.REPLIES).shortages()).isPositive();
  }

  @Test
  void anEvictionIsDroppedIfItsOwnerHasClosedTheHoldMeanwhile() {
    List<Runnable> loop = new ArrayList<>();
    Hold all =
        Objects.requireNonNull(
            from("a").tryHold(watchers, 128 * MIB, loop::add, () -> evicted.add("all")));
    take(from("b"), MIB, "other");

    all.close();
    loop.get(0).run();

    assertThat(evicted).isEmpty();
    assertThat(watchers.usedBytes()).isEqualTo(MIB);
  }

  @Test
  void loopsThatTakeAndEvictAtOnceStayWithinTheCapacityAndLeaveNothing() {
    IntStream.range(0, 4)
        .mapToObj(seed -> CompletableFuture.runAsync(() -> churn(new Random(seed))))
        .toList()
        .forEach(CompletableFuture::join);

    assertThat(shares.of(Resource.MEMORY).usage().evictions()).isPositive();
    assertThat(shares.of(Resource.MEMORY).usage().largest()).isEmpty();
    assertThat(watchers.usedBytes()).isZero();
  }

  private void churn(Random random) {
    List<Hold> holds = new ArrayList<>();
    Holder holder = from("a");
    for (int i = 0; i < 3_000; i++) {
      switch (random.nextInt(10)) {
        case 0 -> holder = from("a" + random.nextInt(5));
        case 1 -> holder = holder.as("user" + random.nextInt(3));
        default -> {}
      }
      Hold hold = holder.tryHold(watchers, 1 + random.nextLong(MIB), Runnable::run, () -> {});
      if (hold != null) {
        holds.add(hold);
        holds.get(random.nextInt(holds.size())).spare();
        holds.get(random.nextInt(holds.size())).close();
      }
      assertThat(watchers.usedBytes()).isLessThanOrEqualTo(128 * MIB);
    }
    holds.forEach(Hold::close);
  }
}
