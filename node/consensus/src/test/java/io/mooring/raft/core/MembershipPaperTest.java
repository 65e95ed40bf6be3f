package io.mooring.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.base.Check;
import io.mooring.simulated.ConfigBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Membership, leadership transfer and snapshots: sections 6 and 7, and chapters 3 and 4. */
class MembershipPaperTest {

  private final PaperCluster c = new PaperCluster(1, 2, 3);

  private static ConfigChange add(long id) {
    return ConfigChange.of(ConfigChange.Kind.ADD_VOTER, id);
  }

  private static ConfigChange remove(long id) {
    return ConfigChange.of(ConfigChange.Kind.REMOVE, id);
  }

  /**
   * The bug found in 2015: without an entry of its own term, a new leader could begin a change that
   * leads to a configuration whose quorums do not overlap with those of an earlier leader's change.
   */
  @Test
  @Covers({"R18", "R12"})
  void noChangeBeforeTheTermsFirstCommit() {
    c.raft(1).campaign();
    c.work(1);
    c.raft(1).step(new Message.VoteReply(2, 1, 1, false, true, EntryId.ZERO));
    assertThat(c.role(1)).isEqualTo(Role.Kind.LEADER);
    assertThat(c.raft(1).proposeConfChange(1, remove(3))).isEqualTo(Rejection.CHANGE_PENDING);
    c.settle();
    assertThat(c.raft(1).proposeConfChange(1, remove(3))).isNull();
  }

  @Test
  @Covers("R18")
  void oneChangeAtATime() {
    c.lead(1);
    assertThat(c.raft(1).proposeConfChange(1, remove(3))).isNull();
    assertThat(c.raft(1).proposeConfChange(1, remove(2))).isEqualTo(Rejection.CHANGE_PENDING);
    c.settle();
    assertThat(c.raft(1).configuration()).isEqualTo(Configuration.of(1, 2));
    assertThat(c.raft(1).proposeConfChange(1, add(3))).isNull();
  }

  /** A change of an earlier leader must be applied before the next one. */
  @Test
  @Covers("R18")
  void aNewLeaderFirstAppliesTheChangeInItsLog() {
    c.lead(1);
    c.raft(1).proposeConfChange(1, remove(3));
    c.work(1);
    for (Message message : c.sent(1)) {
      if (message.to() == 2) {
        c.raft(2).step(message);
      }
    }
    c.work(2);
    c.sent(2);
    c.forgetLeader(3);
    c.tick(2, 10);
    c.settle(2, 3);
    assertThat(c.role(2)).isEqualTo(Role.Kind.LEADER);
    assertThat(c.raft(2).configuration()).isEqualTo(Configuration.of(1, 2));
  }

  @Test
  @Covers("R18")
  void aMemberWithAnUnappliedChangeDoesNotCampaign() {
    c.lead(1);
    c.raft(1).proposeConfChange(1, remove(3));
    c.work(1);
    c.sent(1).stream().filter(message -> message.to() == 2).forEach(c.raft(2)::step);
    c.work(2);
    c.raft(2).step(new Message.Heartbeat(1, 2, 1, 2, 9));
    assertThat(c.raft(2).commitIndex()).isEqualTo(2);
    c.tick(2, 50);
    assertThat(c.role(2)).isEqualTo(Role.Kind.FOLLOWER);
    c.work(2);
    c.tick(2, 50);
    assertThat(c.role(2)).isNotEqualTo(Role.Kind.FOLLOWER);
  }

