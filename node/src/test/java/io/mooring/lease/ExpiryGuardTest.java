package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.machine.lease.Lease;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A registry of 10,000 instances that renew their leases every 20 s. */
class ExpiryGuardTest {

  private static final int LEASES = 10_000;
  private static final long TTL_SECONDS = 60;
  private static final long RENEWAL_SECONDS = 20;

  @TempDir Path directory;

  private LeaseWorld registry(int percent) {
    LeaseWorld world = new LeaseWorld(1, directory);
    world.grantAll(LEASES, TTL_SECONDS);
    world.member(LeaseTiming.of(SECOND, percent));
    world.member(LeaseTiming.of(SECOND, percent));
    world.lead(1);
    world.sim.advance(SECOND);
    return world;
  }

  private LeaseWorld settledRegistry(int percent) {
    LeaseWorld world = registry(percent);
    run(world, 1, 400);
    assertThat(world.expired).isEmpty();
    return world;
  }

  /** Lets time pass, in which only the instances from {@code firstAlive} renew their leases. */
  private static void run(LeaseWorld world, long firstAlive, int seconds) {
    for (int i = 0; i < seconds; i++) {
      long second = world.sim.nowNs() / SECOND;
      long[] ids =
          LongStream.rangeClosed(firstAlive, LEASES)
              .filter(id -> id % RENEWAL_SECONDS == second % RENEWAL_SECONDS)
              .toArray();
      Future<long[]> renewed = leases(world).renew(world.client, ids);
      world.sim.advance(SECOND);
      assertThat(renewed.result()).containsOnly(TTL_SECONDS);
    }
  }

  private static LeaseExpiry leases(LeaseWorld world) {
    return world.members.get((int) world.leader - 1).expiry;
  }

  @Test
  @Covers("P18")
  void noInstanceIsLostWhenManyLoseTheirNetworkForAWhile() {
    LeaseWorld world = settledRegistry(15);
    run(world, 3_001, 200);
    assertThat(world.expired).isEmpty();
    assertThat(leases(world).meter().held()).isEqualTo(3_000);
    Future<Long> remaining = leases(world).remainingNs(world.client, 1);
    world.sim.advance(SECOND);
    assertThat(remaining.result()).isZero();

    run(world, 1, 400);
    assertThat(world.expired).isEmpty();
    assertThat(leases(world).meter().held()).isZero();
    assertThat(leases(world).meter().saved()).isEqualTo(3_000);
  }

  /** One dead instance kept the hold for five minutes, and with it all that died meanwhile. */
  @Test
  @Covers("P17")
  void aDeadInstanceExpiresSoonAfterTheOthersAreBack() {
    LeaseWorld world = settledRegistry(15);
    run(world, 3_001, 100);
    run(world, 2, (int) (RENEWAL_SECONDS + ExpiryHold.RETURN_NS / SECOND) + 3);
    assertThat(world.expired).containsExactly(1L);
    assertThat(leases(world).meter().saved()).isEqualTo(2_999);
    assertThat(leases(world).meter().held()).isZero();
  }

  @Test
  @Covers("P17")
  void manyDeadInstancesExpireInTheEndAtALimitedRate() {
    LeaseWorld world = settledRegistry(15);
    run(world, 5_001, 300);
    assertThat(world.expired).isEmpty();
    int[] perMinute = new int[8];
    for (int minute = 0; minute < perMinute.length; minute++) {
      int before = world.expired.size();
      run(world, 5_001, 60);
      perMinute[minute] = world.expired.size() - before;
    }
    assertThat(world.expired).hasSize(5_000).allMatch(id -> id <= 5_000);
    // The last ones are few enough to expire together.
    assertThat(Arrays.stream(perMinute).max().getAsInt()).isLessThan(3_000);
    assertThat(leases(world).meter().held()).isZero();
    assertThat(world.view().leases().size()).isEqualTo(LEASES - 5_000);
  }

  /** The first instances die; the rest of their leases ends 40 s to 60 s later. */
  @Test
  void fewDeadInstancesExpireInTime() {
    LeaseWorld world = settledRegistry(15);
    run(world, 2, (int) TTL_SECONDS + 1);
    assertThat(world.expired).containsExactly(1L);
    run(world, 900, (int) TTL_SECONDS + 1);
    assertThat(world.expired).hasSize(899);
  }

