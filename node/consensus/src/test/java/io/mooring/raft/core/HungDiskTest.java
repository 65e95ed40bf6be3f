package io.mooring.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import org.junit.jupiter.api.Test;

/**
 * A disk that neither finishes a write nor fails, like a cloud volume that switches to another
 * path. Ticks and messages continue. An election timeout is ten ticks.
 */
class HungDiskTest {

  private final PaperCluster c = PaperCluster.withPreVote(1, 2, 3);

  /** The leader's disk hangs during a write that the others have durably. */
  private void hang(long leader, long... others) {
    c.propose(leader);
    c.turn(leader);
    exchange(leader, others);
  }

  /** Delivers all messages; only the disks of the other members make progress. */
  private void exchange(long hung, long... others) {
    for (int round = 0; round < 4; round++) {
      c.turn(hung);
      deliver(hung);
      for (long other : others) {
        c.work(other);
        deliver(other);
      }
    }
  }

  private void deliver(long from) {
    for (Message message : c.sent(from)) {
      c.raft(message.to()).step(message);
    }
  }

  private void pass(int ticks, long hung, long... others) {
    for (int i = 0; i < ticks; i++) {
      c.tick(hung, 1);
      for (long other : others) {
        c.tick(other, 1);
      }
      exchange(hung, others);
    }
  }

  @Test
  @Covers({"R16", "R23"})
  void aLeaderWithAHungDiskTransfersLeadership() {
    c.lead(1);
    hang(1, 2, 3);
    pass(19, 1, 2, 3);
    assertThat(c.role(1)).as("a slow disk is not enough").isEqualTo(Role.Kind.LEADER);
    assertThat(c.raft(1).unfinishedWriteTicks()).isEqualTo(19);
    pass(1, 1, 2, 3);
    assertThat(c.role(1)).isEqualTo(Role.Kind.FOLLOWER);
    assertThat(c.role(2)).as("at once, without an election timeout").isEqualTo(Role.Kind.LEADER);
    c.propose(2);
    exchange(1, 2, 3);
    assertThat(c.raft(2).appliedIndex()).as("writes go on").isEqualTo(c.raft(2).lastIndex());

    // While its disk hangs it neither wins nor disturbs elections; afterwards it catches up.
    long term = c.term(2);
    pass(100, 1, 2, 3);
    assertThat(c.role(2)).isEqualTo(Role.Kind.LEADER);
    assertThat(c.term(2)).isEqualTo(term);
    c.settle();
    c.tick(2, 1);
    c.settle();
    assertThat(c.raft(1).appliedIndex()).isEqualTo(c.raft(2).lastIndex());
  }

  @Test
  @Covers("R23")
  void stepsDownIfTheTransferFails() {
    c.lead(1);
    hang(1, 2, 3);
    for (int i = 0; i < 30; i++) {
      c.tick(1, 1);
      c.turn(1);
      for (Message message : c.sent(1)) {
        if (!(message instanceof Message.TimeoutNow)) { // these are lost
          c.raft(message.to()).step(message);
        }
      }
      c.work(2);
      c.work(3);
      deliver(2);
      deliver(3);
      assertThat(c.role(1)).isEqualTo(i < 29 ? Role.Kind.LEADER : Role.Kind.FOLLOWER);
      assertThat(c.raft(1).transferee()).isEqualTo(i >= 19 && i < 29 ? 2 : 0);
    }
  }

  /** The others depend on this member, or their disks hang, too: another leader would not help. */
  @Test
  @Covers("R16")
  void keepsLeadingIfTheOthersCannotCommitWithoutIt() {
    PaperCluster alone = PaperCluster.withPreVote(1).lead(1);
    alone.propose(1);
    alone.turn(1);
    alone.tick(1, 1_000);
    assertThat(alone.role(1)).isEqualTo(Role.Kind.LEADER);

    PaperCluster two = PaperCluster.withPreVote(1, 2).lead(1);
    stays(two, true, 2);

    // The disks of all members hang.
    c.lead(1);
    stays(c, false, 2, 3);
  }

  private static void stays(PaperCluster p, boolean othersWrite, long... others) {
    p.propose(1);
    for (int i = 0; i < 100; i++) {
      p.tick(1, 1);
      p.turn(1);
      p.sent(1).forEach(message -> p.raft(message.to()).step(message));
      for (long other : others) {
        if (othersWrite) {
          p.work(other);
        } else {
          p.turn(other);
        }
        p.sent(other).forEach(message -> p.raft(message.to()).step(message));
      }
      assertThat(p.role(1)).isEqualTo(Role.Kind.LEADER);
      assertThat(p.raft(1).transferee()).isZero();
    }
  }

  @Test
  @Covers("R3")
  void aFollowerWithAHungDiskDoesNotCampaign() {
    c.lead(1);
    c.propose(1);
    c.work(1);
    deliver(1);
    c.turn(3); // its disk has begun to write the entry and does not finish
    c.tick(3, 100);
    c.turn(3);
    assertThat(c.role(3)).isEqualTo(Role.Kind.FOLLOWER);
    assertThat(c.sent(3)).noneMatch(Message.VoteRequest.class::isInstance);
    c.work(3);
    c.tick(3, 10);
    assertThat(c.role(3)).isEqualTo(Role.Kind.PRE_CANDIDATE);
  }
}