  /**
   * A member that was down receives two changes at once, and crashes as soon as they are on its
   * disk. By the configuration before both, two of three votes would make it leader, while three of
   * the newest five could elect another one in the same term.
   */
  @Test
  @Covers("R18")
  void aLogWithTwoChangesRecordsThatTheFirstIsCommitted() {
    Entry first = new Entry(1, 1, Entry.Kind.CONFIG, add(4).encode());
    Entry second = new Entry(2, 1, Entry.Kind.CONFIG, add(5).encode());
    c.raft(1).step(new Message.AppendEntries(2, 1, 1, EntryId.ZERO, List.of(first, second), 1));
    c.turn(1);
    c.member(1).persist();
    c.member(1).restart();
    c.tick(1, 50);
    assertThat(c.role(1)).as("role before it has applied the change").isEqualTo(Role.Kind.FOLLOWER);
    c.work(1);
    assertThat(c.raft(1).configuration()).isEqualTo(Configuration.of(1, 2, 3, 4));
  }

  /** 6: more than one voter at once goes through a joint configuration, and out of it. */
  @Test
  @Covers("R19")
  void aReplacementIsJointUntilBothMajoritiesAgree() {
    PaperCluster p = new PaperCluster(1, 2, 3).lead(1);
    ConfigChange replace =
        new ConfigChange(
            List.of(
                new ConfigChange.Step(ConfigChange.Kind.REMOVE, 2),
                new ConfigChange.Step(ConfigChange.Kind.REMOVE, 3)),
            new byte[0]);
    assertThat(p.raft(1).proposeConfChange(1, replace)).isNull();
    for (int i = 0; i < 3 && p.raft(1).commitIndex() < 2; i++) {
      p.work(1);
      for (Message message : p.sent(1)) {
        p.raft(message.to()).step(message);
      }
      p.work(2);
      p.sent(2).forEach(p.raft(1)::step);
    }
    p.work(1);
    assertThat(p.raft(1).configuration().isJoint()).isTrue();
    long leave = p.raft(1).lastIndex();
    assertThat(leave).isEqualTo(3);
    assertThat(p.raft(1).commitIndex()).as("its own majority alone").isEqualTo(2);
    p.settle();
    assertThat(p.raft(1).configuration()).isEqualTo(Configuration.of(1));
  }

  /** 6: a leader that is not part of the new configuration "steps down" once it is committed. */
  @Test
  @Covers("R20")
  void aRemovedLeaderStepsDownAndNominatesASuccessor() {
    c.lead(1);
    c.raft(1).proposeConfChange(1, remove(1));
    c.settle();
    assertThat(c.role(1)).isEqualTo(Role.Kind.FOLLOWER);
    c.tick(1, 100);
    assertThat(c.role(1)).isEqualTo(Role.Kind.FOLLOWER);
    c.forgetLeader(3);
    c.tick(2, 10);
    c.settle();
    assertThat(c.raft(3).softState().leaderId()).isIn(2L, 3L);
  }

  /** The request to campaign arrives between the commit of the removal and its application. */
  @Test
  @Covers("R20")
  void theSuccessorOfARemovedLeaderCampaignsOnceItHasAppliedTheRemoval() {
    c.lead(1);
    c.raft(1).proposeConfChange(1, remove(1));
    c.work(1);
    c.sent(1).forEach(message -> c.raft(message.to()).step(message));
    c.work(2);
    c.sent(2).forEach(c.raft(1)::step);
    c.work(1);
    assertThat(c.role(1)).as("removed").isEqualTo(Role.Kind.FOLLOWER);
    c.sent(1).stream().filter(message -> message.to() == 2).forEach(c.raft(2)::step);
    assertThat(c.raft(2).commitIndex()).isEqualTo(2);
    assertThat(c.role(2)).isEqualTo(Role.Kind.FOLLOWER);
    c.turn(2);
    c.member(2).persist(); // the commit index
    c.turn(2);
    c.member(2).apply(2);
    assertThat(c.role(2)).isEqualTo(Role.Kind.CANDIDATE);
    c.settle(2, 3);
    assertThat(c.role(2)).isEqualTo(Role.Kind.LEADER);
  }