  @Test
  void aChangeOfLeaderCostsNoInstanceItsLease() {
    LeaseWorld world = settledRegistry(15);
    world.lead(2);
    world.sim.advance(SECOND);
    run(world, 1_201, 200); // 12% find the new leader late
    assertThat(world.expired).isEmpty();
    assertThat(leases(world).meter().held()).isEqualTo(1_200);
    run(world, 1, 400);
    assertThat(world.expired).isEmpty();
  }

  @Test
  void aSingleInstanceThatDiesWithTheLeaderExpiresInTime() {
    LeaseWorld world = settledRegistry(15);
    world.lead(2);
    run(world, 2, (int) TTL_SECONDS + 3);
    assertThat(world.expired).containsExactly(1L);
  }

  @Test
  void withoutTheGuardAllExpireInTime() {
    LeaseWorld world = settledRegistry(0);
    run(world, 5_001, (int) TTL_SECONDS + 3);
    assertThat(world.expired).hasSize(5_000);
  }

  /** The guard counts in single steps; a scan of all leases must find the same. */
  @Test
  void countsLikeAScan() {
    for (long seed = 1; seed <= 50; seed++) {
      Random random = new Random(seed);
      DeadlineQueue queue = new DeadlineQueue();
      ExpiryGuard guard = new ExpiryGuard(queue, new LeaseMeter(), 15);
      long nowNs = random.nextInt();
      long disturbedNs = nowNs;
      guard.disturbed(nowNs);
      for (int step = 0; step < 2_000; step++) {
        nowNs += random.nextInt(1_000) * LeaseWorld.MS;
        look(queue, guard, nowNs);
        long id = 1 + random.nextInt(40);
        int slot = queue.find(id);
        if (slot == DeadlineQueue.NOT_FOUND) {
          long ttlSeconds = 1 + random.nextInt(60);
          slot = queue.schedule(new Lease(id, ttlSeconds, 0, 1), nowNs + ttlSeconds * SECOND);
          queue.set(slot, Lessor.HAS_CLIENT & ~Lessor.RENEWED, random.nextBoolean());
        } else if (random.nextInt(8) == 0) {
          guard.endsRunningOut(slot);
          queue.cancel(id);
          continue;
        } else {
          guard.endsRunningOut(slot);
          queue.set(slot, Lessor.RENEWED, true);
          queue.extend(slot, nowNs + queue.ttlSeconds(slot) * SECOND);
        }
        queue.dueBy(slot, guard.lookNs(slot));
        if (random.nextInt(50) == 0) {
          long pauseNs = random.nextInt(30) * SECOND;
          nowNs += pauseNs;
          queue.postpone(pauseNs);
          guard.disturbed(nowNs);
          disturbedNs = nowNs;
        }
        compare(queue, guard, nowNs, disturbedNs);
      }
    }
  }

  private static void look(DeadlineQueue queue, ExpiryGuard guard, long nowNs) {
    queue.poll(
        nowNs,
        Integer.MAX_VALUE,
        (slot, now) -> {
          if (guard.beginsToRunOut(slot, now) || queue.deadlineNs(slot) - now > 0) {
            queue.dueAt(slot, guard.lookNs(slot));
          } else {
            guard.endsRunningOut(slot);
            queue.cancel(queue.id(slot));
          }
          return true;
        });
  }

  private static void compare(
      DeadlineQueue queue, ExpiryGuard guard, long nowNs, long disturbedNs) {
    int runningOut = 0;
    int missing = 0;
    for (long id = 1; id <= 40; id++) {
      int slot = queue.find(id);
      if (slot != DeadlineQueue.NOT_FOUND && queue.has(slot, Lessor.HAS_CLIENT)) {
        long ttlNs = queue.ttlSeconds(slot) * SECOND;
        long deadlineNs = queue.deadlineNs(slot);
        if (deadlineNs - nowNs <= ttlNs / 4) {
          runningOut++;
          boolean renewed = queue.has(slot, Lessor.RENEWED) && deadlineNs - ttlNs > disturbedNs;
          missing += renewed ? 0 : 1;
        }
      }
    }
    assertThat(guard.runningOut()).isEqualTo(runningOut);
    assertThat(guard.missing()).isEqualTo(missing);
  }
}
