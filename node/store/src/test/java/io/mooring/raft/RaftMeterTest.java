package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.base.Resources;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftStart;
import io.mooring.raft.core.ReadState;
import io.mooring.raft.core.Role;
import io.mooring.simulated.SimScheduler;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Slow and failed reads and late heartbeats are counted in the same cases as by etcd. */
class RaftMeterTest {

  private static final long SECOND_NS = 1_000_000_000;
  private static final Configuration THREE = Configuration.of(1, 2, 3);

  private final SimScheduler scheduler = new SimScheduler(1);
  private final SimScheduler.SimLoop client = scheduler.loop("client");
  private final ReplyBatch replies = new ReplyBatch();
  private final RaftMeter meter = new RaftMeter();
  private final ReadQueue reads =
      new ReadQueue(
          DriverConfig.of(Resources.PROCESS, RaftConfig.of(1), 0, 1_000, SECOND_NS / 10, SECOND_NS),
          replies,
          meter,
          new LagDetector(RaftFixture.config(1), 0));

  private final Raft core =
      new Raft(
          RaftConfig.of(1),
          new RaftStart(
              new HardState(1, 0),
              new EntryId(0, 0),
              THREE,
              new EntryId(0, 0),
              List.of(),
              List.of(),
              0),
          new SplittableRandom(1));

  private Reply<View> read(long deadlineNs, EtcdError timeoutError) {
    Reply<View> reply = Reply.on(client);
    reads.add(List.of(new ReadQueue.Read(reply, deadlineNs, timeoutError)));
    return reply;
  }

  private void followTwo() {
    core.step(new Message.Heartbeat(2, 1, 1, 0, 1));
  }

  private EtcdError error(Reply<View> reply) {
    replies.flush();
    scheduler.runReady();
    return (EtcdError) ((EtcdException) reply.promise().future().cause()).error();
  }

  @Test
  void aReadThatTimesOutIsSlow() {
    Reply<View> first = read(7 * SECOND_NS, EtcdError.TIMEOUT);
    reads.maybeBeginRound(core, 0);
    reads.expire(6 * SECOND_NS);
    assertThat(meter.slowReads.sum()).isZero();
    reads.expire(7 * SECOND_NS);
    assertThat(error(first)).isEqualTo(EtcdError.TIMEOUT);
    assertThat(meter.slowReads.sum()).isOne();
    assertThat(meter.failedReads.sum()).isZero();
  }

  @Test
  void aReadWithAShortDeadlineOfItsClientIsNotSlow() {
    Reply<View> soon = read(SECOND_NS, EtcdError.DEADLINE_EXCEEDED);
    reads.expire(7 * SECOND_NS);
    assertThat(error(soon)).isEqualTo(EtcdError.DEADLINE_EXCEEDED);
    assertThat(meter.slowReads.sum()).isZero();
  }

  @Test
  void anAnswerToARepeatedRoundIsSlow() {
    followTwo();
    read(7 * SECOND_NS, EtcdError.TIMEOUT);
    reads.maybeBeginRound(core, 0);
    reads.maybeBeginRound(core, SECOND_NS);
    reads.onConfirmed(new ReadState(1, 5, 0), 1);
    assertThat(meter.slowReads.sum()).isOne();
    reads.onConfirmed(new ReadState(2, 5, 0), 1);
    assertThat(meter.slowReads.sum()).isOne();
  }

  @Test
  void aRoundFailsWhenTheLeaderChanges() {
    followTwo();
    Reply<View> read = read(7 * SECOND_NS, EtcdError.TIMEOUT);
    reads.onLeaderChanged();
    assertThat(meter.failedReads.sum()).as("no round was in progress").isZero();
    reads.maybeBeginRound(core, 0);
    reads.onLeaderChanged();
    assertThat(error(read)).isEqualTo(EtcdError.LEADER_CHANGED);
    assertThat(meter.failedReads.sum()).isOne();
    assertThat(meter.slowReads.sum()).isZero();
  }

  @Test
  void heartbeatsAfterAPauseOfTheLeaderAreLate() {
    meter.recordTick(Role.Kind.FOLLOWER, THREE, 0, 100);
    meter.recordTick(Role.Kind.LEADER, THREE, 300, 100);
    meter.recordTick(Role.Kind.LEADER, THREE, 500, 100);
    assertThat(meter.lateHeartbeats.sum()).isZero();
    meter.recordTick(Role.Kind.LEADER, THREE, 701, 100);
    assertThat(meter.lateHeartbeats.sum()).isEqualTo(2);
    meter.recordTick(Role.Kind.FOLLOWER, THREE, 1_500, 100);
    assertThat(meter.lateHeartbeats.sum()).isEqualTo(2);
  }
}
