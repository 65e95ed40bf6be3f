package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Volume;
import io.mooring.outage.DeferralPolicy;
import io.mooring.read.LeaseKeysReader;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A new leader keeps the time of a million leases, while consensus takes 300 ms for each proposal.
 * Renewals run on the same event loop, so no task there may look at many leases.
 */
class LeaseTurnTest {

  private static final int LEASES = Volume.of(100_000, 1_000_000);
  private static final int HELD_LEASES = Volume.of(20_000, 200_000);

  @TempDir Path directory;

  /** Processor time, so without pauses of the collector. Too unsteady for an assertion. */
  private long longestTaskNs;

  @AfterEach
  void report(TestReporter reporter) {
    reporter.publishEntry("longest task in microseconds", Long.toString(longestTaskNs / 1_000));
  }

  @ParameterizedTest
  @ValueSource(longs = {60, 600}) // the longer ones have checkpoints
  @Tag("gate")
  void noTaskLooksAtManyLeases(long ttlSeconds) {
    LeaseTiming timing = LeaseTiming.of(SECOND);
    LeaseWorld world = new LeaseWorld(1, directory);
    world.grantAll(LEASES, ttlSeconds);
    world.extraProposalNs = 300 * MS;
    LeaseWorld.Member member = world.member(timing);
    world.lead(1);
    assertThat(mostInOneTask(world, member, 10)).isLessThanOrEqualTo(timing.leasesPerTask());
    assertThat(member.expiry.size()).isEqualTo(LEASES);
    // Those that wait for a checkpoint are looked at again, but not in every tick.
    assertThat(member.expiry.meter().checked.sum()).isLessThan(LEASES + 200_000);
    int wanted = ttlSeconds >= timing.minCheckpointTtlSeconds() ? 1 : 0;
    assertThat(world.proposals)
        .hasSizeGreaterThanOrEqualTo(wanted)
        .hasSizeLessThan(50 * wanted + 1);
  }

  /** Every client of a registry loses the leader, so the guard has to hold all leases. */
  @Test
  void noTaskLooksAtManyLeasesWhenAllOfThemRunOut() {
    LeaseTiming timing = LeaseTiming.of(SECOND);
    LeaseWorld world = new LeaseWorld(1, directory);
    world.grantAll(HELD_LEASES, 60);
    LeaseWorld.Member member = world.member(timing);
    ReaderPool readers =
        task -> {
          world.raft.execute(task);
          return true;
        };
    member.expiry.enableGuard(
        new ExpiryGuardSettings(
            15,
            ExpiryGuardSettings.MIN_LEASES,
            new LeaseKeysReader(
                member.strand,
                readers,
                member::view,
                List.of(),
                (snapshot, leased) -> DeferralPolicy.Kind.LEASE),
            member.outages));
    world.lead(1);
    renewAll(world, member);
    world.sim.advance(35 * SECOND);
    renewAll(world, member);
    assertThat(mostInOneTask(world, member, 100)).isLessThanOrEqualTo(timing.leasesPerTask());
    assertThat(member.expiry.meter().held()).isEqualTo(HELD_LEASES);
    assertThat(world.proposals).isEmpty();

    Future<long[]> remaining = member.expiry.remainingTimes(world.client);
    int tasks = 0;
    while (!remaining.isComplete()) {
      world.sim.step();
      tasks++;
    }
    assertThat(remaining.result()).hasSize(2 * HELD_LEASES);
    assertThat(tasks).isGreaterThanOrEqualTo(HELD_LEASES / timing.leasesPerTask());
  }

  private static void renewAll(LeaseWorld world, LeaseWorld.Member member) {
    for (long first = 1; first <= HELD_LEASES; first += 1_000) {
      var ignored =
          member
              .expiry
              .renewals()
              .renew(world.client, LongStream.range(first, first + 1_000).toArray());
    }
  }

  /** Returns the largest number of leases that one task has looked at. */
  private long mostInOneTask(LeaseWorld world, LeaseWorld.Member member, int seconds) {
    long most = 0;
    long checked = 0;
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    while (world.sim.nowNs() < seconds * SECOND) {
      long beganNs = threads.getCurrentThreadCpuTime();
      world.sim.step();
      longestTaskNs = Math.max(longestTaskNs, threads.getCurrentThreadCpuTime() - beganNs);
      long now = member.expiry.meter().checked.sum();
      most = Math.max(most, now - checked);
      checked = now;
    }
    return most;
  }
}
