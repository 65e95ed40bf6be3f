package io.mooring.replica;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.eventloop.Loop;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.RaftDriver;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Spares a new cluster the wait for its first election timeout. The founder with the lowest id asks
 * for pre-votes as soon as it is connected to a majority; being the only one, it splits no vote.
 *
 * <p>A member that is still opening its log drops the request, so it is repeated, less and less
 * often. That ends after an election timeout, since the others give way to a campaign, and must not
 * give way for ever to one that cannot win. A pre-vote disturbs no leader that exists already.
 *
 * <p>Runs on the raft loop.
 */
final class FirstElection {

  private static final long SHORTEST_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(2);

  /** A pause is this part of the time since the start. */
  private static final int PAUSE_PART = 16;

  private final RaftDriver raft;
  private final Loop loop;
  private final List<Member> founders;
  private final long startedNs;
  private long campaignLeftNs;

  private FirstElection(RaftDriver raft, Loop loop, List<Member> founders, long timeoutNs) {
    this.raft = raft;
    this.loop = loop;
    this.founders = founders;
    this.startedNs = loop.nowNs();
    this.campaignLeftNs = timeoutNs;
  }

  /** Begins, if it is this member's turn. Any thread, once Raft has started. */
  static void hasten(RaftDriver raft, Loop loop, List<Member> founders, ReplicaConfig config) {
    if (founders.size() > 1
        && founders.get(0).getID() == config.memberId()
        && config.driver().core().preVote()) {
      loop.execute(new FirstElection(raft, loop, founders, config.electionTimeoutNs())::attempt);
    }
  }

  private void attempt() {
    if (raft.status().term() > InitialEntries.FIRST_TERM || campaignLeftNs <= 0) {
      return;
    }
    long pauseNs = Math.max(SHORTEST_PAUSE_NS, (loop.nowNs() - startedNs) / PAUSE_PART);
    long connected =
        founders.stream()
            .skip(1)
            .filter(other -> raft.links().connectedNs(other.getID()) >= 0)
            .count();
    if (1 + connected > founders.size() / 2) {
      raft.campaignIn(InitialEntries.FIRST_TERM);
      campaignLeftNs -= pauseNs;
    }
    loop.timer(pauseNs, this::attempt);
  }
}
