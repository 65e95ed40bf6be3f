package io.mooring.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientShares.Margin;
import io.mooring.eventloop.ClientShares.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Beside a small store, clients may hold 96 MiB, and 110 connections. */
@Covers("O24")
class FairSharesTest {

  private static final long MIB = 1 << 20;
  private static final long HEAP_BYTES = 192 * MIB;
  private static final long CAPACITY_BYTES = 96 * MIB;
  private static final long STEP_BYTES = 1 << 10;

  private final MemoryLedger ledger = new MemoryLedger(HEAP_BYTES);
  private final MemoryAccount watchers = ledger.account(MemoryUse.WATCHERS);
  private final MemoryAccount connections = ledger.account(MemoryUse.CONNECTIONS);
  private final MemoryAccount calls = ledger.account(MemoryUse.CALLS);
  private final MemoryAccount replies = ledger.account(MemoryUse.REPLIES);
  private final ClientShares shares = new ClientShares(ledger, () -> 110);
  private final AtomicLong revisionBytes = new AtomicLong();
  private final AtomicLong catalogueBytes = new AtomicLong();

  FairSharesTest() {
    ledger.lendRevision(revisionBytes::get, 0);
    ledger.lendIdle(MemoryUse.CATALOGUE, catalogueBytes::get);
  }

  private ClientIdentity from(String address) {
    return shares.connect(address, 7);
  }

  /** Returns how often a request succeeds before it is refused. */
  private static int untilRefused(BooleanSupplier request) {
    int count = 0;
    while (request.getAsBoolean()) {
      count++;
    }
    return count;
  }

  /** Creates watchers until one is refused, and returns their size in MiB. */
  private long fill(ClientIdentity holder) {
    return Math.round(untilRefused(() -> holder.tryAcquire(watchers, STEP_BYTES)) / 1024.0);
  }

  private void growStoreAndCatalogue() {
    ledger.reclaim(true, 0);
    revisionBytes.set(MemoryUse.REVISION.limitBytes(HEAP_BYTES));
    catalogueBytes.set(MemoryUse.CATALOGUE.limitBytes(HEAP_BYTES));
    ledger.reclaim(true, 1);
  }

  @Test
  void eachScopeIsRefusedBeforeTheOneAroundIt() {
    long capacity = shares.capacity(Resource.MEMORY);
    fill(from("a").withUser("shop"));
    assertThat(watchers.usedBytes()).isCloseTo(capacity * 7 / 8, aStep());
    assertThat(shares.largestHolder(Resource.MEMORY)).isEqualTo("user shop at a (port 7)");
    fill(from("a").withUser("shop"));
    assertThat(watchers.usedBytes()).isCloseTo(capacity * 11 / 12, aStep());
    fill(from("b").withUser("shop"));
    assertThat(watchers.usedBytes()).isCloseTo(capacity * 15 / 16, aStep());

    assertThat(fill(from("c").withUser("shop"))).isZero();
    assertThat(fill(from("a").withUser("pay"))).isEqualTo(5);
    assertThat(watchers.rejections()).isEqualTo(5);
  }

  private static Offset<Long> aStep() {
    return Offset.offset(2 * STEP_BYTES);
  }

  /** Has hosts repeat a request in turns, until all of them are refused. */
  private void leakTogether(int hosts, Predicate<ClientIdentity> request) {
    List<ClientIdentity> leaking = new ArrayList<>();
    for (int i = 0; i < hosts; i++) {
      leaking.add(from("leak" + i).withUser("shop"));
    }
    while (!leaking.isEmpty()) {
      leaking.removeIf(request.negate());
    }
  }

  private void assertSmallHostsAndOtherUsersGetWatchers() {
    for (int i = 0; i < 20; i++) {
      ClientIdentity small = from("small" + i).withUser("shop");
      for (int watcher = 0; watcher < 10; watcher++) {
        assertThat(small.tryAcquire(watchers, STEP_BYTES)).isTrue();
      }
    }
    assertThat(from("other").withUser("pay").tryAcquire(watchers, MIB)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 30, 500})
  void smallHostsAreAdmittedUnderTheUserOfReplicasThatLeak(int replicas) {
    leakTogether(replicas, leak -> leak.tryAcquire(watchers, 8 * STEP_BYTES));

    assertSmallHostsAndOtherUsersGetWatchers();
  }

  @Test
  void smallHostsAreAdmittedAfterReplicasHaveLeakedOneByOne() {
    for (int i = 0; i < 20; i++) {
      fill(from("leak" + i).withUser("shop"));
    }

    assertSmallHostsAndOtherUsersGetWatchers();
  }

