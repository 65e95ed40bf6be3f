package io.mooring.raft;

import static io.mooring.raft.RaftFixture.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a follower sends a ReadIndex request while others are in flight. */
class ReadPipeliningTest {

  private static final long LEADER = 33;

  private final RaftFixture follower = new RaftFixture(1);

  @BeforeEach
  void follow() {
    follower.members = Configuration.of(MEMBER, LEADER, 44);
    follower.start();
    follower.scheduler.runReady();
    Entry first = new Entry(1, 1, Entry.Kind.EMPTY, new byte[0]);
    receive(new Message.AppendEntries(LEADER, MEMBER, 1, EntryId.ZERO, List.of(first), 1));
    requests().forEach(this::confirm);
    follower.sent.clear();
  }

  @Test
  @Covers("R13")
  void aReadBeginsItsOwnRoundWithoutWaitingForTheOneInFlight() {
    Future<View> first = read();
    Future<View> second = read();
    assertThat(requests()).hasSize(2);
    confirm(requests().get(0));
    assertThat(first.succeeded()).isTrue();
    assertThat(second.isComplete()).isFalse();
    confirm(requests().get(1));
    assertThat(second.succeeded()).isTrue();
    assertThat(follower.driver.links().meter().slowReads.sum()).isZero();
  }

  @Test
  void manyReadsShareARound() {
    List<Future<View>> reads = Stream.generate(this::read).limit(100).toList();
    assertThat(requests()).hasSize(4);
    confirm(requests().get(3));
    assertThat(requests()).hasSize(5);
    confirm(requests().get(4));
    assertThat(reads).allMatch(Future::succeeded);
  }

  /** Each expired read leaves an empty round, and too many rounds would evict the first one. */
  @Test
  void impatientReadsDoNotStarveAPatientOne() {
    Future<View> patient = read();
    for (int i = 0; i < 100; i++) {
      var _ = follower.driver.linearizable(follower.client, follower.client.nowNs() + 1);
      receive(new Message.Heartbeat(LEADER, MEMBER, 1, 1, i));
      follower.scheduler.advance(RaftFixture.SECOND_NS / 19);
    }
    confirm(requests().get(0));
    assertThat(patient.succeeded()).isTrue();
  }

  private Future<View> read() {
    Future<View> read = follower.driver.linearizable(follower.client, Long.MAX_VALUE);
    follower.scheduler.runReady();
    return read;
  }

  private List<Message.ReadIndex> requests() {
    return follower.sent.stream()
        .filter(Message.ReadIndex.class::isInstance)
        .map(Message.ReadIndex.class::cast)
        .toList();
  }

  private void confirm(Message.ReadIndex request) {
    receive(new Message.ReadIndexReply(LEADER, MEMBER, 1, request.context(), 1, 0));
  }

  private void receive(Message message) {
    follower.driver.receive(List.of(message), 0);
    follower.scheduler.runReady();
  }
}
