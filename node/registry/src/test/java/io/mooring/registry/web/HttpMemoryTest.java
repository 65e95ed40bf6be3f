package io.mooring.registry.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.ClientShares;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Small requests may have 2 MiB, large ones 6, waiting ones 4, and the cache 8. */
@Covers("G7")
class HttpMemoryTest {

  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;

  private final MemoryLedger ledger =
      new MemoryLedger(
          1L << 30,
          Map.of(
              MemoryUse.SMALL_HTTP,
              2L * MIB,
              MemoryUse.LARGE_HTTP,
              6L * MIB,
              MemoryUse.WAITING_QUERIES,
              4L * MIB,
              MemoryUse.HTTP_CACHE,
              8L * MIB));
  private final HttpMemory budget = new HttpMemory(ledger);
  private final ClientShares shares = new ClientShares(ledger, () -> 40);

  private boolean tryWait(HttpMemory.Reservation query, String address, byte[]... parts) {
    return query.tryMoveToWaiting(shares.connect(address, 1), List.of(parts));
  }

  @Test
  void largeRequestsLeaveMemoryForSmallOnes() {
    HttpMemory.Reservation large = budget.open();
    assertThat(large.tryReserve(6 * MIB)).isTrue();
    assertThat(budget.open().tryReserve(MIB)).isFalse();
    assertThat(budget.rejections()).isEqualTo(1);

    List<HttpMemory.Reservation> small = Stream.generate(budget::open).limit(32).toList();
    assertThat(small).allMatch(account -> account.tryReserve(64 * KIB));
    assertThat(budget.open().tryReserve(64 * KIB)).isFalse();
    assertThat(budget.open().tryReserve(KIB)).as("a heartbeat").isTrue();

    large.close();
    large.close();
    small.forEach(HttpMemory.Reservation::close);
    assertThat(large.tryReserve(MIB)).as("after its end").isFalse();
    assertThat(budget.requestBytes()).isZero();
  }

  @Test
  void aReplyCountsOnceUntilItsLastReaderHasIt() {
    byte[] list = new byte[4 * MIB];
    List<HttpMemory.Reservation> readers = Stream.generate(budget::open).limit(1_000).toList();
    assertThat(readers)
        .allMatch(reader -> reader.tryRetain(ClientIdentity.MEMBER, List.of(list, list)));
    assertThat(budget.open().tryRetain(ClientIdentity.MEMBER, List.of(list.clone()))).isFalse();
    readers.subList(0, 999).forEach(HttpMemory.Reservation::close);
    assertThat(budget.requestBytes()).isBetween(4L * MIB, 4L * MIB + KIB);
    readers.get(999).close();
    assertThat(budget.requestBytes()).isZero();
  }

  @Test
  void theUnreadRepliesOfOneClientLeaveMemoryForThoseOfAnother() {
    ClientIdentity stalled = shares.connect("blue", 1);
    List<HttpMemory.Reservation> unread = Stream.generate(budget::open).limit(30).toList();
    assertThat(
            unread.stream().filter(each -> each.tryRetain(stalled, List.of(new byte[300 * KIB]))))
        .hasSizeLessThan(20);

    HttpMemory.Reservation other = budget.open();
    assertThat(other.tryRetain(shares.connect("shop", 1), List.of(new byte[500 * KIB]))).isTrue();

    other.close();
    unread.forEach(HttpMemory.Reservation::close);
    assertThat(budget.requestBytes()).isZero();
    assertThat(stalled.holdsAny(ledger.account(MemoryUse.LARGE_HTTP))).isFalse();
  }

  @Test
  void aRequestThatCanNeverFitIsToldApart() {
    assertThat(budget.open().couldEverFit(6 * MIB)).isTrue();
    assertThat(budget.open().couldEverFit(7 * MIB)).isFalse();
  }

