package io.mooring.store;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.eventloop.Loop;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.RaftDriver;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Saves a new cluster from waiting for its first election timeout. The initial member with the
 * lowest ID requests pre-votes as soon as it is connected to a majority. No other member does so,
 * which avoids a split vote.
 *
 * <p>A member that is still opening its log drops the request, so the request is retried with
 * increasing delays. The retries stop after an election timeout, because other members yield to a
 * campaign, and must not yield forever to one that cannot win. A pre-vote does not disrupt an
 * existing leader.
 *
 * <p>Runs on the Raft event loop.
 */
final class FirstElection {

  private static final long MIN_RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(2);

  /**
   * The retry delay is 1/16 of the time since startup, but at least {@link #MIN_RETRY_DELAY_NS}.
   */
  private static final int RETRY_DELAY_DIVISOR = 16;

  private final RaftDriver raft;
  private final Loop loop;
  private final List<Member> initialMembers;
  private final long startedNs;
  private long remainingCampaignNs;

  private FirstElection(RaftDriver raft, Loop loop, List<Member> initialMembers, long timeoutNs) {
    this.raft = raft;
    this.loop = loop;
    this.initialMembers = initialMembers;
    this.startedNs = loop.nowNs();
    this.remainingCampaignNs = timeoutNs;
  }

  /**
   * Starts campaigning if this is the initial member with the lowest ID. Any thread, once Raft has
   * started.
   */
  static void campaignEarly(
      RaftDriver raft, Loop loop, List<Member> initialMembers, StoreConfig config) {
    if (initialMembers.size() > 1
        && initialMembers.get(0).getID() == config.memberId()
        && config.driver().core().preVote()) {
      loop.execute(
          new FirstElection(raft, loop, initialMembers, config.electionTimeoutNs())::attempt);
    }
  }

  private void attempt() {
    if (raft.status().term() > InitialEntries.FIRST_TERM || remainingCampaignNs <= 0) {
      return;
    }
    long delayNs = Math.max(MIN_RETRY_DELAY_NS, (loop.nowNs() - startedNs) / RETRY_DELAY_DIVISOR);
    long connected =
        initialMembers.stream()
            .skip(1)
            .filter(other -> raft.links().connectedNs(other.getID()) >= 0)
            .count();
    if (1 + connected > initialMembers.size() / 2) {
      raft.campaignInTerm(InitialEntries.FIRST_TERM);
      remainingCampaignNs -= delayNs;
    }
    loop.timer(delayNs, this::attempt);
  }
}
