package io.mooring.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.api.util.ReplicaIds;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A leader feeds a read replica and confirms its reads, but never depends on it. */
class ReplicaFeedTest {

  private static final long REPLICA = ReplicaIds.newId(new SplittableRandom(1));
  private static final int ELECTION_TICKS = 10;

  private final PaperCluster c = new PaperCluster(1, 2, 3).lead(1);

  ReplicaFeedTest() {
    RaftConfig config = new RaftConfig(REPLICA, ELECTION_TICKS, 1, false, RaftLimits.DEFAULT);
    c.members.put(REPLICA, new TranscriptMember(config, Configuration.of(1, 2, 3)));
    c.raft(1).reportReplicas(Set.of(REPLICA));
    c.tick(1, 1);
    c.settle(); // member 2 is the first to respond to the heartbeats
  }

  @Test
  @Covers("R35")
  void noMemberAdoptsAReplicasTerm() {
    for (long member : List.of(1L, 2L)) {
      c.raft(member).step(new Message.HeartbeatReply(REPLICA, member, 9, 0));
      c.raft(member).step(new Message.VoteRequest(REPLICA, member, 9, id(9, 9), false, true));

      assertThat(c.term(member)).isEqualTo(1);
      assertThat(c.sent(member, Message.class)).isEmpty();
    }
    assertThat(c.role(1)).isEqualTo(Role.Kind.LEADER);
  }

  @Test
  @Covers({"R35", "R37"})
  void aLeaderWithOnlyAReplicaConfirmsNoReadAndStepsDown() {
    assertThat(c.raft(REPLICA).readIndex(5)).isNull();
    c.sent(REPLICA, Message.class).forEach(c.raft(1)::step);
    assertThat(c.sent(1, Message.ReadIndexReply.class)).isEmpty();

    for (int i = 0; i < 2 * ELECTION_TICKS; i++) {
      c.tick(1, 1);
      List<Message> sent = c.sent(1, Message.class);
      assertThat(sent).noneMatch(Message.ReadIndexReply.class::isInstance);
      sent.forEach(c.raft(REPLICA)::step); // it ignores those for members
      c.sent(REPLICA, Message.class).forEach(c.raft(1)::step);
    }

    assertThat(c.role(1)).isEqualTo(Role.Kind.FOLLOWER);
  }

  @Test
  @Covers("R36")
  void aReplicaIsSentAnEntryOnlyOnceItIsCommitted() {
    c.propose(1);
    c.settle(1, REPLICA);
    assertThat(c.raft(REPLICA).lastIndex()).isEqualTo(1);

    c.raft(1).step(new Message.Appended(2, 1, 1, 2));
    c.settle(1, REPLICA);

    assertThat(c.raft(REPLICA).appliedIndex()).isEqualTo(2);
  }

  @Test
  @Covers("R37")
  void readsThatArriveDuringARoundShareTheNextOne() {
    Message.Heartbeat first = request(5).get(0);
    assertThat(request(6)).isEmpty();
    assertThat(request(7)).isEmpty();

    respond(first);

    List<Message> sent = c.sent(1, Message.class);
    assertThat(contexts(sent)).containsExactly(5L);
    List<Message> next = sent.stream().filter(Message.Heartbeat.class::isInstance).toList();
    assertThat(next).hasSize(1);
    respond(next.get(0));
    assertThat(contexts(c.sent(1, Message.class))).containsExactly(6L, 7L);
  }

  @Test
  @Covers("R39")
  void aMembersReadDoesNotWaitForAReplicasRound() {
    assertThat(request(5)).hasSize(1);

    assertThat(c.raft(1).readIndex(9)).isNull();

    assertThat(c.sent(1, Message.Heartbeat.class)).hasSize(1);
  }

  @Test
  @Covers("R37")
  void thePeriodicRoundReplacesAFastestVoterThatHangs() {
    assertThat(request(5)).extracting(Message::to).containsExactly(2L);

    c.tick(1, 1);
    c.sent(1, Message.Heartbeat.class).stream().filter(it -> it.to() == 3).forEach(this::respond);

    assertThat(contexts(c.sent(1, Message.class))).containsExactly(5L);
    assertThat(request(6)).extracting(Message::to).containsExactly(3L);
  }

  @Test
  @Covers("R39")
  void noLogIsRetainedForAHungReplica() {
    c.propose(1);
    c.settle(1, 2, 3);

    assertThat(c.raft(REPLICA).lastIndex()).isEqualTo(1);
    assertThat(c.raft(1).firstMissingIndex()).isEqualTo(3);
  }

  @Test
  @Covers("R39")
  void theLogAfterAReplicasSnapshotIsRetainedUntilItDisconnects() {
    c.member(1).restart(); // its in-memory log now starts after the first entry
    c.forgetLeader(2);
    c.forgetLeader(3);
    c.lead(1);
    long empty = ReplicaIds.newId(new SplittableRandom(2));
    c.raft(1).reportReplicas(Set.of(empty));
    c.work(1);
    c.raft(1).step(new Message.AppendRejected(empty, 1, c.term(1), 2, EntryId.ZERO));
    assertThat(c.turn(1).snapshotRecipients()).containsExactly(empty);

    c.propose(1);
    c.settle();
    assertThat(c.raft(1).firstMissingIndex()).isEqualTo(3);
    assertThat(c.raft(1).hasSnapshotRecipient()).as("exceeds the retention limit").isFalse();

    c.raft(1).reportReplicas(Set.of());
    assertThat(c.raft(1).firstMissingIndex()).isEqualTo(4);
  }

  @Test
  @Covers("R38")
  void aReplicaConfirmsNoReadAndStopsIfTheLeaderHasLostItsEntries() {
    // What this leader sent in the same term, before the members' disks were rolled back.
    c.raft(REPLICA)
        .step(
            new Message.AppendEntries(
                1, REPLICA, 1, id(1, 1), List.of(PaperCluster.entry(2, 1)), 2, 0, false));
    List<Message> acknowledgements = c.sent(REPLICA, Message.class);
    assertThat(c.raft(REPLICA).readIndex(5)).isNull();
    c.sent(REPLICA, Message.class).forEach(c.raft(1)::step);
    c.sent(1, Message.Heartbeat.class).forEach(this::respond);
    List<Message> replies = c.sent(1, Message.class);
    assertThat(contexts(replies)).containsExactly(5L);

    replies.forEach(c.raft(REPLICA)::step);
    assertThat(c.turn(REPLICA).reads()).isEmpty();

    acknowledgements.forEach(c.raft(1)::step);
    assertThatThrownBy(() -> c.sent(1, Message.class).forEach(c.raft(REPLICA)::step))
        .isInstanceOfSatisfying(
            LostEntriesException.class, lost -> assertThat(lost.isOwnLog()).isFalse());
  }

  private static EntryId id(long index, long term) {
    return EntryId.of(PaperCluster.entry(index, term));
  }

  /** Passes a replica's read to the leader, and returns the heartbeats that it causes. */
  private List<Message.Heartbeat> request(long context) {
    c.raft(1).step(new Message.ReadIndex(REPLICA, 1, 1, context));
    return c.sent(1, Message.Heartbeat.class);
  }

  private void respond(Message heartbeat) {
    c.raft(heartbeat.to()).step(heartbeat);
    c.sent(heartbeat.to(), Message.class).forEach(c.raft(1)::step);
  }

  private static List<Long> contexts(List<Message> messages) {
    return messages.stream()
        .filter(Message.ReadIndexReply.class::isInstance)
        .map(reply -> ((Message.ReadIndexReply) reply).context())
        .toList();
  }
}
