package io.mooring.background;

import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import java.util.concurrent.TimeUnit;

/**
 * Detects that this member has been removed from its cluster. The removal is reported about a
 * second after it is applied locally, which leaves time to respond to the client that requested it
 * and to send the commit index to the other members.
 *
 * <p>If only one voting member remains, this member waits longer. That voter must learn that the
 * removal is committed before this process exits, or it would still need this member's vote and
 * could never be elected. If the message with the commit index was lost, the voter learns it from
 * the response to its first campaign, at most two election timeouts later.
 *
 * <p>Runs on the background event loop.
 */
public final class RemovalDetector extends Periodic {

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The last voter campaigns within two election timeouts, and the third is a safety margin. */
  private static final int LAST_VOTER_ELECTION_TIMEOUTS = 3;

  private final Loop loop;
  private final Consensus consensus;
  private final long memberId;
  private final long electionTimeoutNs;
  private final Runnable onRemoved;

  /** Whether the removal has been applied. If so, it is reported at {@link #reportAtNs}. */
  private boolean removalSeen;

  private long reportAtNs;

  /**
   * Creates the task, which is idle until {@link #start}.
   *
   * @param electionTimeoutNs minimum time without a leader before a member campaigns
   * @param onRemoved called once, on the background event loop; must return quickly
   */
  public RemovalDetector(
      Loop loop, Consensus consensus, long memberId, long electionTimeoutNs, Runnable onRemoved) {
    super(loop, CHECK_INTERVAL_NS);
    this.loop = loop;
    this.consensus = consensus;
    this.memberId = memberId;
    this.electionTimeoutNs = electionTimeoutNs;
    this.onRemoved = onRemoved;
  }

  @Override
  protected void tick() {
    MemberTable members = consensus.view().members();
    removalSeen &= members.wasRemoved(memberId); // during replay, a recovery may undo a removal
    if (removalSeen && loop.nowNs() - reportAtNs >= 0) {
      stop();
      onRemoved.run();
    } else if (!removalSeen && members.wasRemoved(memberId)) {
      removalSeen = true;
      boolean lastVoter = members.voters().size() == 1;
      reportAtNs =
          loop.nowNs() + (lastVoter ? LAST_VOTER_ELECTION_TIMEOUTS * electionTimeoutNs : 0);
    }
  }
}