  /** As above, but the leader was not removed: it has given up the transfer, and goes on. */
  @Test
  @Covers("R23")
  void aLeaderThatGoesOnIsNotDeposedByItsOldRequest() {
    c.lead(1);
    c.raft(1).proposeConfChange(1, remove(3));
    c.work(1);
    c.sent(1).forEach(message -> c.raft(message.to()).step(message));
    c.work(2);
    c.sent(2).forEach(c.raft(1)::step);
    c.work(1);
    c.sent(1).stream().filter(message -> message.to() == 2).forEach(c.raft(2)::step);
    assertThat(c.raft(2).commitIndex()).isEqualTo(2);
    c.raft(2).step(new Message.TimeoutNow(1, 2, 1));
    c.raft(2).step(new Message.Heartbeat(1, 2, 1, 0, 1));
    c.turn(2);
    c.member(2).persist(); // the commit index
    c.turn(2);
    c.member(2).apply(2);
    assertThat(c.role(2)).isEqualTo(Role.Kind.FOLLOWER);
  }

  @Test
  @Covers("R22")
  void aPromotedLearnerCounts() {
    Configuration configuration = new Configuration(List.of(1L, 2L), List.of(), List.of(3L));
    PaperCluster l = new PaperCluster(configuration, RaftLimits.DEFAULT, false).lead(1);
    l.propose(1);
    l.settle(1, 3);
    assertThat(l.raft(1).commitIndex()).as("a learner does not count").isEqualTo(1);
    l.raft(1).reportUnreachable(2);
    l.tick(1, 2);
    l.settle();
    l.tick(1, 2);
    l.settle();
    assertThat(l.raft(1).commitIndex()).isEqualTo(2);
    l.raft(1).proposeConfChange(1, add(3));
    l.settle();
    l.propose(1);
    l.settle(1, 3);
    assertThat(l.raft(1).commitIndex()).isEqualTo(4);
  }

  /** Thesis 3.10: the leader "stops accepting new client requests", and gives up in time. */
  @Test
  @Covers("R23")
  void aLeadershipTransferRefusesProposalsAndTimesOut() {
    c.lead(1);
    assertThat(c.raft(2).transferLeadership(3)).isEqualTo(Rejection.NOT_LEADER);
    assertThat(c.raft(1).transferLeadership(9)).isEqualTo(Rejection.NOT_VOTER);
    assertThat(c.raft(1).transferLeadership(1)).isNull();
    assertThat(c.raft(1).transferee()).isZero();
    assertThat(c.raft(1).transferLeadership(2)).isNull();
    assertThat(c.raft(1).propose(1, PaperCluster.commands(PaperCluster.DATA)))
        .isEqualTo(new ProposeResult(0, Rejection.IN_TRANSFER));
    c.work(1);
    c.sent(1);
    c.tick(1, 10);
    assertThat(c.raft(1).transferee()).isZero();
    assertThat(c.raft(1).propose(1, PaperCluster.commands(PaperCluster.DATA)).accepted())
        .isEqualTo(1);
  }

  @Test
  @Covers("R23")
  void aLeadershipTransferWaitsUntilTheOtherHasAllEntries() {
    PaperCluster p = PaperCluster.withPreVote(1, 2, 3).lead(1);
    p.propose(1);
    assertThat(p.raft(1).transferLeadership(2)).isNull();
    assertThat(p.sent(1, Message.TimeoutNow.class)).isEmpty();
    p.raft(1).step(new Message.Appended(2, 1, 1, 2));
    assertThat(p.sent(1, Message.TimeoutNow.class)).hasSize(1);
    PaperCluster q = PaperCluster.withPreVote(1, 2, 3).lead(1);
    q.raft(1).transferLeadership(2);
    q.settle();
    assertThat(q.role(2)).isEqualTo(Role.Kind.LEADER);
    assertThat(q.role(1)).isEqualTo(Role.Kind.FOLLOWER);
  }

