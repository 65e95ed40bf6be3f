package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.testing.Covers;
import io.mooring.base.Check;
import io.mooring.machine.Commands;
import io.mooring.read.PrefixShareReader;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A registry of five services with 20 instances each, which renew their leases every 20 s. The
 * leases 1 to 20 belong to service 0, and so on.
 */
class PrefixGuardTest {

  private static final int INSTANCES = 20;
  private static final int LEASES = 5 * INSTANCES;
  private static final int TTL_SECONDS = 60;
  private static final int RENEWAL_SECONDS = 20;
  private static final LongPredicate NONE = id -> false;

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // each test chooses the prefixes
  private LeaseWorld world;

  private boolean readersFull;
  private int lookUps;

  private void start(String... prefixes) {
    world = new LeaseWorld(1, directory);
    world.grantAll(LEASES, TTL_SECONDS);
    for (long id = 1; id <= LEASES; id++) {
      attach("/services/s" + (id - 1) / INSTANCES + "/" + id, id);
    }
    List<GuardedPrefix> rules =
        Stream.of(prefixes).map(text -> Check.present(GuardedPrefix.parse(text), text)).toList();
    for (int i = 0; i < 2; i++) {
      LeaseWorld.Member member = world.member(LeaseTiming.of(SECOND, 15));
      member.expiry.guardPrefixes(
          new PrefixShareReader(member.loop, this::offerRead, member::view, rules));
    }
    world.lead(1);
    world.sim.advance(SECOND);
    run(NONE, 100);
    assertThat(lookUps).as("look-ups while all leases are renewed").isZero();
  }

  private void attach(String key, long leaseId) {
    world.apply(Commands.put(key, new byte[1], leaseId), world.term);
  }

  private boolean offerRead(Runnable task) {
    if (!readersFull) {
      lookUps++;
      world.raft.timer(world.random.nextInt(50) * LeaseWorld.MS, task);
    }
    return !readersFull;
  }

  /** Lets time pass, in which all instances but the silent ones renew their leases. */
  private void run(LongPredicate silent, int seconds) {
    for (int i = 0; i < seconds; i++) {
      long second = world.sim.nowNs() / SECOND;
      long[] ids =
          LongStream.rangeClosed(1, LEASES)
              .filter(id -> !silent.test(id) && id % RENEWAL_SECONDS == second % RENEWAL_SECONDS)
              .toArray();
      Future<long[]> renewed = leases().renew(world.client, ids);
      world.sim.advance(SECOND);
      assertThat(LongStream.of(renewed.result())).allMatch(ttl -> ttl == TTL_SECONDS);
    }
  }

  private LeaseExpiry leases() {
    return world.members.get((int) world.leader - 1).expiry;
  }

