package io.mooring.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.lease.LeaseWorld;
import io.mooring.machine.Commands;
import io.mooring.raft.MemberLinks;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members with different quotas and equally full stores; one has no quota, and its own disk. */
class SpaceAlarmsTest {

  private static final long SMALL_QUOTA = 1_000;
  private static final long LARGE_QUOTA = 1_000_000_000;

  @TempDir Path directory;
  private LeaseWorld world;
  private LeaseWorld.Member small;
  private LeaseWorld.Member large;
  private LeaseWorld.Member withoutQuota;
  private boolean diskFull;
  private boolean defragmenting;
  private long lagging;

  /** Below the small quota, but too close to it for clearing the alarm. */
  private long usedBytes = SMALL_QUOTA - 10;

  @BeforeEach
  void begin() {
    world = new LeaseWorld(1, directory);
    small = world.member(LeaseWorld.timing());
    large = world.member(LeaseWorld.timing());
    withoutQuota = world.member(LeaseWorld.timing());
    world.lead(large.id);
    apply(Commands.found(small.id, large.id, withoutQuota.id).toBuilder());
    start(small, SMALL_QUOTA, () -> false);
    start(large, LARGE_QUOTA, () -> false);
    start(withoutQuota, 0, () -> diskFull);
  }

  private void start(LeaseWorld.Member member, long quotaBytes, BooleanSupplier diskFull) {
    MemberLinks links =
        new MemberLinks() {
          @Override
          public long connectedNs(long memberId) {
            return world.links.connectedNs(memberId);
          }

          @Override
          public long matchIndex(long memberId) {
            return memberId == lagging ? 1 : member.view().appliedIndex();
          }
        };
    new SpaceAlarms(
            member.loop,
            member,
            links,
            member.id,
            quotaBytes,
            () -> usedBytes,
            diskFull,
            () -> defragmenting)
        .start();
  }

  private void apply(Command.Builder command) {
    Future<?> done = large.propose(world.client, command.build(), Long.MAX_VALUE);
    world.sim.runUntil(done::isComplete, 100_000);
  }

  private void raise(long memberId) {
    apply(
        Command.newBuilder()
            .setAlarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmAction.ACTIVATE)
                    .setMemberID(memberId)
                    .setAlarm(AlarmType.NOSPACE)));
  }

  private List<Long> raised() {
    return large.view().alarms().list(AlarmType.NOSPACE).stream()
        .map(AlarmMember::getMemberID)
        .toList();
  }

  @Test
  void aFullMemberRaisesTheAlarmWithoutWritesOfItsOwn() {
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
    usedBytes = SMALL_QUOTA;
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).containsExactly(small.id);
  }

  @Test
  void theAlarmOfAFullMemberStaysWhileOthersHaveSpace() {
    raise(small.id);
    world.sim.advance(60 * LeaseWorld.SECOND);
    assertThat(raised()).containsExactly(small.id);
  }

  @Test
  void aMemberClearsItsAlarmWhenItHasSpaceAgain() {
    raise(large.id);
    usedBytes = LARGE_QUOTA - 1;
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).as("too little space is free").contains(large.id);
    usedBytes = LARGE_QUOTA - LARGE_QUOTA / SpaceAlarms.CLEAR_MARGIN_DIVISOR - 1;
    world.sim.advance(SpaceAlarms.CLEAR_DELAY_NS / 2);
    assertThat(raised()).as("an operator may disarm it").contains(large.id);
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).doesNotContain(large.id);
  }

  @Test
  void theAlarmOutlastsAShortDefragmentation() {
    raise(large.id);
    defragmenting = true;
    world.sim.advance(2 * LeaseWorld.SECOND);
    defragmenting = false;
    world.sim.advance(SpaceAlarms.CLEAR_DELAY_NS / 2);
    assertThat(raised()).as("an operator may disarm it").contains(large.id);
    world.sim.advance(LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
  }

  @Test
  void aLongDefragmentationDoesNotBlockWrites() {
    raise(large.id);
    defragmenting = true;
    world.sim.advance(SpaceAlarms.DEFRAGMENTING_CLEAR_DELAY_NS + LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
  }

  /** A write of 400 bytes found no room; an operator must have time to see why. */
  @Test
  void theAlarmOfASmallQuotaStaysAfterARefusedWrite() {
    usedBytes = SMALL_QUOTA - 300;
    raise(small.id);
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).containsExactly(small.id);
    usedBytes = SMALL_QUOTA / 2 - 1;
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
  }

  /** The disks of members may differ as their quotas do, and most members have no quota. */
  @Test
  void aMemberWithAFullDiskRaisesTheAlarmUntilItHasRoomAgain() {
    usedBytes = 0;
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
    diskFull = true;
    for (int i = 0; i < 60; i++) {
      world.sim.advance(LeaseWorld.SECOND);
      assertThat(raised()).containsExactly(withoutQuota.id);
    }
    diskFull = false;
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
  }

  @Test
  void theLeaderClearsTheAlarmOfAnUnreachableMember() {
    raise(small.id);
    world.unreachable.add(small.id);
    world.sim.advance(SpaceAlarms.UNREACHABLE_CLEAR_DELAY_NS - LeaseWorld.SECOND);
    assertThat(raised()).containsExactly(small.id);
    world.unreachable.clear();
    world.sim.advance(LeaseWorld.SECOND);
    world.unreachable.add(small.id);
    world.sim.advance(SpaceAlarms.UNREACHABLE_CLEAR_DELAY_NS - LeaseWorld.SECOND);
    assertThat(raised()).as("it was reachable in the meantime").containsExactly(small.id);
    world.sim.advance(3 * LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
  }

  /** Its proposals reach the leader, but it never sees their results. */
  @Test
  void theLeaderClearsTheAlarmOfAMemberThatIsTooFarBehindToSeeIt() {
    lagging = small.id;
    raise(small.id);
    world.sim.advance(SpaceAlarms.UNREACHABLE_CLEAR_DELAY_NS - LeaseWorld.SECOND);
    assertThat(raised()).containsExactly(small.id);
    world.sim.advance(3 * LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
  }

  @Test
  void theLeaderClearsTheAlarmOfARemovedMember() {
    raise(small.id);
    apply(Command.newBuilder().setRemoveMember(RemoveMember.newBuilder().setId(small.id)));
    world.sim.advance(2 * LeaseWorld.SECOND);
    assertThat(raised()).isEmpty();
  }

  @Test
  void anAlarmRaisedByAnOperatorStays() {
    raise(42);
    raise(0);
    world.sim.advance(60 * LeaseWorld.SECOND);
    assertThat(raised()).containsExactly(0L, 42L);
  }
}
