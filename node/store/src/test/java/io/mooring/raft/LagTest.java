package io.mooring.raft;

import static io.mooring.raft.RaftFixture.MEMBER;
import static io.mooring.raft.RaftFixture.SECOND_NS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower whose leader commits an entry on each tick. Time and the link are simulated. */
class LagTest {

  private static final long LEADER = 33;
  private static final long TICK_NS = SECOND_NS / 10;

  private record InTransit(Message message, long sentNs) {}

  private final RaftFixture follower = new RaftFixture(1);
  private final ArrayDeque<InTransit> link = new ArrayDeque<>();
  private EntryId last = EntryId.ZERO;
  private long leaderStallsAtIndex = Long.MAX_VALUE;
  private long delayNs;
  private long delayGrowthPerTickNs;

  @BeforeEach
  void follow() {
    follower.members = Configuration.of(MEMBER, LEADER, 44);
    follower.start();
    follower.scheduler.runReady();
    assertThat(lagsWithin(10)).isFalse();
  }

  @Test
  void anAgeFromAnEarlierRunCountsOnceItsIndexIsApplied() {
    RaftFixture restarted = new RaftFixture(1);
    restarted.members = follower.members;
    restarted.start();

    restarted.driver.restoreStateAge(1_000, 60 * SECOND_NS);
    restarted.scheduler.runReady();
    assertThat(restarted.driver.stateAgeNs()).isEqualTo(Consensus.UNKNOWN_AGE);

    restarted.driver.restoreStateAge(restarted.driver.view().appliedIndex(), 60 * SECOND_NS);
    restarted.scheduler.runReady();
    assertThat(restarted.driver.stateAgeNs()).isBetween(60 * SECOND_NS, 61 * SECOND_NS);
  }

  @Test
  void theAgeGrowsBeforeTheMemberCountsAsLagging() {
    assertThat(follower.driver.stateAgeNs()).isLessThan(2 * SECOND_NS);
    follower.machine.stalled = true;
    assertThat(lagsWithin(6)).isFalse();
    assertThat(follower.driver.stateAgeNs()).isGreaterThan(5 * SECOND_NS);
  }

  /** Messages keep coming, and the member has applied all that it knows to be committed. */
  @Test
  @Covers("G6")
  void aMemberLagsBehindALinkThatIsTooSlow() {
    delayGrowthPerTickNs = TICK_NS / 2;
    assertThat(lagsWithin(8)).isFalse();
    assertThat(lagsWithin(8)).isTrue();
    assertThat(follower.driver.leaderlessNs()).isZero();

    delayGrowthPerTickNs = 0;
    delayNs = 0;
    tick();
    assertThat(lagsWithin(10)).isFalse();
  }

  @Test
  @Covers("G6")
  void aLongStallIsALagButRepeatedShortOnesAreNot() {
    for (int stall = 0; stall < 5; stall++) {
      follower.machine.stalled = true;
      assertThat(lagsWithin(6)).isFalse();
      follower.machine.resume();
      assertThat(lagsWithin(1)).isFalse();
    }
    follower.machine.stalled = true;
    assertThat(lagsWithin(8)).isTrue();
    assertThat(lagsWithin(100)).isTrue();

    follower.machine.resume();
    lagsWithin(2);
    assertThat(lagsWithin(10)).isFalse();
  }

  @Test
  @Covers("G6")
  void aBacklogSharedWithTheLeaderIsNoLag() {
    leaderStallsAtIndex = follower.driver.view().appliedIndex();
    follower.machine.stalled = true;
    assertThat(lagsWithin(30)).isFalse();

    leaderStallsAtIndex = Long.MAX_VALUE;
    assertThat(lagsWithin(10)).as("once the leader has caught up").isTrue();
  }

  @Test
  @Covers("R13")
  void aMemberThatIsSteadilyBehindServesReadsAndDoesNotLag() {
    delayGrowthPerTickNs = TICK_NS / 2;
    assertThat(lagsWithin(6)).isFalse();
    delayGrowthPerTickNs = 0;

    long committed = last.index();
    Future<?> first = follower.driver.linearizable(follower.client, Long.MAX_VALUE);
    assertThat(lagsWithin(2)).isFalse();
    assertThat(first.isComplete()).as("answers to earlier rounds do not count").isFalse();
    Future<?> second = follower.driver.linearizable(follower.client, Long.MAX_VALUE);
    assertThat(lagsWithin(2)).isFalse();
    assertThat(first.succeeded()).isTrue();
    assertThat(follower.driver.view().appliedIndex()).isGreaterThanOrEqualTo(committed);
    assertThat(second.isComplete()).isFalse();

    assertThat(lagsWithin(30)).isFalse();
    assertThat(second.succeeded()).isTrue();
  }

  @Test
  @Covers("G6")
  void aLeaderThatAppearsOnlyBrieflyDoesNotHideALag() {
    for (int flap = 0; flap < 3; flap++) {
      follower.driver.receive(List.of(new Message.Heartbeat(LEADER, MEMBER, 1, 0, 0)), 0);
      follower.scheduler.advance(3 * SECOND_NS);
    }
    assertThat(follower.driver.lagNs()).isPositive();
  }

  @Test
  void aMemberGetsTimeToCatchUpAfterALongTimeWithoutALeader() {
    follower.scheduler.advance(60 * SECOND_NS);
    delayNs = SECOND_NS;
    assertThat(lagsWithin(10)).isFalse();
  }

  @Test
  void aMemberGetsTimeToCatchUpAfterAPause() {
    LagDetector detector = new LagDetector(follower.config, 0);
    for (int tick = 0; tick <= 30; tick++) {
      detector.tick(60 * SECOND_NS + tick * TICK_NS, 0);
      assertThat(detector.lagNs() > 0).isEqualTo(tick >= 24);
    }
  }

  @Test
  void theOnlyMemberNeverLags() {
    RaftFixture alone = new RaftFixture(1).serve();
    alone.machine.stalled = true;
    alone.put("waits");
    alone.scheduler.advance(60 * SECOND_NS);
    assertThat(alone.driver.lagNs()).isZero();
  }

  /** Lets some seconds pass, and returns whether the member has lagged on any tick. */
  private boolean lagsWithin(int seconds) {
    boolean lagged = false;
    for (long ns = 0; ns < seconds * SECOND_NS; ns += TICK_NS) {
      tick();
      lagged |= follower.driver.lagNs() > 0;
    }
    assertThat(follower.fatal).isEmpty();
    return lagged;
  }

  private void tick() {
    Entry entry = new Entry(last.index() + 1, 1, Entry.Kind.EMPTY, new byte[0]);
    send(new Message.AppendEntries(LEADER, MEMBER, 1, last, List.of(entry), entry.index()));
    last = EntryId.of(entry);
    for (Message message : follower.sent) {
      if (message instanceof Message.ReadIndex read) {
        long backlog = Math.max(0, last.index() - leaderStallsAtIndex);
        send(new Message.ReadIndexReply(LEADER, MEMBER, 1, read.context(), last.index(), backlog));
      }
    }
    follower.sent.clear();
    delayNs += delayGrowthPerTickNs;
    while (!link.isEmpty() && follower.scheduler.nowNs() - link.element().sentNs >= delayNs) {
      follower.driver.receive(List.of(link.remove().message), 0);
    }
    follower.scheduler.advance(TICK_NS);
  }

  private void send(Message message) {
    link.add(new InTransit(message, follower.scheduler.nowNs()));
  }
}