  @Test
  @Covers("G9")
  void theWaitingQueriesOfOneClientLeavePlacesForOtherQueriesAndForLists() {
    List<HttpMemory.Reservation> blue = Stream.generate(budget::open).limit(100).toList();
    long waiting =
        blue.stream().filter(query -> tryWait(query, "blue", new byte[100 * KIB])).count();
    assertThat(waiting).as("three quarters of the connections").isEqualTo(30);

    HttpMemory.Reservation shop = budget.open();
    HttpMemory.Reservation list = budget.open();
    assertThat(tryWait(shop, "shop", new byte[500 * KIB])).isTrue();
    assertThat(list.tryRetain(ClientIdentity.MEMBER, List.of(new byte[5 * MIB]))).isTrue();

    Stream.concat(blue.stream(), Stream.of(shop, list)).forEach(HttpMemory.Reservation::close);
    assertThat(budget.requestBytes()).isZero();
  }

  @Test
  void whatAQueryHasReservedCountsForItsClientWhileItWaits() {
    HttpMemory.Reservation filtered = budget.open();
    assertThat(filtered.tryReserve(2 * MIB)).isTrue();
    assertThat(tryWait(filtered, "blue")).isTrue();
    assertThat(shares.totalUsage(ClientShares.Resource.MEMORY)).isGreaterThan(2L * MIB);
    assertThat(budget.open().tryReserve(6 * MIB)).isTrue();
  }

  @Test
  void aSharedResultCountsOnceUntilItsLastQueryHasLeft() {
    byte[] result = new byte[3 * MIB];
    HttpMemory.Reservation first = budget.open();
    HttpMemory.Reservation second = budget.open();
    assertThat(tryWait(first, "blue", result)).isTrue();
    assertThat(tryWait(second, "shop", result)).isTrue();

    first.close();
    assertThat(budget.requestBytes()).isBetween(3L * MIB, 4L * MIB);
    second.close();
    assertThat(budget.requestBytes()).isZero();
  }

  @Test
  void aRequestThatIsClosedWhileAnotherThreadAddsToItLeavesNothing() {
    List<byte[]> shared = List.of(new byte[KIB], new byte[KIB]);
    for (int i = 0; i < 200; i++) {
      HttpMemory.Reservation account = budget.open();
      CompletableFuture<Boolean> reader =
          CompletableFuture.supplyAsync(
              () -> account.tryRetain(ClientIdentity.MEMBER, shared) && account.tryReserve(MIB));
      account.tryRetain(ClientIdentity.MEMBER, shared);
      account.close();
      reader.join();
    }
    assertThat(budget.requestBytes()).isZero();
  }

  @Test
  void anEncodingCountsWhileItGrows() {
    byte[] content = new byte[MIB + 7];
    new Random(1).nextBytes(content);
    try (EncodingBuffer buffer = new EncodingBuffer(budget)) {
      assertThat(buffer.append(content).toBytes()).isEqualTo(content);
      assertThat(budget.open().tryReserve(3 * MIB)).isTrue();
      assertThatThrownBy(() -> buffer.append(content).append(content))
          .hasMessageContaining("too many requests");
    }
    assertThat(budget.requestBytes()).isEqualTo(3 * MIB);
  }

  @Test
  void theCacheEvictsTheLeastRecentlyUsedByBytes() {
    Stream.of("a", "b", "c").forEach(key -> budget.cache().put(key, key, 2 * MIB));
    assertThat(budget.cache().get("a")).isEqualTo("a");
    budget.cache().put("d", "d", 5 * MIB / 2);
    assertThat(budget.cache().get("c")).isEqualTo("c");
    budget.cache().put("c", "larger than the cache", 9 * MIB);
    assertThat(Stream.of("a", "b", "c", "d").filter(key -> budget.cache().get(key) != null))
        .containsExactly("a", "d");
    assertThat(budget.cache().bytes()).isBetween(9L * MIB / 2, 9L * MIB / 2 + KIB);
  }

  @Test
  void theShapeOfJsonIgnoresWhatIsInStrings() {
    JsonParseCost text = JsonParseCost.of(Buffer.buffer("{\"a\":\"[[[\\\"{{{\\\\\",\"b\":[[]]}"));
    assertThat(text.depth()).isEqualTo(3);
    JsonParseCost objects = JsonParseCost.of(Buffer.buffer("[" + "{},".repeat(1_000) + "{}]"));
    assertThat(objects.heapBytes()).as("a map takes 56 bytes").isGreaterThan(56_000);
  }
}
