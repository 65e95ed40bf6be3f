package io.mooring.background;

import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import java.util.concurrent.TimeUnit;

/**
 * Detects that this member has been removed from its cluster. It reports this about a second after
 * the removal was applied here, which leaves time to reply to the client that requested it, and to
 * send the commit index to the other members.
 *
 * <p>If only one voter remains, it must learn that the removal is committed before this process
 * ends. Until then it needs the vote of this member to lead, and could never get it. If the message
 * that says so was lost, it learns it from the answer to its first campaign, at most two election
 * timeouts later. Therefore this member stays for longer.
 *
 * <p>Runs on the background loop.
 */
public final class RemovalWatch {

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** Election timeouts in which a last voter has campaigned, with one to spare. */
  private static final int LAST_VOTER_TIMEOUTS = 3;

  private final Loop loop;
  private final Periodic timer;
  private final Consensus consensus;
  private final long memberId;
  private final long electionTimeoutNs;
  private final Runnable removed;

  /** Whether the removal was applied, and when it will be reported. */
  private boolean removalSeen;

  private long reportNs;

  /**
   * Prepares the check; nothing runs before {@link #start}.
   *
   * @param electionTimeoutNs shortest time without a leader after which a member campaigns
   * @param removed called once, on the background loop; must return quickly
   */
  public RemovalWatch(
      Loop loop, Consensus consensus, long memberId, long electionTimeoutNs, Runnable removed) {
    this.loop = loop;
    this.timer = new Periodic(loop, CHECK_INTERVAL_NS, this::check);
    this.consensus = consensus;
    this.memberId = memberId;
    this.electionTimeoutNs = electionTimeoutNs;
    this.removed = removed;
  }

  /** Starts the check. Any thread. */
  public void start() {
    timer.start();
  }

  /** Stops the check. Any thread. */
  public void stop() {
    timer.stop();
  }

  private void check() {
    MemberTable members = consensus.view().members();
    removalSeen &= members.wasRemoved(memberId); // a replay may pass a removal and a recovery
    if (removalSeen && loop.nowNs() - reportNs >= 0) {
      timer.stop();
      removed.run();
    } else if (!removalSeen && members.wasRemoved(memberId)) {
      removalSeen = true;
      boolean lastVoter = members.voters().size() == 1;
      reportNs = loop.nowNs() + (lastVoter ? LAST_VOTER_TIMEOUTS * electionTimeoutNs : 0);
    }
  }
}
