package io.mooring.member;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.base.StartException;
import io.mooring.machine.View;
import io.mooring.member.bootstrap.CopyCheck;
import io.mooring.member.datadir.OfflineDirectory;
import io.mooring.membership.CopyDecision.Location;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.InitialEntries;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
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

  private final OpenedMember opened;
  private final LongSupplier lastIndex;
  private final AtomicBoolean ended = new AtomicBoolean();

  /** Why the start was aborted; null unless it was, here. */
  private volatile @Nullable String refusal;

  /**
   * Prepares the end of a member.
   *
   * @param lastIndex of the member's log
   */
  Exclusion(OpenedMember opened, LongSupplier lastIndex) {
    this.opened = opened;
    this.lastIndex = lastIndex;
  }

  @Override
  public void changed(DirectoryIds ids) {
    opened.storage.directories().store(ids);
  }

  @Override
  public void dataLost(long witnessId) {
    String reason =
        String.format(
            Locale.ROOT,
            "initial-cluster: member %x has already been bootstrapped with a data directory other"
                + " than %s (reported by member %s); restore the original directory, or remove the"
                + " member, add it again, and start it with initial-cluster-state existing",
            opened.info.memberId(),
            opened.config.dataDir(),
            opened.names.of(witnessId));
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
    String voters = voterIds.stream().map(opened.names::of).collect(Collectors.joining(", "));
    stop(
        ("the cluster of %s has a different history from this member: one of them was bootstrapped"
                + " again from empty data directories. %s is unchanged; see \"A lost disk\" in"
                + " docs/reference/membership.md")
            .formatted(voters, opened.config.dataDir()));
  }

  /** See {@link io.mooring.peer.PeerEvents#refusedAsCopy}. */
  void refusedAsCopy(long witnessId) {
    if (mayBeRecovered()) {
      return;
    }
    long memberId = opened.info.memberId();
    String finding =
        String.format(
            Locale.ROOT,
            "member %s is connected to another process that uses this member's ID, %x: ",
            opened.names.of(witnessId),
            memberId);
    Member listed = opened.restored.apply().view().members().get(memberId);
    Location now = CopyCheck.location(opened.config);
    if (listed == null
        || now.sharesAddressWith(new Location(listed.getName(), listed.getPeerURLsList()))) {
      stop(
          finding
              + "one of the two is running on a copy of the other's data directory; stop the copy"
              + " permanently");
      return;
    }
    // A supervisor would start it again and again, until it finds the original down.
    DirectoryRecords records = opened.storage.directories();
    records.refusedAsCopy();
    records
        .flush(opened.loops.peer())
        .onComplete(stored -> stop(finding + CopyCheck.remedy(now.name())));
  }

  /** Reports that the cluster has removed this member. Only the first call counts. */
  void removed() {
    if (mayBeRecovered()) {
      return;
    }
    if (opened.config.cluster().auto() && mayBeginAnew()) {
      refuseStart(dropped(opened.info.memberId()));
    } else if (hasReceivedNothing()) {
      refuseStart(
          String.format(
              Locale.ROOT,
              "initial-cluster-state: member %x has been permanently removed from the cluster; add"
                  + " it again (member add), and start it with initial-cluster-state existing",
              opened.info.memberId()));
    } else if (ended.compareAndSet(false, true)) {
      opened.host.removed().run();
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
        OfflineDirectory.discardMember(opened.storage.directory().root());
      }
      throw new StartException(reason);
    }
  }

  /** Returns the last words of a newcomer whose directory is emptied after its removal. */
  static String dropped(long memberId) {
    return String.format(
        Locale.ROOT,
        "member %x was removed from the cluster before it finished joining; restart it to join as a"
            + " new member",
        memberId);
  }

  /**
   * Whether refusals by other members must be ignored. A recovered member connects to its former
   * cluster until it has replayed the forced entry, and is then the only voter, which cannot be
   * excluded. A member that was not recovered is refused again after its replay, and exits then.
   */
  private boolean mayBeRecovered() {
    View view = opened.restored.apply().view();
    return view.appliedIndex() < opened.storage.replayIndex()
        || view.members().voters().equals(List.of(opened.info.memberId()));
  }

  /** A newcomer that has never asked to vote holds only a copy of what the leader has. */
  private boolean mayBeginAnew() {
    boolean joining = opened.storage.directories().isJoining();
    return hasReceivedNothing()
        || (joining && opened.config.cluster().auto() && !opened.config.rules().forceNewCluster());
  }

  private boolean hasReceivedNothing() {
    return opened.storage.wasBlank() && lastIndex.getAsLong() <= InitialEntries.FIRST_INDEX;
  }

  private void refuseStart(String reason) {
    if (ended.compareAndSet(false, true)) {
      refusal = reason;
      opened.abort();
    }
  }

  private void stop(String reason) {
    if (ended.compareAndSet(false, true)) {
      opened.fatal.fatal("peers", new ExcludedException(reason));
    }
  }
}
