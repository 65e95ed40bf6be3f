package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.FailureRatio;
import io.mooring.outage.GuardedPrefix;
import io.mooring.read.LeaseKeysReader;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A registry of five services with 20 instances each, which renew their leases after a third of the
 * TTL. The leases 1 to 20 belong to service 0, and so on. A rule is the share of all leases, such
 * as {@code 15}, or a guarded prefix.
 */
@SuppressWarnings("NullAway.Init") // start() sets the field
class ExpiryGuardTest {

  private static final int INSTANCES = 20;
  private static final int LEASES = 5 * INSTANCES;
  private static final int MIN_LEASES = 10;
  private static final int RETURN_SECONDS = (int) (FailureRatio.RECONNECT_NS / SECOND);

  private static final String DEFAULT = "default";

  private static final LongPredicate NONE = upTo(0);
  private static final LongPredicate ONE_SERVICE = upTo(INSTANCES);
  private static final LongPredicate TWO_SERVICES = upTo(2 * INSTANCES);

  @TempDir Path directory;
  private LeaseWorld world;
  private int ttlSeconds = 60;
  private boolean readersFull;
  private int lookUps;

  private static LongPredicate upTo(long lastId) {
    return id -> id <= lastId;
  }

  /** Starts a leader, before any lease is renewed. */
  private void start(String rule) {
    world = new LeaseWorld(1, directory);
    world.grantAll(LEASES, ttlSeconds);
    for (long id = 1; id <= LEASES; id++) {
      attach("/services/s" + (id - 1) / INSTANCES + "/instance-" + id, id);
    }
    List<GuardedPrefix> prefixes =
        Stream.of(rule.split(","))
            .flatMap(text ->
                text.equals(DEFAULT)
                    ? GuardedPrefix.INSTANCES.stream()
                    : Stream.ofNullable(GuardedPrefix.parse(text)))
            .toList();
    for (int i = 0; i < 2; i++) {
      LeaseWorld.Member member = world.member(LeaseTiming.of(SECOND));
      LeaseKeys keys =
          new LeaseKeysReader(
              member.strand,
              this::offerRead,
              member::view,
              prefixes,
              (snapshot, leased) ->
                  leased.toStringUtf8().contains("/instance-")
                      ? DeferralPolicy.Kind.INSTANCE
                      : DeferralPolicy.Kind.LEASE);
      if (!rule.equals("off")) {
        int percent = prefixes.isEmpty() ? Integer.parseInt(rule) : 0;
        member.expiry.enableGuard(
            new ExpiryGuardSettings(percent, MIN_LEASES, keys, member.outages));
      }
    }
    world.lead(1);
    world.sim.advance(SECOND);
  }

  private void startAndRenew(String rule) {
    start(rule);
    run(NONE, 2 * ttlSeconds);
    assertThat(lookUps).as("look-ups while all leases are renewed").isZero();
  }

  @AfterEach
  void close() {
    if (world != null) {
      world.engine.close();
    }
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
    int interval = ttlSeconds / 3;
    for (int i = 0; i < seconds; i++) {
      long second = world.sim.nowNs() / SECOND;
      renew(
          LongStream.rangeClosed(1, LEASES)
              .filter(id -> !silent.test(id) && id % interval == second % interval));
    }
  }

  /** Renews leases, which takes one second. */
  private void renew(LongStream ids) {
    Future<long[]> renewed = leases().renewals().renew(world.client, ids.toArray());
    world.sim.advance(SECOND);
    assertThat(LongStream.of(renewed.result())).allMatch(ttl -> ttl == ttlSeconds);
  }

  private LeaseExpiry leases() {
    return world.members.get((int) world.leader - 1).expiry;
  }

  // What is held.