  @Test
  @Covers("G9")
  void anyNumberOfSmallHostsLeavesMemoryToOtherUsers() {
    AtomicLong hosts = new AtomicLong();
    untilRefused(
        () -> from("a" + hosts.incrementAndGet()).withUser("shop").tryAcquire(watchers, 32 << 10));

    assertThat(from("b").withUser("pay").tryAcquire(watchers, MIB)).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"WAITING_QUERIES", "CATALOGUE_STREAMS"})
  @Covers("G9")
  void aSmallHostGetsAPlaceInTheNamespaceOfALeak(Resource resource) {
    leakTogether(3, leak -> leak.withNamespace("blue").tryAcquire(resource));

    assertThat(shares.totalUsage(resource)).isEqualTo(shares.capacity(resource));
    assertThat(from("small").withUser("shop").withNamespace("blue").tryAcquire(resource)).isTrue();
    assertThat(from("other").withUser("pay").withNamespace("green").tryAcquire(resource)).isTrue();
  }

  @Test
  void unreadRepliesOfSeveralHostsLeaveMemoryWithinThePartForReads() {
    double forReads = 15.0 / 16;
    leakTogether(3, leak -> leak.tryAcquireReply(replies, 8 * STEP_BYTES, forReads));

    assertThat(from("small").withUser("shop").tryAcquireReply(replies, 100_000, forReads)).isTrue();
    assertThat(from("other").withUser("pay").tryAcquireReply(replies, 100_000, forReads)).isTrue();
  }

  @Test
  void aLargeHolderStillGrowsBesideALeak() {
    ClientIdentity apiServer = from("b");
    assertThat(apiServer.tryAcquire(watchers, 30 * MIB)).isTrue();

    fill(from("a"));

    assertThat(fill(apiServer)).isEqualTo(3);
  }

  @Test
  void aHostThatLeaksConnectionsStillGetsCallsAndWatchers() {
    ClientIdentity neighbour = from("a");
    untilRefused(() -> from("a").tryAcquire(connections, ClientShares.CONNECTION_BYTES));

    assertThat(neighbour.tryAcquire(calls, MIB, Margin.CALL)).isTrue();
    assertThat(neighbour.tryAcquire(watchers, MIB)).isTrue();
    assertThat(from("b").tryAcquire(connections, MIB)).isTrue();
  }

  @Test
  void smallClientsMayTakeAllAndStillMakeCallsAndThenRenewLeases() {
    AtomicLong hosts = new AtomicLong();
    untilRefused(() -> from("a" + hosts.incrementAndGet()).tryAcquire(watchers, 32 << 10));
    assertThat(shares.capacity(Resource.MEMORY) - watchers.usedBytes()).isLessThan(32 << 10);

    assertThat(from("a1").tryAcquire(calls, 2 * MIB, Margin.CALL)).isTrue();
    assertThat(from("a2").tryAcquire(calls, MIB, Margin.CALL)).isFalse();
    assertThat(from("a2").tryAcquire(calls, MIB, Margin.RENEWAL)).isTrue();
  }

  @Test
  void aLoneAddressGetsTheWholeLimitOfANumberAndOthersFindPlacesBesideIt() {
    assertThat(untilRefused(() -> from("proxy").tryAcquire(Resource.CONNECTIONS))).isEqualTo(110);

    AtomicLong hosts = new AtomicLong();
    assertThat(
            untilRefused(
                () -> from("a" + hosts.incrementAndGet()).tryAcquire(Resource.CONNECTIONS)))
        .isEqualTo(10);
  }

  @Test
  void smallClientsDoNotExceedTheLimitOfANumber() {
    AtomicLong hosts = new AtomicLong();
    assertThat(
            untilRefused(
                () -> from("a" + hosts.incrementAndGet()).tryAcquire(Resource.CONNECTIONS)))
        .isEqualTo(110);
  }

  @Test
  @Covers("G9")
  void aNamespaceLeavesBlockingQueriesToOthersBehindItsProxyAndOnItsHosts() {
    Resource queries = Resource.WAITING_QUERIES;
    List<ClientIdentity> blue = new ArrayList<>();
    for (int hosts : new int[] {1, 1_000}) {
      for (ClientIdentity next = from("a0").withNamespace("blue"); next.tryAcquire(queries); ) {
        blue.add(next);
        next = from("a" + blue.size() % hosts).withNamespace("blue");
      }
      // Small hosts get a part of the five places that the namespace leaves free.
      assertThat(blue).hasSize((int) shares.capacity(queries) + (hosts == 1 ? 0 : 3));

      ClientIdentity shop = from("a0").withNamespace("shop");
      assertThat(shop.tryAcquire(queries)).isTrue();
      shop.release(queries);
      blue.forEach(holder -> holder.release(queries));
      blue.clear();
    }
  }

  @Test
  void unreadRepliesLeaveMemoryForTheRepliesAndWatchersOfOthers() {
    ClientIdentity reader = from("a");
    untilRefused(() -> reader.tryAcquireReply(replies, STEP_BYTES, 1));

    assertThat(replies.usedBytes()).isCloseTo(replies.capacityBytes() * 7 / 8, aStep());
    assertThat(replies.shortages()).as("which closes slow readers").isPositive();
    assertThat(from("a").tryAcquireReply(replies, MIB, 1)).isTrue();
    assertThat(from("b").tryAcquire(watchers, MIB)).isTrue();
  }

  @Test
  @Covers("J4")
  void aGrowingStoreLeavesClientsWhatTheyHoldAndLearnsWhatIsMissing() {
    ClientIdentity leak = from("a");
    long leakedBytes = fill(leak) * MIB;

    growStoreAndCatalogue();

    assertThat(fill(leak)).isZero();
    assertThat(from("b").tryAcquire(watchers, MIB)).as("a newcomer").isTrue();
    assertThat(ledger.account(MemoryUse.RAFT_INBOX).tryAcquire(4 * MIB)).as("writes").isTrue();
    assertThat(ledger.lentBytes(MemoryUse.REVISION))
        .isGreaterThan(leakedBytes - ledger.poolBytes());

    leak.release(watchers, watchers.usedBytes() - MIB);
    ledger.reclaim(true, 2);
    assertThat(ledger.lentBytes(MemoryUse.REVISION)).isZero();
    assertThat(shares.capacity(Resource.MEMORY)).isLessThan(CAPACITY_BYTES / 2);
  }

  @Test
  @Covers("G7")
  void onlyARevisionThatAdmissionWouldRejectCostsTheLargestConnectionItsMemory() {
    ClientIdentity small = from("a");
    assertThat(small.tryAcquire(watchers, MIB)).isTrue();
    ClientIdentity leak = from("b");
    assertThat(leak.tryAcquire(calls, MIB / 2)).isTrue();
    ClientIdentity user = leak.withUser("shop");
    fill(user);
    growStoreAndCatalogue();
    long limitBytes = MemoryUse.REVISION.limitBytes(HEAP_BYTES);

    assertThat(shares.excessBytes(limitBytes - ledger.lentBytes(MemoryUse.REVISION))).isZero();
    long excessBytes = shares.excessBytes(limitBytes);
    assertThat(excessBytes).isPositive();
    assertThat(shares.largestConnections(excessBytes)).containsExactly(leak.connectionId());

    user.release(watchers, watchers.usedBytes() - MIB);
    ledger.reclaim(true, 2);
    fill(from("b"));
    assertThat(shares.excessBytes(limitBytes)).as("after reconnecting").isZero();
  }

  @Test
  void besideALargeStoreALoneClientGetsTheWholePool() {
    growStoreAndCatalogue();

    fill(from("a"));

    assertThat(watchers.usedBytes()).isCloseTo(ledger.poolBytes(), aStep());
    assertThat(from("b").tryAcquire(watchers, MIB)).isTrue();
  }

  @Test
  @Covers("J4")
  void aMemberThatDoesNotFollowTheLogLendsNoMore() {
    ClientIdentity client = from("a");
    assertThat(client.tryAcquire(watchers, 56 * MIB)).isTrue();
    ledger.reclaim(true, 0);
    long capacity = shares.capacity(Resource.MEMORY);

    ledger.reclaim(false, TimeUnit.SECONDS.toNanos(3));
    assertThat(shares.capacity(Resource.MEMORY)).as("in a burst of writes").isEqualTo(capacity);
    ledger.reclaim(false, TimeUnit.SECONDS.toNanos(30));
    assertThat(shares.capacity(Resource.MEMORY)).isCloseTo(64 * MIB, aStep());
    ledger.reclaim(true, TimeUnit.SECONDS.toNanos(31));
    assertThat(shares.capacity(Resource.MEMORY)).isEqualTo(capacity);
  }

  @Test
  void loopsThatAcquireAtOnceStayWithinTheCapacityAndLeaveNothing() {
    IntStream.range(0, 4)
        .mapToObj(seed -> CompletableFuture.runAsync(() -> churn(new Random(seed))))
        .toList()
        .forEach(CompletableFuture::join);

    assertThat(watchers.rejections()).isPositive();
    assertThat(shares.totalUsage(Resource.MEMORY)).isZero();
    assertThat(watchers.usedBytes()).isZero();
  }

  private void churn(Random random) {
    List<Runnable> releases = new ArrayList<>();
    for (int i = 0; i < 3_000; i++) {
      ClientIdentity holder = from("a" + random.nextInt(5)).withUser("user" + random.nextInt(3));
      long bytes = 1 + random.nextLong(MIB);
      if (holder.tryAcquire(watchers, bytes)) {
        releases.add(() -> holder.release(watchers, bytes));
      }
      if (!releases.isEmpty() && random.nextBoolean()) {
        releases.remove(random.nextInt(releases.size())).run();
      }
      assertThat(watchers.usedBytes()).isLessThanOrEqualTo(CAPACITY_BYTES);
    }
    releases.forEach(Runnable::run);
  }
}
