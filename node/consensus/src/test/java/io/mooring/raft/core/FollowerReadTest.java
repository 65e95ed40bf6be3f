package io.mooring.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower's ReadIndex request replaces a round of heartbeats if, and only if, that is safe. */
class FollowerReadTest {

  private PaperCluster c = new PaperCluster(1, 2, 3).lead(1);

  @Test
  @Covers({"R13", "P3"})
  void withThreeVotersAReadTakesOneRoundTrip() {
    c.raft(1).step(request(2, 5));

    List<Message> sent = c.sent(1, Message.class);
    assertThat(sent).containsExactly(new Message.ReadIndexReply(1, 2, 1, 5, 1, 0));
    c.raft(2).step(sent.get(0));
    assertThat(c.turn(2).reads()).containsExactly(new ReadState(5, 1, 0));
  }

  @Test
  @Covers({"R13", "P3"})
  void withFiveVotersAReadNeedsARoundOfHeartbeats() {
    c = new PaperCluster(1, 2, 3, 4, 5).lead(1);

    assertNeedsHeartbeats(2);
  }

  @Test
  @Covers({"R13", "R22"})
  void aLearnerIsNoPartOfTheQuorum() {
    lead(new Configuration(List.of(1L, 2L, 3L), List.of(), List.of(4L)));

    assertNeedsHeartbeats(4);
  }

  @Test
  @Covers({"R13", "R19"})
  void aJointConfigurationNeedsBothMajorities() {
    Configuration joint = new Configuration(List.of(1L, 2L, 4L), List.of(1L, 3L, 4L), List.of());
    c = new PaperCluster(joint, RaftLimits.DEFAULT, false);
    c.raft(1).campaign();
    c.work(1);
    c.raft(1).step(new Message.VoteReply(4, 1, 1, false, true, EntryId.ZERO));
    c.work(1);
    c.raft(1).step(new Message.Appended(4, 1, 1, 1));
    assertThat(c.raft(1).commitIndex()).isEqualTo(1);

    c.raft(1).step(new Message.ReadIndex(2, 1, 1, 5));
    c.raft(1).step(new Message.ReadIndex(3, 1, 1, 6));
    c.raft(1).step(new Message.ReadIndex(4, 1, 1, 7));

    assertThat(replies()).extracting(Message::to).containsExactly(4L);
  }

  @Test
  @Covers({"R13", "R18"})
  void aFourthVoterEndsTheShortcut() {
    c.raft(1).proposeConfChange(1, ConfigChange.of(ConfigChange.Kind.ADD_VOTER, 4));
    c.settle(1, 2, 3);

    assertNeedsHeartbeats(2);
  }

  @Test
  @Covers({"R13", "R20"})
  void aRemovedMemberGetsNoResponse() {
    Message.ReadIndex delayed = request(3, 5);
    c.raft(1).proposeConfChange(1, ConfigChange.of(ConfigChange.Kind.REMOVE, 3));
    c.settle();

    c.raft(1).step(delayed);

    assertThat(replies()).isEmpty();
  }

  @Test
  @Covers({"R12", "R13"})
  void aNewLeaderFirstCommitsAnEntryOfItsTerm() {
    c = new PaperCluster(1, 2, 3);
    c.raft(1).campaign();
    c.work(1);
    c.raft(1).step(new Message.VoteReply(2, 1, 1, false, true, EntryId.ZERO));

    c.raft(1).step(new Message.ReadIndex(2, 1, 1, 5));

    assertThat(replies()).isEmpty();
  }

  /** Member 1 still believes that it leads, and the request proves nothing about the present. */
  @Test
  @Covers({"R13", "P3"})
  void aDelayedRequestConfirmsNoOtherRead() {
    Message.ReadIndex delayed = request(2, 5);
    c.raft(2).step(new Message.TimeoutNow(1, 2, 1));
    c.settle(2, 3);
    assertThat(c.role(2)).isEqualTo(Role.Kind.LEADER);

    assertThat(c.raft(1).readIndex(9)).isNull();
    c.raft(1).step(delayed);
    c.raft(1).step(delayed);

    assertThat(c.turn(1).reads()).isEmpty();
    List<Message.ReadIndexReply> replies = replies();
    assertThat(replies).extracting(Message.ReadIndexReply::context).containsExactly(5L, 5L);
    replies.forEach(c.raft(2)::step);
    assertThat(c.turn(2).reads()).isEmpty();
  }

  @Test
  @Covers({"R13", "R23"})
  void aLeadershipTransferDoesNotInterruptReads() {
    assertThat(c.raft(1).transferLeadership(3)).isNull();

    c.raft(1).step(request(2, 5));

    assertThat(replies()).hasSize(1);
  }

  @Test
  @Covers("R13")
  void aRequestOfAnEarlierTermGetsNoResponse() {
    Message.ReadIndex delayed = request(2, 5);
    c.raft(1).transferLeadership(3);
    c.settle();
    c.raft(3).transferLeadership(1);
    c.settle();
    assertThat(c.role(1)).isEqualTo(Role.Kind.LEADER);

    c.raft(1).step(delayed);

    assertThat(replies()).isEmpty();
  }

  @Test
  @Covers({"R13", "R22"})
  void aForwardedRenewalConfirmsOnlyTheLeaderOfItsTermAndOnlyWithAQuorum() {
    lead(new Configuration(List.of(1L, 2L, 3L), List.of(), List.of(4L)));

    assertThat(c.raft(1).isConfirmedBy(2, 1)).isTrue();
    assertThat(c.raft(1).isConfirmedBy(2, 0)).as("no term").isFalse();
    assertThat(c.raft(1).isConfirmedBy(2, 2)).as("a later term").isFalse();
    assertThat(c.raft(1).isConfirmedBy(4, 1)).as("a learner").isFalse();
    assertThat(c.raft(1).isConfirmedBy(1, 1)).as("the leader itself").isFalse();
    assertThat(c.raft(3).isConfirmedBy(2, 1)).as("not the leader").isFalse();
    assertThat(new PaperCluster(1, 2, 3, 4, 5).lead(1).raft(1).isConfirmedBy(2, 1)).isFalse();
  }

  private void lead(Configuration configuration) {
    c = new PaperCluster(configuration, RaftLimits.DEFAULT, false).lead(1);
  }

  private Message.ReadIndex request(long member, long context) {
    assertThat(c.raft(member).readIndex(context)).isNull();
    return c.sent(member, Message.ReadIndex.class).get(0);
  }

  private List<Message.ReadIndexReply> replies() {
    return c.sent(1, Message.ReadIndexReply.class);
  }

  private void assertNeedsHeartbeats(long member) {
    c.raft(1).step(request(member, 5));
    List<Message> sent = c.sent(1, Message.class);
    assertThat(sent).isNotEmpty().allMatch(Message.Heartbeat.class::isInstance);
    for (Message heartbeat : sent) {
      if (c.members.containsKey(heartbeat.to())) {
        c.raft(heartbeat.to()).step(heartbeat);
        c.sent(heartbeat.to(), Message.class).forEach(c.raft(1)::step);
      }
    }
    assertThat(replies()).extracting(Message::to).containsExactly(member);
  }
}
