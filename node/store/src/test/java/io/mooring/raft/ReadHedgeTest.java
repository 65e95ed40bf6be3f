package io.mooring.raft;

import static io.mooring.raft.RaftFixture.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which followers a leader asks to confirm its reads. */
class ReadHedgeTest {
  private static final long FAST = 33;
  private static final long SLOW = 44;
  private static final long MS = RaftFixture.SECOND_NS / 1_000;

  private final RaftFixture leader = new RaftFixture(1);

  @BeforeEach
  void lead() {
    leader.members = Configuration.of(MEMBER, FAST, SLOW);
    Future<View> serving = leader.start();
    leader.scheduler.runReady();
    leader.driver.campaignInTerm(0);
    leader.scheduler.runReady();
    receive(new Message.VoteReply(FAST, MEMBER, 1, true, true, EntryId.ZERO));
    receive(new Message.VoteReply(FAST, MEMBER, 1, false, true, EntryId.ZERO));
    receive(new Message.Appended(FAST, MEMBER, 1, 1));
    takeHeartbeats().forEach(this::respond);
    assertThat(serving.succeeded()).isTrue();
  }

  @Test
  void aConfirmedReadCostsOneHeartbeat() {
    Future<View> read = read();
    List<Message.Heartbeat> heartbeats = takeHeartbeats();
    assertThat(heartbeats).extracting(Message::to).containsExactly(FAST);

    respond(heartbeats.getFirst());
    leader.scheduler.advance(50 * MS);

    assertThat(read.succeeded()).isTrue();
    assertThat(takeHeartbeats()).isEmpty();
  }

  @Test
  void aPausedFollowerIsReplacedLongBeforeTheNextHeartbeat() {
    Future<View> first = read();
    leader.scheduler.advance(3 * MS);
    Future<View> second = read();
    assertThat(takeHeartbeats()).extracting(Message::to).containsExactly(FAST, FAST);

    leader.scheduler.advance(3 * MS);
    List<Message.Heartbeat> hedged = takeHeartbeats();
    assertThat(hedged).extracting(Message::to).containsExactly(SLOW);
    assertThat(first.isComplete()).isFalse();
    respond(hedged.getFirst());

    assertThat(List.of(first, second)).allMatch(Future::succeeded);
    var _ = read();
    assertThat(takeHeartbeats()).extracting(Message::to).containsExactly(SLOW);
  }

  @Test
  void eachLateRoundAsksEveryFollowerOnce() {
    for (int i = 0; i < 2; i++) {
      var _ = read();
      leader.scheduler.advance(30 * MS);
      assertThat(takeHeartbeats()).extracting(Message::to).containsExactly(FAST, SLOW);
    }
  }

  private Future<View> read() {
    Future<View> read = leader.driver.linearizable(leader.client, Long.MAX_VALUE);
    leader.scheduler.runReady();
    return read;
  }

  private List<Message.Heartbeat> takeHeartbeats() {
    List<Message.Heartbeat> heartbeats =
        leader.sent.stream()
            .filter(Message.Heartbeat.class::isInstance)
            .map(Message.Heartbeat.class::cast)
            .toList();
    leader.sent.clear();
    return heartbeats;
  }

  private void respond(Message.Heartbeat heartbeat) {
    receive(new Message.HeartbeatReply(heartbeat.to(), MEMBER, 1, heartbeat.round()));
  }

  private void receive(Message message) {
    leader.driver.receive(List.of(message), 0);
    leader.scheduler.runReady();
  }
}
