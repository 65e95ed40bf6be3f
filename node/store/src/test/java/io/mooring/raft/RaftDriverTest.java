package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.base.BackPressure;
import io.mooring.base.Resources;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.Commands;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.core.ConfigChange;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.ProposedEntry;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import io.mooring.raft.core.Rejection;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.simulated.ConfigBuilder;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftDriverTest {

  private final RaftFixture h = new RaftFixture(1);

  @Test
  void servesOnceItIsElected() {
    Future<View> serving = h.start();
    assertThat(serving.isComplete()).isFalse();
    h.scheduler.runReady();
    assertThat(serving.succeeded()).isTrue();
    assertThat(h.driver.status()).isEqualTo(new RaftStatus(1, RaftFixture.MEMBER, 1, 1, 1, 1));
  }

  @Test
  void theOnlyVoterCampaignsAtOnceEvenWithLearners() {
    h.members = new Configuration(List.of(RaftFixture.MEMBER), List.of(), List.of(33L));
    Future<View> serving = h.start();
    h.scheduler.runReady();
    assertThat(serving.succeeded()).isTrue();
  }

  /** Other members send again, so dropping their messages is better than an OutOfMemoryError. */
  @Test
  void boundsTheMessagesThatWaitForATurnByTheHeap() {
    RaftLimits limits = h.config.core().limits().forHeap(64 << 20);
    RaftConfig core = new RaftConfig(RaftFixture.MEMBER, 10, 1, true, limits);
    h.config =
        DriverConfig.of(
            Resources.PROCESS, core, 0, 2_000, RaftFixture.SECOND_NS / 10, RaftFixture.SECOND_NS);
    h.serve();
    assertThat(h.driver.receive(List.of(), 4 << 20)).isTrue();
    assertThat(h.driver.receive(List.of(), 4 << 20)).isFalse();
    h.scheduler.runReady();
    assertThat(h.driver.receive(List.of(), 4 << 20)).isTrue();
    h.scheduler.runReady();
    assertThat(h.driver.receive(List.of(), 20 << 20)).as("one large entry").isTrue();
  }

  /** The member table cannot store a joint configuration, so a restart would forget it. */
  @Test
  @Covers("R19")
  void refusesToChangeSeveralMembersAtOnce() {
    h.members = new Configuration(List.of(RaftFixture.MEMBER), List.of(), List.of(33L));
    h.serve();
    ConfigChange.Step promote = new ConfigChange.Step(ConfigChange.Kind.ADD_VOTER, 33);
    ConfigChange.Step add = new ConfigChange.Step(ConfigChange.Kind.ADD_VOTER, 44);
    proposeFromPeer(List.of(promote, add));
    assertThat(h.driver.status().commitIndex()).isEqualTo(1);
    proposeFromPeer(List.of(promote));
    assertThat(h.driver.status().commitIndex()).isEqualTo(2);
  }

  private void proposeFromPeer(List<ConfigChange.Step> steps) {
    byte[] change = new ConfigChange(steps, Commands.data(RaftFixture.command("a"))).encode();
    ProposedEntry proposed = new ProposedEntry(Entry.Kind.CONFIG, change);
    Message propose =
        new Message.Propose(33, RaftFixture.MEMBER, h.driver.status().term(), 0, List.of(proposed));
    h.driver.receive(List.of(propose), change.length);
    h.scheduler.runReady();
  }

  @Test
  @Covers("S1")
  void answersAWriteAfterItIsDurableAndApplied() {
    h.serve();
    long callsBefore = h.store.syncs();
    Future<Outcome> put = h.put("a");
    h.scheduler.runUntil(put::isComplete, 1_000);
    assertThat(put.result().revision()).isEqualTo(2);
    assertThat(h.store.syncs()).isGreaterThan(callsBefore);
    assertThat(RaftFixture.value(h.machine.applied.get(1))).isEqualTo("a");
  }

  @Test
  void concurrentWritesShareASync() {
    h.serve();
    h.scheduler.runReady();
    List<Future<Outcome>> puts = new ArrayList<>();
    long before = h.store.syncs();
    for (int i = 0; i < 50; i++) {
      puts.add(h.put("v" + i));
    }
    h.scheduler.runReady();
    assertThat(puts).allMatch(Future::succeeded);
    assertThat(h.store.syncs() - before).isLessThan(6);
  }

  @Test
  @Covers("P3")
  void aLinearizableReadWaitsForEarlierWrites() {
    h.serve();
    h.machine.stalled = true;
    Future<Outcome> put = h.put("a");
    h.scheduler.runReady();
    Future<View> read = h.driver.linearizable(h.client, Long.MAX_VALUE);
    h.scheduler.runReady();
    assertThat(put.isComplete()).isFalse();
    assertThat(read.isComplete()).isFalse();
    h.machine.resume();
    h.scheduler.runReady();
    assertThat(read.result().appliedIndex()).isGreaterThanOrEqualTo(put.result().revision());
  }

  @Test
  @Covers("P7")
  void aWriteThatTimesOutMayStillBeApplied() {
    h.serve();
    h.machine.stalled = true;
    Future<Outcome> ownDeadline = h.put("a", h.scheduler.nowNs() + RaftFixture.SECOND_NS);
    Future<Outcome> put = h.put("b");
    h.scheduler.runReady();
    Future<View> read = h.driver.linearizable(h.client, Long.MAX_VALUE);
    Future<View> soon =
        h.driver.linearizable(h.client, h.scheduler.nowNs() + RaftFixture.SECOND_NS);
    h.scheduler.advance(2 * RaftFixture.SECOND_NS);
    assertThat(error(ownDeadline)).isEqualTo(EtcdError.TIMEOUT);
    assertThat(error(soon)).isEqualTo(EtcdError.DEADLINE_EXCEEDED);
    assertThat(put.isComplete()).isFalse();
    h.scheduler.advance(6 * RaftFixture.SECOND_NS);
    assertThat(error(put)).isEqualTo(EtcdError.TIMEOUT);
    assertThat(error(read)).isEqualTo(EtcdError.TIMEOUT);
    h.machine.resume();
    h.scheduler.runReady();
    assertThat(h.machine.applied).hasSize(3);
  }

  @Test
  void aWriteWithoutALeaderEndsWithTheCallersDeadline() {
    h.start();
    h.logLoop.kill();
    Future<Outcome> put = h.put("a");
    h.scheduler.advance(8 * RaftFixture.SECOND_NS);
    assertThat(error(put)).isEqualTo(EtcdError.DEADLINE_EXCEEDED);
  }

  /** The leader arrives between two checks of the deadlines. */
  @Test
  @Covers("P7")
  void aHeldWriteWhoseCallHasClosedIsNotProposed() {
    h.members = Configuration.of(33, 44);
    h.start();
    long nowNs = h.scheduler.nowNs();
    Future<Outcome> open = h.put("open");
    Future<Outcome> expired = h.put("expired", nowNs + 5_000_000);
    Future<Outcome> abandoned =
        h.driver.propose(
            h.client,
            RaftFixture.command("abandoned"),
            Long.MAX_VALUE,
            new ClientWrite() {
              @Override
              public boolean isAbandoned() {
                return h.scheduler.nowNs() > nowNs;
              }
            });
    Future<Outcome> last = h.put("last");
    h.scheduler.advance(10_000_000);
    h.driver.receive(List.of(new Message.Heartbeat(33, RaftFixture.MEMBER, 1, 0, 0)), 0);
    h.scheduler.runReady();

    assertThat(error(expired)).isEqualTo(EtcdError.TIMEOUT);
    assertThat(error(abandoned)).isEqualTo(EtcdError.REQUEST_CANCELED);
    assertThat(List.of(open, last)).noneMatch(Future::isComplete);
    assertThat(h.sent)
        .filteredOn(Message.Propose.class::isInstance)
        .flatExtracting(message -> ((Message.Propose) message).payloads())
        .extracting(sent -> CommandCodec.decode(sent.data()).getPut().getValue().toStringUtf8())
        .containsExactly("open", "last");
  }

  @ParameterizedTest
  @CsvSource({"FULL, TOO_MANY_REQUESTS", "TOO_LARGE, REQUEST_TOO_LARGE"})
  void aWriteThatTheLeaderRefusesForGoodFailsAtOnce(Rejection refusal, EtcdError expected) {
    h.members = Configuration.of(33, 44);
    h.start();
    Future<Outcome> taken = h.put("taken");
    Future<Outcome> refused = h.put("refused");
    h.scheduler.advance(10_000_000);
    h.driver.receive(List.of(new Message.Heartbeat(33, RaftFixture.MEMBER, 1, 0, 0)), 0);
    h.scheduler.runReady();
    Message sent = h.sent.stream().filter(Message.Propose.class::isInstance).toList().get(0);
    long second = ((Message.Propose) sent).firstNumber() + 1;

    h.driver.receive(
        List.of(new Message.ProposalsRejected(33, RaftFixture.MEMBER, 1, second, 1, refusal)), 0);

    assertThat(error(refused)).isEqualTo(expected);
    assertThat(taken.isComplete()).isFalse();
  }

  @Test
  @Covers("B6")
  void refusesLargeRequests() {
    h.serve();
    assertThat(error(h.put("x".repeat(2_000)))).isEqualTo(EtcdError.REQUEST_TOO_LARGE);
    int overhead = 24 + RaftFixture.command("x".repeat(1_900)).getSerializedSize() - 1_900;
    Future<Outcome> fits = h.put("x".repeat(2_000 - overhead));
    Future<Outcome> tooLong = h.put("x".repeat(2_000 - overhead + 1));
    h.scheduler.runReady();
    assertThat(fits.succeeded()).isTrue();
    assertThat(error(tooLong)).isEqualTo(EtcdError.REQUEST_TOO_LARGE);
  }

  @Test
  @Covers({"O7", "R28", "P22"})
  void refusesOrdinaryWritesWhileApplyIsBehind() {
    h.config =
        ConfigBuilder.from(h.config)
            .with(DriverConfig::maxApplyGap, 10)
            .with(DriverConfig::maxApplyGapPrivileged, 20)
            .build();
    h.serve();
    h.machine.stalled = true;
    for (int i = 0; i < 11; i++) {
      h.put("v" + i);
      h.scheduler.runReady();
    }
    Future<Outcome> refused = h.put("one too many");
    assertThat(error(refused)).isEqualTo(EtcdError.TOO_MANY_REQUESTS);
    assertThat(BackPressure.Reason.of(refused.cause())).isEqualTo(BackPressure.Reason.APPLY_LAG);
    assertThat(h.driver.status().commitIndex()).isEqualTo(12);
    Command revoke =
        Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)).build();
    Future<Outcome> privileged = h.driver.propose(h.client, revoke, Long.MAX_VALUE);
    h.scheduler.runReady();
    assertThat(privileged.isComplete()).isFalse();
    h.machine.resume();
    h.scheduler.runReady();
    assertThat(privileged.succeeded()).isTrue();
  }

  @Test
  void aFollowerRefusesWritesOnlyWhenItsLagLasts() {
    h.config = ConfigBuilder.from(h.config).with(DriverConfig::maxApplyGap, 10).build();
    h.members = Configuration.of(33, 44);
    h.start();
    h.scheduler.runReady();
    h.machine.stalled = true;
    List<Entry> missed = new ArrayList<>();
    for (int index = 1; index <= 30; index++) {
      missed.add(new Entry(index, 1, Entry.Kind.COMMAND, Commands.data(RaftFixture.command("a"))));
    }
    h.driver.receive(
        List.of(
            new Message.AppendEntries(33, RaftFixture.MEMBER, 1, new EntryId(0, 0), missed, 30)),
        0);
    h.scheduler.runReady();
    assertThat(h.driver.status().commitIndex()).isEqualTo(30);
    assertThat(h.driver.isBacklogged()).isFalse();

    h.scheduler.advance(4 * RaftFixture.SECOND_NS);
    assertThat(error(h.put("refused"))).isEqualTo(EtcdError.TOO_MANY_REQUESTS);

    h.machine.resume();
    h.scheduler.runReady();
    assertThat(h.driver.isBacklogged()).isFalse();
  }

  @Test
  @Covers("R28")
  void refusesRequestsAboveTheBoundOfEachQueue() {
    bounds(10, 4_000);
    h.serve();
    List<Future<Outcome>> small = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      small.add(h.put("v"));
    }
    h.scheduler.runReady();
    assertThat(small.stream().filter(Future::failed)).hasSize(2);
    assertThat(small.stream().filter(Future::succeeded)).hasSize(10);
    assertThat(BackPressure.Reason.of(small.get(11).cause()))
        .isEqualTo(BackPressure.Reason.WAITING_WRITES);
    List<Future<Outcome>> large = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      large.add(h.put("x".repeat(1_500)));
    }
    h.scheduler.runReady();
    assertThat(large.stream().filter(Future::failed)).hasSize(2);
    assertThat(error(large.get(3))).isEqualTo(EtcdError.TOO_MANY_REQUESTS);
    assertThat(BackPressure.Reason.of(large.get(3).cause()))
        .isEqualTo(BackPressure.Reason.WRITE_MEMORY);
    List<Future<View>> reads = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      reads.add(h.driver.linearizable(h.client, Long.MAX_VALUE));
    }
    h.scheduler.runReady();
    assertThat(reads.stream().filter(Future::failed)).hasSize(2);
  }

  /** Writes that wait for a leader stay in memory, possibly for seconds. */
  @Test
  @Covers("R28")
  void boundsTheBytesThatWaitForALeader() {
    bounds(10_000, 4_000);
    h.start();
    h.logLoop.kill();
    List<Future<Outcome>> large = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      large.add(h.put("x".repeat(1_500)));
      h.scheduler.runReady();
    }
    assertThat(large.get(0).isComplete()).isFalse();
    assertThat(large.get(1).isComplete()).isFalse();
    assertThat(error(large.get(2))).isEqualTo(EtcdError.TOO_MANY_REQUESTS);
    Command revoke =
        Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)).build();
    Future<Outcome> privileged = h.driver.propose(h.client, revoke, Long.MAX_VALUE);
    h.scheduler.runReady();
    assertThat(privileged.isComplete()).as("a privileged command passes the bound (P22)").isFalse();
    h.scheduler.advance(8 * RaftFixture.SECOND_NS);
    Future<Outcome> later = h.put("x".repeat(1_500));
    h.scheduler.runReady();
    assertThat(later.isComplete()).as("writes that timed out free their bytes").isFalse();
  }

  @Test
  @Covers("R28")
  void writesThatWaitForALeaderCountInTheLedger() {
    h.start();
    h.logLoop.kill();
    for (int i = 0; i < 100; i++) {
      h.put("x".repeat(1_500));
      h.scheduler.runReady();
    }
    assertThat(h.memory.usedBytes()).isGreaterThan(100_000);
    h.scheduler.advance(8 * RaftFixture.SECOND_NS);
    assertThat(h.memory.usedBytes()).isZero();
  }

  @Test
  @Covers({"R28", "P22"})
  void boundsTheWritesThatWaitForTheirCommit() {
    bounds(10, 1 << 20);
    h.serve();
    h.logLoop.kill();
    List<Future<Outcome>> puts = new ArrayList<>();
    for (int i = 0; i < 11; i++) {
      puts.add(h.put("v"));
      h.scheduler.runReady();
    }
    assertThat(puts.get(9).isComplete()).isFalse();
    assertThat(error(puts.get(10))).isEqualTo(EtcdError.TOO_MANY_REQUESTS);

    Command revoke =
        Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)).build();
    List<Future<Outcome>> revokes = new ArrayList<>();
    for (int i = 0; i < 11; i++) {
      revokes.add(h.driver.propose(h.client, revoke, Long.MAX_VALUE));
      h.scheduler.runReady();
    }
    assertThat(revokes.subList(0, 10)).noneMatch(Future::isComplete);
    assertThat(error(revokes.get(10))).isEqualTo(EtcdError.TOO_MANY_REQUESTS);
  }

  @Test
  @Covers("R28")
  void boundsTheReadsThatWaitForApply() {
    bounds(10, 1 << 20);
    h.serve();
    h.machine.stalled = true;
    h.put("a");
    h.scheduler.runReady();
    List<Future<View>> reads = new ArrayList<>();
    for (int i = 0; i < 11; i++) {
      reads.add(h.driver.linearizable(h.client, Long.MAX_VALUE));
      h.scheduler.runReady();
    }
    assertThat(reads.get(9).isComplete()).isFalse();
    assertThat(error(reads.get(10))).isEqualTo(EtcdError.TOO_MANY_REQUESTS);
    h.machine.resume();
    h.scheduler.runReady();
    assertThat(reads.subList(0, 10)).allMatch(Future::succeeded);
    Future<View> next = h.driver.linearizable(h.client, Long.MAX_VALUE);
    h.scheduler.runReady();
    assertThat(next.succeeded()).as("answered reads no longer count").isTrue();
  }

  private void bounds(int maxWaiting, long maxWaitingBytes) {
    h.config =
        ConfigBuilder.from(h.config)
            .with(DriverConfig::maxWaiting, maxWaiting)
            .with(DriverConfig::maxWaitingBytes, maxWaitingBytes)
            .build();
  }

  @Test
  @Covers("R26")
  void aViewReportedTwiceContinuesTheReplayOnce() {
    for (int seed = 0; seed < 50; seed++) {
      RaftFixture member = new RaftFixture(seed).serve();
      for (int i = 0; i < 5; i++) {
        member.put("v" + i);
      }
      member.scheduler.runReady();
      member.crash(false);
      member.engineImage = List.of();
      Future<View> serving = member.start();
      member.machine.reportsTwice = true;
      member.scheduler.runUntil(serving::isComplete, 100_000);
      member.scheduler.runReady();
      assertThat(member.fatal).as("seed %d", seed).isEmpty();
      assertThat(serving.succeeded()).as("seed %d", seed).isTrue();
      assertThat(member.driver.status().term()).as("seed %d", seed).isEqualTo(2);
    }
  }

  @Test
  void stopFinishesPendingRequestsAndLeavesACleanLog() throws Exception {
    h.serve();
    Future<Outcome> put = h.put("a");
    Future<Void> stopped = h.driver.stop(h.client, RaftFixture.SECOND_NS);
    Future<Outcome> tooLate = h.put("b");
    h.scheduler.runReady();
    assertThat(put.succeeded()).isTrue();
    assertThat(stopped.succeeded()).isTrue();
    assertThat(error(tooLate)).isEqualTo(EtcdError.STOPPED);
    Future<Void> closed = h.driver.closeLog(h.client);
    h.scheduler.runReady();
    assertThat(closed.succeeded()).isTrue();
    assertThat(h.store.list()).contains("CLEAN");
    h.crash(true);
    h.serve();
    assertThat(h.machine.applied).hasSize(3);
    assertThat(h.store.list()).doesNotContain("CLEAN");
  }

  @Test
  void everyCallOfStopCompletes() {
    h.serve();
    h.machine.stalled = true;
    Future<Outcome> put = h.put("a");
    h.scheduler.runReady();
    Future<Void> first = h.driver.stop(h.client, 60 * RaftFixture.SECOND_NS);
    Future<Void> second = h.driver.stop(h.client, RaftFixture.SECOND_NS);
    h.scheduler.advance(2 * RaftFixture.SECOND_NS);
    assertThat(first.succeeded()).isTrue();
    assertThat(second.succeeded()).isTrue();
    assertThat(error(put)).isEqualTo(EtcdError.STOPPED);
    Future<Void> third = h.driver.stop(h.client, RaftFixture.SECOND_NS);
    h.scheduler.runReady();
    assertThat(third.succeeded()).isTrue();
  }

  @Test
  void stopFailsRequestsThatDoNotFinishInTime() {
    h.serve();
    h.machine.stalled = true;
    Future<Outcome> put = h.put("a");
    h.scheduler.runReady();
    Future<View> read = h.driver.linearizable(h.client, Long.MAX_VALUE);
    Future<Void> stopped = h.driver.stop(h.client, RaftFixture.SECOND_NS);
    h.scheduler.runReady();
    assertThat(stopped.isComplete()).isFalse();
    h.scheduler.advance(2 * RaftFixture.SECOND_NS);
    assertThat(stopped.succeeded()).isTrue();
    assertThat(error(put)).isEqualTo(EtcdError.STOPPED);
    assertThat(error(read)).isEqualTo(EtcdError.STOPPED);
  }

  /** The fixture's transport loads no snapshot. */
  @Test
  @Covers("R24")
  void aSnapshotThatCannotBeLoadedLeavesTheStateAndAllowsTheNext() {
    h.members = Configuration.of(33, 44);
    h.start();
    h.scheduler.advance(10_000_000); // the replay
    long applied = h.driver.view().appliedIndex();
    for (long index : List.of(100L, 200L)) {
      SnapshotMetadata snapshot =
          new SnapshotMetadata(new EntryId(index, 2), Configuration.of(33, 44, RaftFixture.MEMBER));
      Future<Boolean> installed =
          h.driver.receive(
              h.client, new Message.InstallSnapshot(33, RaftFixture.MEMBER, 2, snapshot));
      h.scheduler.advance(10_000_000);

      assertThat(installed.result()).isFalse();
      assertThat(h.driver.view().appliedIndex()).isEqualTo(applied);
    }
    assertThat(h.snapshotLoads).isEqualTo(2);
  }

  private EtcdError error(Future<?> future) {
    h.scheduler.runReady();
    assertThat(future.failed()).as("failed").isTrue();
    return (EtcdError) ((EtcdException) future.cause()).error();
  }
}
