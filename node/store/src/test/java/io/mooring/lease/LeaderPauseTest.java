package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.vertx.core.Future;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The process of a leader stands still, and it is still the leader afterwards. */
@SuppressWarnings("NullAway.Init") // start() sets the fields
class LeaderPauseTest {

  private LeaseWorld world;
  private LeaseWorld.Member leader;

  @BeforeEach
  void start(@TempDir Path directory) {
    world = new LeaseWorld(1, directory);
    leader = world.member(LeaseTiming.of(SECOND));
    world.lead(1);
    world.sim.advance(SECOND);
  }

  private void grant(long id, long ttlSeconds) {
    world.apply(Commands.grant(id, ttlSeconds), world.term);
    world.sim.advance(MS);
  }

  private void pause(long forNs) {
    leader.loop.pause(forNs);
    world.sim.advance(forNs);
  }

  /** The request timeout is 7 s. */
  @ParameterizedTest
  @CsvSource({"60, 30, 60", "35, 30, 37", "20, 30, 37", "3, 30, 33", "5, 2, 7"})
  @Covers("L10")
  void aLeaseGetsOnlyTheTimeThatARenewalNeedsToArrive(long ttl, long pause, long endSeconds) {
    grant(1, ttl);
    pause(pause * SECOND);
    world.sim.advance((endSeconds - pause) * SECOND - 300 * MS);
    assertThat(world.expired).isEmpty();
    world.sim.advance(600 * MS);
    assertThat(world.expired).containsExactly(1L);
  }

  @Test
  @Covers("L10")
  void aLeaseThatTheLeaderLearnsOfAfterThePauseEndsOnTime() {
    for (long id = 1; id <= 10; id++) { // the tick or the grant comes first, at random
      leader.loop.pause(30 * SECOND);
      grant(id, 5);
      world.sim.advance(35 * SECOND + 300 * MS);
      assertThat(world.expired).contains(id);
    }
  }

  @Test
  @Covers("P17")
  void aSecondPauseDoesNotTakeAwayWhatTheFirstGave() {
    grant(1, 5);
    pause(30 * SECOND);
    world.sim.advance(10 * MS);
    pause(2 * SECOND);
    world.sim.advance(SECOND);
    Future<long[]> renewed = leader.expiry.renewals().renew(world.client, new long[] {1});
    world.sim.advance(SECOND);
    assertThat(renewed.result()).containsExactly(5);
  }

  @Test
  @Covers("L10")
  void leasesEndAlthoughPausesDoNot() {
    grant(1, 10);
    for (int i = 0; i < 7; i++) {
      pause(2 * SECOND);
      world.sim.advance(300 * MS);
    }
    assertThat(world.expired).containsExactly(1L);
  }
}