  @ParameterizedTest
  @ValueSource(strings = {"/services/s0/=50", "/services/*=50", "/services/=10"})
  @Covers("P18")
  void aServiceThatLosesItsNetworkForAWhileLosesNoInstance(String prefix) {
    start(prefix);
    run(id -> id <= INSTANCES, 200);
    assertThat(world.expired).isEmpty();
    assertThat(leases().meter().held()).isEqualTo(INSTANCES);

    run(NONE, 100);
    assertThat(world.expired).isEmpty();
    assertThat(leases().meter().held()).isZero();
    assertThat(leases().meter().saved()).isEqualTo(INSTANCES);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/services/s1/=50", "/services/=50", "/*=50", "/services/s0/*=50"})
  void aServiceThatIsNoGroupOrASmallPartOfOneExpiresInTime(String prefix) {
    start(prefix);
    run(id -> id <= INSTANCES, TTL_SECONDS + 1);
    assertThat(world.expired).hasSize(INSTANCES);
  }

  @Test
  @Covers("P17")
  void instancesOfOtherServicesExpireInTimeDuringAHold() {
    start("/services/*=50");
    run(id -> id <= INSTANCES, 100);
    run(id -> id <= INSTANCES + 3, TTL_SECONDS + 1);
    assertThat(world.expired).containsExactlyInAnyOrder(21L, 22L, 23L);
  }

  @Test
  @Covers("P17")
  void aSingleInstanceIsNeverHeldHoweverManyKeysItHas() {
    start("/services/*=1");
    for (int i = 0; i < 100; i++) {
      attach("/services/s0/more" + i, 1);
    }
    run(id -> id == 1 || id == LEASES, TTL_SECONDS + 1);
    assertThat(world.expired).containsExactlyInAnyOrder(1L, (long) LEASES);
  }

  @Test
  @Covers("P17")
  void deadInstancesExpireSoonAfterTheOthersAreBack() {
    start("/services/*=50");
    run(id -> id <= INSTANCES, 100);
    run(id -> id <= 3, (int) (RENEWAL_SECONDS + ExpiryHold.RETURN_NS / SECOND) + 3);
    assertThat(world.expired).containsExactlyInAnyOrder(1L, 2L, 3L);
    assertThat(leases().meter().held()).isZero();
  }

  @Test
  @Covers("P17")
  void aDeadServiceExpiresInTheEndAtALimitedRate() {
    start("/services/*=25");
    run(id -> id <= INSTANCES, 335);
    assertThat(world.expired).isEmpty();
    run(id -> id <= INSTANCES, 60);
    assertThat(world.expired).hasSizeBetween(4, 5);
    run(id -> id <= INSTANCES, 130);
    assertThat(world.expired).hasSize(INSTANCES);
    assertThat(leases().meter().held()).isZero();
  }

  @Test
  void aNewLeaderHoldsTheServiceToo() {
    start("/services/*=50");
    run(id -> id <= INSTANCES, 100);
    world.lead(2);
    world.sim.advance(SECOND);
    run(id -> id <= INSTANCES, 200);
    assertThat(world.expired).isEmpty();
    assertThat(world.members.get(0).expiry.meter().held()).isZero();
    assertThat(leases().meter().held()).isEqualTo(INSTANCES);
  }

  @Test
  void leasesWaitForTheirLookUpForALimitedTimeUnlessOneRunsOutAlone() {
    start("/services/*=50");
    readersFull = true;
    run(id -> id == 1, TTL_SECONDS + 1);
    assertThat(world.expired).containsExactly(1L);
    renewNow(2, 3);
    run(id -> id <= 3, TTL_SECONDS + 8);
    assertThat(world.expired).containsExactly(1L);
    run(id -> id <= 3, 3);
    assertThat(world.expired).containsExactlyInAnyOrder(1L, 2L, 3L);
  }

  @Test
  void aServiceLosesNoInstanceWhileMostOfItsLeasesWaitForTheirLookUp() {
    start("/services/*=50");
    renewNow(1);
    run(id -> id == 1, 5);
    renewNow(LongStream.rangeClosed(2, INSTANCES).toArray());
    run(id -> id <= INSTANCES, 42); // the first lease runs out, and is looked up
    readersFull = true;
    run(id -> id <= INSTANCES, 18);
    readersFull = false;
    run(id -> id <= INSTANCES, 100);
    assertThat(world.expired).isEmpty();
  }

  private void renewNow(long... ids) {
    Future<long[]> renewed = leases().renew(world.client, ids);
    world.sim.advance(SECOND / 10);
    assertThat(renewed.result()).containsOnly(TTL_SECONDS);
  }

  @Test
  void readsPrefixesAndTheirShares() {
    assertThat(GuardedPrefix.parse("/a=b/*=5"))
        .isEqualTo(new GuardedPrefix(ByteString.copyFromUtf8("/a=b/"), true, 5));
    assertThat(List.of("/a/", "=5", "*=5", "/a/=0", "/a/=100", "/a/=5%", "/*/a/=5"))
        .allMatch(text -> GuardedPrefix.parse(text) == null);
  }
}
