package io.mooring.background;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.cluster.MemberNames;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import io.mooring.raft.FailureTolerance;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftStatus;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the state of the cluster: leader changes, the duration and cause of leaderless periods, and
 * membership changes. It polls the state every 100 ms, so a burst of changes produces only a few
 * lines. Runs on the background event loop.
 */
public final class ClusterReporter extends Periodic {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterReporter.class);

  static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Longer than an election among healthy members, which should not cause a warning. */
  static final long WARN_AFTER_NS = TimeUnit.MILLISECONDS.toNanos(500);

  /** At startup, the members need time to connect before they can elect a leader. */
  static final long WARN_AFTER_START_NS = TimeUnit.SECONDS.toNanos(3);

  static final long REPEAT_WARNING_NS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Maximum interval between warnings. The interval grows so that a cluster that is down for days
   * does not flood the server log.
   */
  static final long MAX_REPEAT_WARNING_NS = TimeUnit.MINUTES.toNanos(10);

  private final Loop loop;
  private final Consensus consensus;
  private final MemberLinks links;
  private final long memberId;
  private final MemberNames names;
  private final LongSupplier failedCalls;

  private long leaderId;
  private long term;

  /** When the last leader was lost, or this member started. */
  private long leaderLostAtNs;

  private long failedCallsBefore;
  private long nextWarningNs;
  private boolean warned;

  /** The membership as last logged; null until {@link #startReportingMembers} is called. */
  private @Nullable MemberTable reportedMembers;

  /**
   * Creates a reporter, which is idle until {@link #start}.
   *
   * @param names formats member names for log messages
   * @param failedCalls the number of client requests since startup that timed out or failed with a
   *     server error
   */
  public ClusterReporter(
      Loop loop,
      Consensus consensus,
      MemberLinks links,
      long memberId,
      MemberNames names,
      LongSupplier failedCalls) {
    super(loop, CHECK_INTERVAL_NS);
    this.loop = loop;
    this.consensus = consensus;
    this.links = links;
    this.memberId = memberId;
    this.names = names;
    this.failedCalls = failedCalls;
  }

  /** Starts reporting leader changes. Any thread. */
  @Override
  public void start() {
    loop.execute(() -> onLeaderLost(loop.nowNs(), WARN_AFTER_START_NS));
    super.start();
  }

  /**
   * Logs the current membership and starts reporting changes to it. Called once this member has
   * replayed the earlier changes. Any thread.
   *
   * @param role what the log calls this process, such as "member"
   */
  public void startReportingMembers(String role) {
    loop.execute(() -> {
      MemberTable current = consensus.view().members();
      reportedMembers = current;
      LOG.info(
          "this is {} {}; {}: {}",
          role,
          names.of(memberId),
          describeVoterCount(current),
          formatMembers(current.list()));
    });
  }

  @Override
  protected void tick() {
    RaftStatus status = consensus.status();
    long nowNs = loop.nowNs();
    if (status.leaderId() == 0) {
      if (leaderId != 0) {
        onLeaderLost(nowNs, WARN_AFTER_NS);
      }
      if (nowNs - nextWarningNs >= 0) {
        warnNoLeader(nowNs);
      }
    } else if (status.leaderId() != leaderId || status.term() != term) {
      logNewLeader(status, nowNs);
    }
    MemberTable before = reportedMembers;
    MemberTable current = consensus.view().members();
    if (before != null && current != before) {
      reportedMembers = current;
      logMembershipChanges(before, current);
    }
  }

  private void onLeaderLost(long nowNs, long warnAfterNs) {
    leaderId = 0;
    leaderLostAtNs = nowNs;
    failedCallsBefore = failedCalls.getAsLong();
    nextWarningNs = nowNs + warnAfterNs;
    warned = false;
  }

  private void warnNoLeader(long nowNs) {
    long leaderlessNs = nowNs - leaderLostAtNs;
    nextWarningNs = nowNs + Math.clamp(leaderlessNs / 6, REPEAT_WARNING_NS, MAX_REPEAT_WARNING_NS);
    String prefix = warned ? "still no leader after " + formatSeconds(leaderlessNs) : "no leader";
    LOG.warn(
        "{}: writes and linearizable reads are blocked ({}){}",
        prefix,
        describeReachability(),
        warned ? describeFailedRequests() : "");
    warned = true;
  }

  /**
   * Describes how many voting members are reachable, and names those that are not. The operator has
   * to bring them back, unless a quorum is reachable and the cause lies elsewhere.
   */
  private String describeReachability() {
    MemberTable members = consensus.view().members();
    FailureTolerance tolerance = FailureTolerance.seenBy(memberId, members, links);
    if (tolerance.voters() == 0) {
      return "cluster membership is not known yet";
    }
    List<String> missing =
        FailureTolerance.unreachableVoters(memberId, members, links).stream()
            .map(names::of)
            .toList();
    return "%s of %s members reachable, quorum is %s%s"
        .formatted(
            tolerance.votersUp(),
            tolerance.voters(),
            tolerance.quorum(),
            missing.isEmpty() ? "" : "; unreachable: " + String.join(", ", missing));
  }

  private void logNewLeader(RaftStatus status, long nowNs) {
    String leader =
        names.of(status.leaderId()) + (status.leaderId() == memberId ? ", this member" : "");
    if (warned) {
      LOG.info(
          "leader is now {}, term {}, after {} without one{}",
          leader,
          status.term(),
          formatSeconds(nowNs - leaderLostAtNs),
          describeFailedRequests());
    } else {
      LOG.info("leader is now {}, term {}", leader, status.term());
    }
    leaderId = status.leaderId();
    term = status.term();
    warned = false;
  }

  private String describeFailedRequests() {
    long failed = failedCalls.getAsLong() - failedCallsBefore;
    return failed == 0
        ? ""
        : failed == 1
            ? "; 1 request failed in that time"
            : "; " + failed + " requests failed in that time";
  }

  private void logMembershipChanges(MemberTable before, MemberTable current) {
    for (Member member : before.list()) {
      if (current.get(member.getID()) == null) {
        LOG.info("member removed: {}; {}", names.of(member), describeVoterCount(current));
      }
    }
    for (Member member : current.list()) {
      Member previous = before.get(member.getID());
      if (previous == null) {
        LOG.info(
            "member added: {}{}; {}",
            names.of(member),
            member.getIsLearner() ? " as a non-voting learner" : "",
            describeVoterCount(current));
      } else if (!member.equals(previous)) {
        logMembershipChanges(previous, member, current);
      }
    }
  }

  private void logMembershipChanges(Member before, Member current, MemberTable table) {
    if (before.getIsLearner() && !current.getIsLearner()) {
      LOG.info(
          "member promoted: {} is now a voting member; {}",
          names.of(current),
          describeVoterCount(table));
    }
    if (!before.getPeerURLsList().equals(current.getPeerURLsList())) {
      LOG.info(
          "member updated: {} is now at {}, was at {}",
          names.of(current),
          String.join(",", current.getPeerURLsList()),
          String.join(",", before.getPeerURLsList()));
    }
    if (before.getName().isEmpty() && !current.getName().isEmpty()) {
      LOG.info(
          "member started for the first time: {}, clients at {}",
          names.of(current),
          String.join(",", current.getClientURLsList()));
    } else if (!before.getName().equals(current.getName())
        || !before.getClientURLsList().equals(current.getClientURLsList())) {
      LOG.info(
          "member updated: {}, clients at {}; was {}, clients at {}",
          names.of(current),
          String.join(",", current.getClientURLsList()),
          before.getName(),
          String.join(",", before.getClientURLsList()));
    }
  }

  private String formatMembers(List<Member> members) {
    return String.join(
        ", ",
        members.stream()
            .map(member -> names.of(member) + (member.getIsLearner() ? " [learner]" : ""))
            .toList());
  }

  private static String describeVoterCount(MemberTable table) {
    int voters = table.voters().size();
    return "the cluster has " + (voters == 1 ? "1 voting member" : voters + " voting members");
  }

  private static String formatSeconds(long ns) {
    double seconds = ns / 1e9;
    return seconds < 10
        ? String.format(Locale.ROOT, "%.1f s", seconds)
        : Math.round(seconds) + " s";
  }
}