  @ParameterizedTest
  @ValueSource(strings = {"15", "/services/*=50", "/services/=15", DEFAULT})
  @Covers("P18")
  void noInstanceIsLostWhenManyLoseTheirNetworkForAWhile(String rule) {
    startAndRenew(rule);
    run(TWO_SERVICES, 200);
    assertThat(world.expired).isEmpty();
    assertThat(leases().meter().held()).isEqualTo(2 * INSTANCES);
    Future<Long> remaining = leases().renewals().remainingNs(world.client, 1);
    run(TWO_SERVICES, 1);
    assertThat(remaining.result()).isZero();

    run(NONE, 100);
    assertThat(world.expired).isEmpty();
    assertThat(leases().meter().held()).isZero();
    assertThat(leases().meter().renewedWhileDeferred.sum()).isEqualTo(2 * INSTANCES);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"off", "25", "/services/s1/=50", "/services/=50", "/*=50", "/services/s0/*=50"})
  @Covers("L10")
  void aLossWithinTheShareExpiresOnTime(String rule) {
    startAndRenew(rule);
    run(ONE_SERVICE, ttlSeconds + 1);
    assertThat(world.expired).hasSize(INSTANCES);
  }

  @Test
  @Covers({"L10", "L11"})
  void byDefaultALeaseWithAnyOtherKeyExpiresOnTime() {
    startAndRenew(DEFAULT);
    attach("/services/s0/leader", 1);
    attach("/jobs/leader", 2);
    run(ONE_SERVICE, ttlSeconds + 1);
    assertThat(world.expired).containsExactlyInAnyOrder(1L, 2L);
  }

  @Test
  void aConfiguredPrefixReplacesTheDefaultThreshold() {
    startAndRenew("/services/s0/=90," + DEFAULT);
    run(id -> id > 5 && TWO_SERVICES.test(id), ttlSeconds + 1);
    assertThat(world.expired).hasSize(INSTANCES - 5).allMatch(ONE_SERVICE::test);
  }

  @Test
  void fewLeasesExpireOnTimeWhateverTheirShareIs() {
    startAndRenew("1");
    run(id -> id <= MIN_LEASES, ttlSeconds + 1);
    assertThat(world.expired).hasSize(MIN_LEASES);
  }

  @Test
  @Covers("P17")
  void aSingleInstanceIsNeverHeldHoweverManyKeysItHas() {
    startAndRenew("/services/*=1");
    for (int i = 0; i < 100; i++) {
      attach("/services/s0/more" + i, 1);
    }
    run(id -> id == 1 || id == LEASES, ttlSeconds + 1);
    assertThat(world.expired).containsExactlyInAnyOrder(1L, (long) LEASES);
  }

  @Test
  @Covers("P17")
  void instancesOfOtherServicesExpireOnTimeDuringAHold() {
    startAndRenew("/services/*=50");
    run(ONE_SERVICE, 100);
    run(id -> id <= INSTANCES + 3, ttlSeconds + 1);
    assertThat(world.expired).containsExactlyInAnyOrder(21L, 22L, 23L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"15", "/services/*=50"})
  @Covers("P17")
  void deadInstancesExpireSoonAfterTheOthersAreBack(String rule) {
    startAndRenew(rule);
    run(TWO_SERVICES, 100);
    run(id -> id <= 3, ttlSeconds / 3 + RETURN_SECONDS + 2);
    assertThat(world.expired).containsExactlyInAnyOrder(1L, 2L, 3L);
    assertThat(leases().meter().held()).isZero();
  }

  // Only leases that this leader saw renewed regularly count.

  @ParameterizedTest
  @CsvSource({"15, 0", "15, 1", "15, 5", "/services/*=50, 0", "/services/*=50, 5"})
  @Covers("L11")
  void leasesThatWereRenewedOnlyAtFirstAreNotHeld(String rule, int renewals) {
    start(rule);
    for (int i = 0; i < renewals; i++) {
      renew(LongStream.rangeClosed(1, LEASES));
    }
    run(id -> true, ttlSeconds + 2);
    assertThat(world.expired).hasSize(LEASES);
  }

  @Test
  @Covers("L11")
  void leasesThatAreAlwaysRenewedAtTheLastMomentAreNotHeld() {
    start("15");
    for (int i = 0; i < 5; i++) {
      renew(LongStream.rangeClosed(1, LEASES));
      run(id -> true, ttlSeconds - 5);
    }
    run(id -> true, 5);
    assertThat(world.expired).hasSize(LEASES);
  }

  @Test
  @Covers("L11")
  void aLeaseThatIsNotRenewedRegularlyExpiresOnTimeDuringAHold() {
    startAndRenew("15");
    run(TWO_SERVICES, 70);
    world.apply(Commands.grant(1_000, ttlSeconds), world.term);
    renew(LongStream.of(1_000));
    run(TWO_SERVICES, ttlSeconds + 1);
    assertThat(world.expired).containsExactly(1_000L);
  }

  @Test
  @Covers("L11")
  void leasesThatAreNeverRenewedDoNotDiluteTheShare() {
    startAndRenew("15");
    for (long id = 1_000; id < 2_000; id++) {
      world.apply(Commands.grant(id, 3_600), world.term);
    }
    run(TWO_SERVICES, 100);
    assertThat(world.expired).isEmpty();
  }

  // A steady workload begins no hold.

  /**
   * Ten jobs start in each second. Each renews its lease three times and abandons it. So 150 leases
   * run out at any time, which is more than the share, and 850 do not.
   */
  private void runJobs(int fromSecond, int seconds, LongPredicate silent) {
    for (int second = fromSecond; second < fromSecond + seconds; second++) {
      for (long id : jobsOf(second).toArray()) {
        world.apply(Commands.grant(id, ttlSeconds), world.term);
        attach("/jobs/job-" + id, id);
      }
      long now = second;
      LongStream jobs = LongStream.of(0, 20, 40).flatMap(age -> jobsOf(now - age));
      LongStream instances =
          LongStream.rangeClosed(1, LEASES).filter(id -> !silent.test(id) && id % 20 == now % 20);
      renew(LongStream.concat(jobs, instances));
    }
  }

  private static LongStream jobsOf(long second) {
    long first = 1_000 + 10 * second;
    return second < 0 ? LongStream.empty() : LongStream.range(first, first + 10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"5", "/jobs/=5"})
  @Covers("L12")
  void aSteadyWorkloadBeginsNoHold(String rule) {
    start(rule);
    runJobs(0, 101, NONE);
    for (int second = 101; second < 200; second++) {
      runJobs(second, 1, NONE);
      assertThat(leases().meter().held()).isZero();
      assertThat(world.expired).containsAll(jobsOf(second - 101).boxed().toList());
    }
  }

  @Test
  @Covers({"L11", "L12"})
  @Tag("gate")
  void aSteadyWorkloadNeitherHidesAnOutageNorProlongsItsHold() {
    start("5");
    runJobs(0, 120, NONE);
    runJobs(120, 320, id -> true);
    assertThat(world.expired).noneMatch(id -> id <= LEASES);
    runJobs(440, 80, id -> true);
    assertThat(leases().meter().held()).isZero();
    assertThat(world.expired).contains(1L).containsAll(jobsOf(519 - 101).boxed().toList());
  }

  // A hold is bounded.

  @ParameterizedTest
  @CsvSource({"15, 6, 30", "/services/*=50, 6, 30", "15, 60, 300", "15, 300, 300"})
  @Covers("L11")
  void aLeaseIsHeldForFiveTimesItsTtlAndAtMostFiveMinutes(String rule, int ttl, int holdSeconds) {
    ttlSeconds = ttl;
    startAndRenew(rule);
    renew(LongStream.rangeClosed(1, LEASES));
    run(TWO_SERVICES, ttl + holdSeconds - 2);
    assertThat(world.expired).isEmpty();
    run(TWO_SERVICES, 2);
    assertThat(world.expired).hasSize(2 * INSTANCES);
  }

  @ParameterizedTest
  @ValueSource(strings = {"15", "/services/*=50"})
  @Covers("L11")
  void aChangeOfLeaderDoesNotBeginTheHoldAgain(String rule) {
    startAndRenew(rule);
    run(TWO_SERVICES, 100);
    world.lead(2);
    world.sim.advance(SECOND);
    run(TWO_SERVICES, ttlSeconds + 1);
    assertThat(world.expired).hasSize(2 * INSTANCES);
    assertThat(world.members).allMatch(member -> member.expiry.meter().held() == 0);
  }

  @Test
  void aMemberThatLeadsAgainGuardsWhatItSeesRenewed() {
    startAndRenew("15");
    run(TWO_SERVICES, 100);
    world.lead(1);
    world.sim.advance(SECOND);
    run(NONE, ttlSeconds);
    run(TWO_SERVICES, 100);
    assertThat(world.expired).isEmpty();
    assertThat(leases().meter().held()).isEqualTo(2 * INSTANCES);
  }

  // Locks and elections are never held.

  @ParameterizedTest
  @ValueSource(strings = {"15", "/services/*=50"})
  @Covers("L11")
  void aLeaseWithALockExpiresOnTimeDuringAHold(String rule) {
    startAndRenew(rule);
    attach("/jobs/nightly/11", 0x11);
    attach("/jobs/nightly/12", 0x13); // not the name that a lock of this lease would have
    run(TWO_SERVICES, ttlSeconds + 1);
    assertThat(world.expired).containsExactly(0x11L);
  }

  @Test
  @Covers("L11")
  void aHeldLeaseExpiresWhenItTakesALock() {
    startAndRenew("15");
    run(TWO_SERVICES, 100);
    attach("/jobs/nightly/1a", 0x1a);
    run(TWO_SERVICES, 2);
    assertThat(world.expired).containsExactly(0x1aL);
  }

  @Test
  @Covers("L11")
  void aLeaseWhoseKeysCannotBeReadExpiresOnTime() {
    startAndRenew("15");
    readersFull = true;
    run(TWO_SERVICES, ttlSeconds + 1);
    assertThat(world.expired).hasSize(2 * INSTANCES);
  }

  @Test
  void aLookUpThatFailsIsRepeated() {
    startAndRenew("/services/*=50");
    readersFull = true;
    run(ONE_SERVICE, 35);
    readersFull = false;
    run(ONE_SERVICE, 100);
    assertThat(world.expired).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"15", "/services/*=50"})
  void skippedTimeIsNeitherAnOutageNorAPause(String rule) {
    startAndRenew(rule);

    Future<Boolean> partly = world.jump(10 * SECOND);
    world.sim.advance(SECOND);
    assertThat(partly.result()).isTrue();
    assertThat(world.expired).isEmpty();

    world.promisedUntilNs.clear(); // they were made by the loop's time, which does not jump
    Future<Integer> expired = world.jump(50 * SECOND).map(led -> world.expired.size());
    world.sim.advance(SECOND);
    assertThat(expired.result()).isEqualTo(LEASES);
  }
}
