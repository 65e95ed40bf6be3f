package io.mooring.outage;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.RegionStatus;
import io.mooring.api.internalpb.ReplicaStatus.State;
import io.mooring.base.HealthWarnings;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseWorld;
import io.mooring.raft.RegionView.Region;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader has no region, and the processes 2 and 3 are in the region "far". */
@SuppressWarnings("NullAway.Init") // start() sets the fields
class RegionTrackerTest implements RegionTracker.Storage {

  private final HealthWarnings warnings = new HealthWarnings();
  private LeaseWorld world;
  private LeaseWorld.Member leader;
  private RegionTracker tracker;

  @BeforeEach
  void start(@TempDir Path directory) {
    world = new LeaseWorld(1, directory);
    leader = world.member(LeaseWorld.timing());
    world.lead(1);
    RegionTracker.Self self = new RegionTracker.Self(1, "a", "", 500 * MS);
    tracker =
        new RegionTracker(leader.loop, leader.clock, self, leader, world.links, this, warnings);
    ping(2, State.SERVING, false);
    ping(3, State.SERVING, false);
  }

  @AfterEach
  void close() {
    world.engine.close();
  }

  @Override
  public List<RegionStatus> saved() {
    return List.of();
  }

  @Override
  public Future<?> save(Loop caller, List<RegionStatus> regions) {
    return Future.succeededFuture();
  }

  private void ping(long id, State state, boolean stale) {
    PeerFrame.Builder ping = PeerFrame.newBuilder();
    ping.getRegionsBuilder().setRegion("far").setName("p" + id).setState(state).setStale(stale);
    tracker.onPing(id, ping.build());
    world.sim.advance(100 * MS);
  }

  private void disconnect(long id) {
    world.unreachable.add(id);
    world.sim.advance(SECOND);
  }

  private Region far() {
    return tracker.view().regions().getFirst();
  }

  @Test
  void aRegionIsLostWithItsLastProcessAndForgottenAfterAnHour() {
    disconnect(2);
    assertThat(far().isLost()).isFalse();
    disconnect(3);
    assertThat(far().processes()).containsExactly("p2", "p3");

    world.sim.advance(3_590 * SECOND);
    assertThat(far().isLost()).isTrue();
    assertThat(warnings.isRaised("region-lost")).isTrue();
    world.sim.advance(20 * SECOND);
    assertThat(tracker.view().regions()).isEmpty();
    assertThat(warnings.isRaised("region-lost")).isFalse();
  }

  @Test
  void aCleanShutdownDoesNotHideTheLossOfAnotherProcess() {
    ping(2, State.STOPPED, false);
    disconnect(3);
    ping(2, State.STOPPED, false);
    assertThat(far().isLost()).isTrue();
  }

  @Test
  void aRegionReturnsOnlyOnceItHasCaughtUp() {
    disconnect(2);
    disconnect(3);
    world.sim.advance(60 * SECOND);
    world.unreachable.clear();
    ping(2, State.STARTING, false);
    ping(3, State.SERVING, true);
    assertThat(far().isLost()).isTrue();
    ping(3, State.SERVING, false);
    assertThat(far().isLost()).isFalse();
  }

  @Test
  void afterAShortSilenceRenewalsGetAsLongAgainToArrive() {
    world.sim.advance(1_400 * MS);
    for (int i = 0; i < 14; i++) {
      ping(2, State.SERVING, false);
    }
    assertThat(requireNonNull(far().contact()).silenceNs(leader.clock)).isGreaterThan(2 * SECOND);
    for (int i = 0; i < 3; i++) {
      ping(2, State.SERVING, false);
    }
    assertThat(requireNonNull(far().contact()).silenceNs(leader.clock)).isLessThan(200 * MS);
  }
}
