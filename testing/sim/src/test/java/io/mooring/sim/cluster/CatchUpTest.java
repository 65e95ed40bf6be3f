package io.mooring.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.log.SegmentLog;
import io.mooring.simulated.ConfigBuilder;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member is away while the others write more than they keep in memory. It gets the missing
 * entries from the leader's log on disk, which holds a limited number of bytes for it.
 */
@SuppressWarnings("NullAway.Init") // begin() sets the fields
class CatchUpTest {

  private static final long RETAINED_BYTES = 6_400;

  @TempDir Path root;
  private World world;
  private int written;

  @BeforeEach
  void begin() {
    Settings settings =
        ConfigBuilder.from(Settings.withoutFaults(RETAINED_BYTES))
            .with(Settings::segmentBytes, 4_096)
            .with(Settings::retainedEntries, 5)
            .with(Settings::syncNs, Settings.SECOND / 2)
            .build();
    world = new World(1, root, new SplittableRandom(1), settings);
    world.network.endFaults(); // no snapshot fails by chance
    world.members().forEach(world::start);
    world.await("a leader", 10 * Settings.SECOND, () -> world.leader() != null);
  }

  @AfterEach
  void end() {
    world.close();
  }

  private SimulatedMember leader() {
    return java.util.Objects.requireNonNull(world.leader(), "no leader");
  }

  private SimulatedMember follower() {
    return world.members().get(leader().id == 1 ? 1 : 0);
  }

  private void write(SimulatedMember through) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setValue(ByteString.copyFrom(new byte[100]))
            .build();
    world.transport.call(
        through,
        (life, context) -> life.kv.put(context, request),
        PutResponse.parser(),
        answer -> {
          written += answer.ok() ? 1 : 0;
          if (through.isUp()) {
            write(through);
          }
        });
  }

  /** Writes a number of times, and then waits until a member has applied almost all of it. */
  private void writeAndCatchUp(SimulatedMember away, int writes) {
    int before = written;
    world.await("writes", 100 * Settings.SECOND, () -> written >= before + writes);
    world.start(away);
    world.await(
        "the member catches up",
        20 * Settings.SECOND,
        () ->
            away.incarnation != null
                && away.incarnation.serving
                && away.appliedIndex > leader().appliedIndex - 20);
  }

  private int snapshots() {
    return world.counts.getOrDefault("transfer", 0);
  }

  @Test
  @Covers("R25")
  void aFollowerCatchesUpFromTheLogOnDisk() {
    SimulatedMember away = follower();
    write(leader());
    world.crash(away, false);
    writeAndCatchUp(away, 500); // more than ten times the entries in memory
    assertThat(snapshots()).isZero();
  }

  /** Its log ends with entries that the others do not have. */
  @Test
  @Covers({"R5", "R25"})
  @Tag("gate")
  void aFormerLeaderCatchesUpFromTheLogOnDisk() {
    SimulatedMember away = leader();
    for (int i = 0; i < 40; i++) {
      write(away);
    }
    world.run(Settings.SECOND);
    world.network.isolate(away);
    world.run(20 * Settings.MS);
    world.crash(away, false);
    world.network.heal();
    world.await("another leader", 4 * Settings.SECOND, () -> world.leader() != null);
    write(leader());
    writeAndCatchUp(away, 500);
    assertThat(snapshots()).isZero();
  }

  @Test
  @Covers("R25")
  @Tag("gate")
  void theLogGrowsBeyondItsLimitWhileAMemberReceivesASnapshot() {
    SimulatedMember away = follower();
    write(leader());
    world.crash(away, false);
    long beganNs = world.nowNs();
    world.await("writes", 100 * Settings.SECOND, () -> written >= 1_500);
    away.loadingNs = world.nowNs() - beganNs; // for twice as many writes as the log holds
    writeAndCatchUp(away, 1_000);
    assertThat(snapshots()).isEqualTo(1);
  }

  @Test
  @Covers("R25")
  @Tag("gate")
  void theLogIsHeldForAMemberThatFallsSilentAfterItsSnapshot() {
    SimulatedMember away = follower();
    write(leader());
    world.crash(away, false);
    world.await("writes", 100 * Settings.SECOND, () -> written >= 8_000);
    away.loadingNs = Settings.SECOND;
    world.start(away);
    // Small steps, since the member catches up within milliseconds after its snapshot.
    long untilNs = world.nowNs() + 100 * Settings.SECOND;
    while (away.appliedIndex <= 7_000 && world.nowNs() < untilNs) {
      world.run(Settings.MS / 10);
    }
    assertThat(away.appliedIndex).isBetween(7_001L, leader().appliedIndex - 100);
    world.crash(away, false);
    world.run(3 * Settings.SECOND);
    writeAndCatchUp(away, 1);
    assertThat(snapshots()).isEqualTo(1);
  }

  /** Each attempt sends a newer snapshot, so the entries behind an earlier one are of no use. */
  @Test
  @Covers("R25")
  void noLogIsHeldForAMemberThatRefusesEverySnapshot() {
    SimulatedMember away = follower();
    away.rejectsSnapshots = true;
    write(leader());
    world.crash(away, false);
    world.await("writes", 100 * Settings.SECOND, () -> written >= 1_500);
    world.start(away);
    world.await("more writes", 100 * Settings.SECOND, () -> written >= 3_000);

    SegmentLog log = java.util.Objects.requireNonNull(leader().incarnation).log;
    assertThat(snapshots()).isGreaterThan(1);
    assertThat(log.last().index() - log.previous().index()).isLessThan(700);
  }

  /** While it loads the snapshot, the others again write more than they keep in memory. */
  @Test
  @Covers("R25")
  @Tag("gate")
  void aMemberThatWasAwayForTooLongGetsOneSnapshot() {
    SimulatedMember away = follower();
    away.loadingNs = Settings.SECOND;
    write(leader());
    world.crash(away, false);
    writeAndCatchUp(away, 2_500); // more than the log holds
    assertThat(snapshots()).isEqualTo(1);
  }
}