  /** 7: a snapshot replaces entries that are no longer in the log. */
  @Test
  @Covers({"R24", "R25"})
  void aMemberBehindTheLogWindowGetsASnapshot() {
    PaperCluster p = withOneBehindTheWindow();
    assertThat(p.turn(1).snapshotRecipients()).containsExactly(3L);
    assertThat(p.turn(1).snapshotRecipients()).as("requested once").isEmpty();
    SnapshotMetadata transfer = p.member(1).snapshot();
    Message.InstallSnapshot offer = new Message.InstallSnapshot(1, 3, 1, transfer);
    p.raft(3).step(offer);
    Ready ready = p.turn(3);
    assertThat(ready.install()).isEqualTo(transfer);
    p.raft(3).step(offer);
    assertThat(p.turn(3).install()).as("one at a time").isNull();
    p.tick(3, 50);
    assertThat(p.role(3)).as("no campaign during the installation").isEqualTo(Role.Kind.FOLLOWER);
    p.raft(3).step(new Message.Heartbeat(1, 3, 1, 0, 99));
    p.member(3).installed();
    assertThat(p.raft(3).commitIndex()).isEqualTo(transfer.last().index());
    assertThat(p.raft(3).appliedIndex()).isEqualTo(transfer.last().index());
    p.settle();
    p.propose(1);
    p.settle();
    assertThat(p.raft(3).lastIndex()).isEqualTo(p.raft(1).lastIndex());
    p.raft(3).step(offer);
    assertThat(p.turn(3).install()).as("older than what is committed").isNull();
  }

  /** Member 1 leads and has just found that it no longer has the entries that 3 lacks. */
  private static PaperCluster withOneBehindTheWindow() {
    RaftLimits limits =
        ConfigBuilder.from(RaftLimits.DEFAULT).with(RaftLimits::retainedBytes, 0).build();
    PaperCluster p = new PaperCluster(Configuration.of(1, 2, 3), limits, false);
    p.raft(1).campaign();
    p.settle(1, 2);
    for (int i = 0; i < 5; i++) {
      p.propose(1);
      p.settle(1, 2);
    }
    p.sent(1);
    p.tick(1, 1);
    p.work(1);
    for (Message beat : p.sent(1)) {
      p.raft(beat.to()).step(beat);
    }
    p.work(3);
    p.sent(3).forEach(p.raft(1)::step);
    p.tick(1, 1);
    return p;
  }

  /**
   * The end of the snapshot may be reported before the acknowledgement arrives, or without it: they
   * use different connections.
   */
  @Test
  @Covers({"R24", "R25"})
  void anInstalledSnapshotIsNotSentAgain() {
    PaperCluster p = withOneBehindTheWindow();
    assertThat(p.turn(1).snapshotRecipients()).containsExactly(3L);
    SnapshotMetadata transfer = p.member(1).snapshot();
    p.raft(3).step(new Message.InstallSnapshot(1, 3, 1, transfer));
    p.turn(3);
    p.member(3).installed();
    assertThat(p.sent(3, Message.Appended.class)).as("lost").hasSize(1);

    p.raft(1).reportSnapshot(3);
    assertThat(afterHeartbeats(p)).isEqualTo(Progress.State.REPLICATE);
    p.propose(1);
    p.settle();
    p.tick(1, 1);
    p.settle();
    assertThat(p.raft(3).appliedIndex()).isEqualTo(p.raft(1).lastIndex());
  }

  private static Progress.State afterHeartbeats(PaperCluster p) {
    for (int i = 0; i < 3; i++) {
      p.tick(1, 1);
      p.settle();
    }
    Leader leader = (Leader) p.raft(1).role();
    return java.util.Objects.requireNonNull(leader.progress().get(3L)).state();
  }

