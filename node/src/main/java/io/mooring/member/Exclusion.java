package io.mooring.member;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.base.StartException;
import io.mooring.machine.View;
import io.mooring.member.bootstrap.CopyCheck;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.membership.CopyDecision.Location;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.InitialEntries;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Ends a member that its cluster does not accept. A member with data keeps it. One that has never
 * received any takes back its first start: its directory would only hold on to an id that is of no
 * use, and defeat the next start with corrected settings. So does a newcomer that the leader has
 * dropped. A voter that was removed stays out until an operator empties its directory. Any thread.
 */
final class Exclusion implements DirectoryGuard.Listener {

  /** A member with data cannot go on in its cluster. The message says why, and what to do. */
  static final class ExcludedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ExcludedException(String message) {
      super(message, null, false, false);
    }
  }

  private final MemberCore core;
  private final Runnable reportRemoval;
  private final AtomicBoolean ended = new AtomicBoolean();

  /** Why the start was aborted; null unless it was, here. */
  private volatile @Nullable String refusal;

  /**
   * Prepares the end of a member.
   *
   * @param reportRemoval tells the host that the cluster has removed a member with data
   */
  Exclusion(MemberCore core, Runnable reportRemoval) {
    this.core = core;
    this.reportRemoval = reportRemoval;
  }

  @Override
  public void changed(DirectoryIds ids) {
    core.storage().directories().store(ids);
  }

  @Override
  public void dataLost(long witnessId) {
    String reason =
        String.format(
            Locale.ROOT,
            "initial-cluster: member %x has already been bootstrapped, with another data directory"
                + " than %s, as member %s knows: restore that one; or remove the member, add"
                + " it anew, and start it with initial-cluster-state existing",
            core.info().memberId(),
            core.config().dataDir(),
            core.names().of(witnessId));
    if (hasReceivedNothing()) {
      refuseStart(reason);
    } else {
      stop(reason);
    }
  }

  @Override
  public void otherHistory(List<Long> voterIds) {
    if (mayBeRecovered()) {
      return;
    }
    String voters = voterIds.stream().map(core.names()::of).collect(Collectors.joining(", "));
    stop(
        ("the cluster of %s has another history than this member: one of the two was begun anew on"
                + " empty data directories. %s is unchanged; see \"A lost disk\" in"
                + " docs/reference/membership.md")
            .formatted(voters, core.config().dataDir()));
  }

  /** See {@link io.mooring.peer.PeerEvents#refusedAsCopy}. */
  void refusedAsCopy(long witnessId) {
    if (mayBeRecovered()) {
      return;
    }
    long memberId = core.info().memberId();
    String finding =
        String.format(
            Locale.ROOT,
            "member %s is connected to another process with the id of this member, %x: ",
            core.names().of(witnessId),
            memberId);
    Member listed = core.apply().view().members().get(memberId);
    Location now = CopyCheck.location(core.config());
    if (listed == null
        || now.sharesAddressWith(new Location(listed.getName(), listed.getPeerURLsList()))) {
      stop(finding + "one of the two runs on a copy of the other's data; stop the copy for good");
      return;
    }
    // A supervisor would start it again and again, until it finds the original down.
    DirectoryRecords records = core.storage().directories();
    records.refusedAsCopy();
    records
        .flush(core.loops().peer())
        .onComplete(stored -> stop(finding + CopyCheck.remedy(now.name())));
  }

  /** Reports that the cluster has removed this member. Only the first call counts. */
  void removed() {
    if (mayBeRecovered()) {
      return;
    }
    if (core.config().cluster().auto() && mayBeginAnew()) {
      refuseStart(dropped(core.info().memberId()));
    } else if (hasReceivedNothing()) {
      refuseStart(
          String.format(
              Locale.ROOT,
              "initial-cluster-state: member %x has been permanently removed from the cluster; add"
                  + " it anew (member add), and start it with initial-cluster-state existing",
              core.info().memberId()));
    } else if (ended.compareAndSet(false, true)) {
      reportRemoval.run();
    }
  }

  /**
   * Takes back a first start that was refused. Blocks.
   *
   * @throws StartException with the reason, if this class has aborted the start
   */
  void afterFailedStart() {
    String reason = refusal;
    if (reason != null) {
      if (mayBeginAnew()) { // entries may have arrived while the member stopped
        DataDirectory.discardMember(core.storage().directory().root());
      }
      throw new StartException(reason);
    }
  }

  /** Returns the last words of a newcomer whose directory is emptied after its removal. */
  static String dropped(long memberId) {
    return String.format(
        Locale.ROOT,
        "the cluster has removed member %x before it took part; its next start joins anew",
        memberId);
  }

  /**
   * Whether refusals by other members must be ignored. A recovered member connects to its former
   * cluster until it has replayed the forced entry, and is then the only voter, which cannot be
   * excluded. A member that was not recovered is refused again after its replay, and exits then.
   */
  private boolean mayBeRecovered() {
    View view = core.apply().view();
    return view.appliedIndex() < core.storage().replayIndex()
        || view.members().voters().equals(List.of(core.info().memberId()));
  }

  /** A newcomer that has never asked to vote holds only a copy of what the leader has. */
  private boolean mayBeginAnew() {
    boolean joining = core.storage().directories().isJoining();
    return hasReceivedNothing()
        || (joining && core.config().cluster().auto() && !core.config().rules().forceNewCluster());
  }

  private boolean hasReceivedNothing() {
    return core.storage().wasBlank()
        && core.raft().status().lastIndex() <= InitialEntries.FIRST_INDEX;
  }

  private void refuseStart(String reason) {
    if (ended.compareAndSet(false, true)) {
      refusal = reason;
      core.abort();
    }
  }

  private void stop(String reason) {
    if (ended.compareAndSet(false, true)) {
      core.fatal().fatal("peers", new ExcludedException(reason));
    }
  }
}
