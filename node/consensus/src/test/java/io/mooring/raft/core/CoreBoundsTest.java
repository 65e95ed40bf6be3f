package io.mooring.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.simulated.ConfigBuilder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The bounds of a core, and its refusals above them (R28). */
class CoreBoundsTest {

  private static final RaftLimits TIGHT =
      ConfigBuilder.from(RaftLimits.DEFAULT)
          .with(RaftLimits::maxEntryBytes, 100)
          .with(RaftLimits::maxUncommittedBytes, 10_000)
          .with(RaftLimits::maxAppendBytes, 1_000)
          .with(RaftLimits::maxApplyingBytes, 300)
          .with(RaftLimits::maxBacklogBytes, 300)
          .with(RaftLimits::retainedBytes, 10_000)
          .with(RaftLimits::maxMessageBytes, 150)
          .with(RaftLimits::maxInflightBytes, 1_000)
          .with(RaftLimits::maxInflightMessages, 4)
          .with(RaftLimits::maxWaitingReads, 3)
          .build();

  private final PaperCluster c = new PaperCluster(Configuration.of(1, 2, 3), TIGHT, false);

  @Test
  @Covers("R28")
  void aFollowerForwardsInBoundedMessages() {
    c.lead(1);
    List<byte[]> commands = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      commands.add(new byte[20]);
    }
    commands.add(new byte[101]);
    commands.add(new byte[1]);
    assertThat(c.raft(2).propose(1, PaperCluster.commands(commands.toArray(byte[][]::new))))
        .isEqualTo(new ProposeResult(10, Rejection.TOO_LARGE));
    List<Message.Propose> sent = c.sent(2, Message.Propose.class);
    assertThat(sent).hasSize(5);
    assertThat(sent).allMatch(message -> message.to() == 1 && message.sizeBytes() <= 150 + 64);
    sent.forEach(c.raft(1)::step);
    assertThat(c.raft(1).lastIndex()).isEqualTo(11);
  }

  @Test
  @Covers("R28")
  void aLeaderRefusesProposalsAboveItsBounds() {
    c.lead(1);
    assertThat(c.raft(1).propose(1, PaperCluster.commands(new byte[101])).rejection())
        .isEqualTo(Rejection.TOO_LARGE);
    for (long read = 1; read <= 3; read++) {
      assertThat(c.raft(1).readIndex(read)).isNull();
    }
    assertThat(c.raft(1).readIndex(4)).isEqualTo(Rejection.FULL);
    assertThatThrownBy(() -> c.raft(1).readIndex(4)).hasMessageContaining("(R13)");
  }

  /**
   * A follower must accept entries behind an uncommitted tail: the tail may be committed only by
   * the first entry of a new leader.
   */
  @Test
  @Covers("R28")
  void anUncommittedTailDoesNotBlockAppends() {
    long[] tail = new long[20];
    java.util.Arrays.fill(tail, 1);
    c.fill(1, 3, tail);
    c.fill(2, 3, tail);
    c.raft(1).campaign();
    c.settle(1, 2);
    assertThat(c.raft(2).lastIndex()).isEqualTo(21);
    assertThat(c.raft(1).commitIndex()).isEqualTo(21);
    assertThat(c.raft(2).appliedIndex()).isEqualTo(21);
  }

  @Test
  @Covers("R25")
  void aSingleMemberRetainsNoEntries() {
    PaperCluster alone = new PaperCluster(Configuration.of(1), RaftLimits.DEFAULT, false).lead(1);
    alone.propose(1);
    alone.settle();
    assertThat(alone.raft(1).log().base()).isEqualTo(new EntryId(2, 1));
    c.lead(1);
    c.propose(1);
    c.settle();
    assertThat(c.raft(1).log().base()).isEqualTo(EntryId.ZERO);
  }

  /** A member that receives a snapshot needs the entries behind it; one that is gone does not. */
  @Test
  @Covers({"R25", "R28"})
  void retainsEntriesBehindASnapshotUntilTheMemberHasThem() {
    RaftLimits limits = ConfigBuilder.from(TIGHT).with(RaftLimits::retainedBytes, 200).build();
    PaperCluster p = new PaperCluster(Configuration.of(1, 2, 3), limits, false).lead(1);
    write(p, 100);
    assertThat(kept(p)).isLessThanOrEqualTo(200);
    p.raft(1).reportUnreachable(3);
    assertThat(p.turn(1).snapshotRecipients()).containsExactly(3L);
    long from = p.raft(1).lastIndex();
    write(p, 10);
    assertThat(p.raft(1).log().base().index()).isLessThan(from);
    write(p, 500);
    assertThat(kept(p)).isBetween(201L, limits.retainedDuringSnapshotBytes());

    // It has installed the snapshot and receives the rest; then the leader frees the entries.
    long installed = p.raft(1).lastIndex() - 10;
    p.raft(1).step(new Message.Appended(3, 1, 1, installed));
    p.work(1);
    p.raft(1).step(new Message.Appended(3, 1, 1, p.raft(1).lastIndex()));
    write(p, 10);
    assertThat(kept(p)).isLessThanOrEqualTo(200);

    // The next time it goes silent while the snapshot is being sent.
    p.raft(1).reportUnreachable(3);
    assertThat(p.turn(1).snapshotRecipients()).containsExactly(3L);
    write(p, 50);
    assertThat(kept(p)).isGreaterThan(200);
    for (int i = 0; i < 25; i++) {
      p.tick(1, 1);
      p.settle(1, 2);
    }
    write(p, 1);
    assertThat(kept(p)).isLessThanOrEqualTo(200);
  }

  private static void write(PaperCluster p, int entries) {
    for (int i = 0; i < entries; i++) {
      p.propose(1);
      p.settle(1, 2);
    }
  }

  /** Bytes of applied entries in the leader's window. */
  private static long kept(PaperCluster p) {
    RaftLog log = p.raft(1).log();
    long bytes = 0;
    for (long index = log.base().index() + 1; index <= log.appliedIndex(); index++) {
      bytes += log.get(index).sizeBytes();
    }
    return bytes;
  }
}
