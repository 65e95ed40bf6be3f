package io.mooring.raft;

import static io.mooring.raft.RaftFixture.MEMBER;
import static io.mooring.raft.RaftFixture.SECOND_NS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A read index includes announced entries, which a change of leader may discard. */
class AnnouncedIndexTest {

  private final RaftFixture follower = new RaftFixture(1);

  @Test
  @Covers({"R34", "R13"})
  void aReadWhoseIndexIsNeverCommittedCompletesInTheNextTerm() {
    follower.members = Configuration.of(MEMBER, 33, 44);
    follower.start();
    follower.scheduler.runReady();
    beginTerm(33, 1, EntryId.ZERO);
    confirmReads(33, 1, 1);

    Future<View> read = follower.driver.linearizable(follower.client, Long.MAX_VALUE);
    confirmReads(33, 1, 9);
    assertThat(read.isComplete()).isFalse();

    beginTerm(44, 2, new EntryId(1, 1));
    assertThat(read.result().appliedIndex()).isEqualTo(2);
  }

  private void beginTerm(long leader, long term, EntryId previous) {
    Entry first = new Entry(previous.index() + 1, term, Entry.Kind.EMPTY, new byte[0]);
    receive(
        new Message.AppendEntries(leader, MEMBER, term, previous, List.of(first), first.index()));
  }

  private void confirmReads(long leader, long term, long index) {
    follower.scheduler.runReady();
    for (Message message : List.copyOf(follower.sent)) {
      if (message instanceof Message.ReadIndex read) {
        receive(new Message.ReadIndexReply(leader, MEMBER, term, read.context(), index, 0));
      }
    }
    follower.sent.clear();
  }

  private void receive(Message message) {
    follower.driver.receive(List.of(message), 0);
    follower.scheduler.advance(SECOND_NS / 10);
  }
}