  /**
   * Loading a snapshot may take minutes. If the member did not vote meanwhile, two healthy members
   * of three could be without a leader for as long.
   */
  @Test
  @Covers({"R3", "R24"})
  void votesWhileItLoadsASnapshot() {
    PaperCluster p = new PaperCluster(Configuration.of(1, 2, 3), RaftLimits.DEFAULT, false);
    p.lead(1);
    p.forgetLeader(3);
    SnapshotMetadata transfer = new SnapshotMetadata(new EntryId(9, 1), p.raft(1).configuration());
    p.raft(3).step(new Message.InstallSnapshot(1, 3, 1, transfer));
    assertThat(p.turn(3).install()).isEqualTo(transfer);

    p.raft(3).step(new Message.VoteRequest(2, 3, 2, new EntryId(9, 1), false, true));
    Ready ready = p.turn(3);
    Append append = Check.present(ready.append(), "nothing is written");
    assertThat(append.hardState()).isEqualTo(new HardState(2, 2));
    assertThat(append.entries()).isEmpty();
    assertThat(p.sent(3)).as("not before the vote is durable").isEmpty();
    p.member(3).persist();
    p.turn(3);
    assertThat(p.sent(3))
        .singleElement()
        .isInstanceOfSatisfying(
            Message.VoteReply.class, reply -> assertThat(reply.granted()).isTrue());

    // Once the snapshot is loaded the log restarts, and no append is handed out until then.
    p.raft(3).step(new Message.VoteRequest(1, 3, 3, new EntryId(9, 1), false, true));
    p.raft(3).reportSnapshotLoaded(transfer);
    assertThat(p.turn(3).append()).isNull();
    p.member(3).installed();
    assertThat(Check.present(p.turn(3).append(), "nothing is written").hardState())
        .isEqualTo(new HardState(3, 1));
    assertThat(p.raft(3).appliedIndex()).isEqualTo(9);
  }

  /** The removed leader never leaves its term, because a pre-vote does not change it. */
  @Test
  @Covers({"R20", "P23"})
  void theLastVoterLearnsOfTheRemovalFromAMemberInAnOlderTerm() {
    PaperCluster p = PaperCluster.withPreVote(1, 2).lead(1);
    p.raft(1).proposeConfChange(1, remove(1));
    p.sent(1, Message.AppendEntries.class).forEach(p.raft(2)::step);
    p.propose(1); // the old leader now has the longer log, and will reject every vote request
    p.sent(2, Message.Appended.class).forEach(p.raft(1)::step);
    assertThat(p.sent(1, Message.TimeoutNow.class)).hasSize(1);
    p.raft(2).step(new Message.TimeoutNow(1, 2, 1));
    assertThat(p.sent(2, Message.VoteRequest.class)).as("a request that is lost").hasSize(1);

    for (int i = 0; i < 3; i++) {
      p.tick(2, 20);
      p.settle();
    }

    assertThat(p.term(1)).isEqualTo(1);
    assertThat(p.role(2)).isEqualTo(Role.Kind.LEADER);
  }

  @Test
  @Covers({"R24", "R25"})
  void aLostSnapshotIsSentAgain() {
    PaperCluster p = withOneBehindTheWindow();
    assertThat(p.turn(1).snapshotRecipients()).containsExactly(3L);
    p.raft(1).reportSnapshot(3);
    assertThat(afterHeartbeats(p)).isEqualTo(Progress.State.SNAPSHOT);
  }

  @Test
  @Covers({"R21", "R18"})
  void nothingIsAppliedPastAChangeThatHasNotTakenEffect() {
    Raft raft = c.raft(1);
    c.lead(1);
    raft.proposeConfChange(1, remove(3));
    raft.propose(1, PaperCluster.commands(PaperCluster.DATA));
    c.turn(1);
    c.member(1).persist();
    raft.step(new Message.Appended(2, 1, 1, 3));
    assertThat(c.turn(1).committed()).as("before the commit index is stored").isEmpty();
    c.member(1).persist();
    Ready ready = c.turn(1);
    assertThat(ready.committed()).extracting(Entry::index).containsExactly(2L);
    assertThatThrownBy(() -> raft.reportApplied(2)).hasMessageContaining("(R21)");
    raft.applyConfigChange(2, true);
    raft.reportApplied(2);
    assertThat(c.turn(1).committed()).extracting(Entry::index).containsExactly(3L);
  }
}
