package io.mooring.raft.core;

import static io.mooring.raft.core.PaperCluster.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower commits what is durable on its own disk and the leader's, if they are a quorum. */
class FollowerCommitTest {

  private PaperCluster c = new PaperCluster(1, 2, 3).lead(1);

  @Test
  @Covers("R34")
  void aFollowerCommitsBeforeTheLeaderHearsFromIt() {
    c.propose(1);

    deliver(c.sent(1, Message.AppendEntries.class), 2);
    c.work(2);

    assertThat(c.raft(2).appliedIndex()).isEqualTo(2);
    assertThat(c.raft(1).commitIndex()).isEqualTo(1);
  }

  @Test
  @Covers("R34")
  void theAnnouncementReplacesTheCommitNotification() {
    c.propose(1);
    List<Message.AppendEntries> sent = c.sent(1, Message.AppendEntries.class);
    assertThat(sent).as("entries and an announcement for each follower").hasSize(4);
    deliver(sent, 2);
    deliver(c.sent(2, Message.Appended.class), 1);

    assertThat(c.raft(1).commitIndex()).isEqualTo(2);
    assertThat(c.sent(1, Message.class)).isEmpty();
  }

  @Test
  @Covers({"R34", "R10"})
  void anEntryMustBeDurableOnTheLeader() {
    c.propose(1);
    c.turn(1);

    deliver(c.sent(1), 2);
    c.work(2);

    assertThat(c.raft(2).persistedIndex()).isEqualTo(2);
    assertThat(c.raft(2).commitIndex()).isEqualTo(1);
  }

  @Test
  @Covers({"R34", "R11"})
  void anEntryMustBeDurableOnTheFollower() {
    c.propose(1);
    deliver(c.sent(1, Message.AppendEntries.class), 2);

    c.turn(2);
    assertThat(c.raft(2).commitIndex()).isEqualTo(1);

    c.member(2).persist();
    c.turn(2);
    assertThat(c.raft(2).commitIndex()).isEqualTo(2);
  }

  @Test
  @Covers({"R34", "R5"})
  void anAnnouncementDoesNotCommitAnotherLeadersEntry() {
    EntryId first = new EntryId(1, 1);
    c.raft(2).step(new Message.AppendEntries(1, 2, 1, first, List.of(entry(2, 1)), 1, 2, false));
    c.turn(2);
    c.raft(2).step(new Message.AppendEntries(3, 2, 2, first, List.of(entry(2, 2)), 1));

    c.work(2);

    assertThat(c.raft(2).log().last()).isEqualTo(new EntryId(2, 2));
    assertThat(c.raft(2).commitIndex()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4, 5})
  @Covers("R34")
  void onlyALeaderOfThreeVotersAnnounces(int voters) {
    c = new PaperCluster(LongStream.rangeClosed(1, voters).toArray()).lead(1);
    c.propose(1);

    assertThat(recipientsOfAnnouncements()).isEmpty();
  }

  @Test
  @Covers({"R34", "R22"})
  void aLearnerWaitsForTheCommitIndex() {
    Configuration members = new Configuration(List.of(1L, 2L, 3L), List.of(), List.of(4L));
    c = new PaperCluster(members, RaftLimits.DEFAULT, false).lead(1);
    c.propose(1);

    assertThat(recipientsOfAnnouncements()).containsExactly(2L, 3L);
  }

  /** Figure 8 of the Raft paper: an entry of an older term is not committed by counting. */
  @Test
  @Covers({"R34", "R10", "R12"})
  void aNewLeaderAnnouncesNothingBeforeItsFirstCommit() {
    c = new PaperCluster(1, 2, 3);
    c.raft(1).campaign();
    c.work(1);
    c.raft(1).step(new Message.VoteReply(2, 1, 1, false, true, EntryId.ZERO));
    c.work(1);
    c.sent(1);
    c.raft(1).step(new Message.Appended(2, 1, 1, 0));

    assertThat(c.sent(1, Message.AppendEntries.class))
        .isNotEmpty()
        .allMatch(append -> append.announcedIndex() == 0);
  }

  @Test
  @Covers({"R34", "R18"})
  void nothingIsAnnouncedWhileAConfigurationChangeIsPending() {
    c.raft(1).proposeConfChange(1, ConfigChange.of(ConfigChange.Kind.REMOVE, 3));
    c.propose(1);

    assertThat(recipientsOfAnnouncements()).isEmpty();
  }

  @Test
  @Covers("R34")
  void aFollowerThatNeverRespondsDoesNotStopTheAnnouncements() {
    c = new PaperCluster(1, 2, 3);
    c.raft(1).campaign();
    c.settle(1, 2);
    c.propose(1);

    assertThat(recipientsOfAnnouncements()).containsExactly(2L);
  }

  @Test
  @Covers({"R34", "R13", "P3"})
  void readsCoverWhatAFollowerMayHaveAcknowledged() {
    c.propose(1);
    c.work(1);
    c.sent(1);

    c.raft(1).step(new Message.ReadIndex(3, 1, 1, 7));
    assertThat(c.sent(1, Message.ReadIndexReply.class))
        .extracting(Message.ReadIndexReply::index)
        .containsExactly(2L);

    c.raft(1).readIndex(8);
    long round = c.sent(1, Message.Heartbeat.class).get(0).round();
    c.raft(1).step(new Message.HeartbeatReply(3, 1, 1, round));
    assertThat(c.turn(1).reads()).extracting(ReadState::index).containsExactly(2L);

    assertThat(c.raft(1).commitIndex()).isEqualTo(1);
    assertThat(c.raft(1).unappliedEntries()).extracting(Entry::index).containsExactly(2L);
  }

  @Test
  @Covers({"R34", "R7", "P5"})
  void whatAFollowerCommittedSurvivesItsLoss() {
    c.propose(1);
    deliver(c.sent(1, Message.AppendEntries.class), 2);
    c.work(2);
    c.forgetLeader(1);
    c.forgetLeader(3);

    c.raft(3).campaign();
    c.settle(1, 3);
    assertThat(c.role(3)).isNotEqualTo(Role.Kind.LEADER);

    c.raft(1).campaign();
    c.settle(1, 3);
    assertThat(c.raft(3).appliedIndex()).isEqualTo(3);
    assertThat(c.raft(3).log().idAt(2)).isEqualTo(c.raft(2).log().idAt(2));
  }

  private List<Long> recipientsOfAnnouncements() {
    return c.sent(1, Message.AppendEntries.class).stream()
        .filter(append -> append.announcedIndex() > 0)
        .map(Message::to)
        .toList();
  }

  private void deliver(List<? extends Message> messages, long member) {
    messages.forEach(c.raft(member)::step); // it ignores those for other members
  }
}
