package io.mooring.member;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.base.StartupException;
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
 * Stops a member that its cluster rejects. Thread-safe.
 *
 * <p>A member that has data keeps it. A member that has never received any data rolls back its
 * first startup, because its directory would only retain an unusable ID and make the next startup
 * fail even with corrected settings. The same applies to a joining member that the leader has
 * removed. A removed voter stays out until an operator empties its data directory.
 */
final class ExclusionHandler implements DirectoryGuard.Listener {

  /**
   * Signals that a member with data cannot continue in its cluster. The message says why, and what
   * to do.
   */
  static final class ExcludedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ExcludedException(String message) {
      super(message, null, false, false);
    }
  }

  private final OpenedMember opened;
  private final LongSupplier lastIndex;
  private final AtomicBoolean handled = new AtomicBoolean();

  /** The reason if this class aborted startup, otherwise null. */
  private volatile @Nullable String abortReason;

  /**
   * Creates the handler for a member.
   *
   * @param lastIndex supplies the last index in the member's Raft log
   */
  ExclusionHandler(OpenedMember opened, LongSupplier lastIndex) {
    this.opened = opened;
    this.lastIndex = lastIndex;
  }

  @Override
  public void onBindingsChanged(DirectoryIds ids) {
    opened.storage.directoryFileWriter().store(ids);
  }

  @Override
  public void onDataLost(long reporterId) {
    String reason =
        String.format(
            Locale.ROOT,
            "initial-cluster: member %x has already been bootstrapped with a data directory other"
                + " than %s (reported by member %s); restore the original directory, or remove the"
                + " member, add it again, and start it with initial-cluster-state existing",
            opened.info.memberId(),
            opened.config.dataDir(),
            opened.names.of(reporterId));
    if (hasReceivedNothing()) {
      abortStartup(reason);
    } else {
      stop(reason);
    }
  }

  @Override
  public void onHistoryMismatch(List<Long> voterIds) {
    if (mustIgnoreRejections()) {
      return;
    }
    String voters = voterIds.stream().map(opened.names::of).collect(Collectors.joining(", "));
    stop(
        ("the cluster of %s has a different history from this member: one of them was bootstrapped"
                + " again from empty data directories. %s is unchanged; see \"A lost disk\" in"
                + " docs/reference/membership.md")
            .formatted(voters, opened.config.dataDir()));
  }

  /** See {@link io.mooring.peer.PeerEvents#onRejectedAsDuplicate}. */
  void onRejectedAsDuplicate(long reporterId) {
    if (mustIgnoreRejections()) {
      return;
    }
    long memberId = opened.info.memberId();
    String finding =
        String.format(
            Locale.ROOT,
            "member %s is connected to another process that uses this member's ID, %x: ",
            opened.names.of(reporterId),
            memberId);
    Member listed = opened.restored.apply().view().members().get(memberId);
    Location ownLocation = CopyCheck.location(opened.config);
    if (listed == null
        || ownLocation.sharesAddressWith(
            new Location(listed.getName(), listed.getPeerURLsList()))) {
      stop(
          finding
              + "one of the two is running on a copy of the other's data directory; stop the copy"
              + " permanently");
      return;
    }
    // Persist the rejection, or a supervisor would keep restarting the copy until the original
    // happened to be down.
    DirectoryFileWriter directoryFileWriter = opened.storage.directoryFileWriter();
    directoryFileWriter.markRejectedAsCopy();
    directoryFileWriter
        .flush(opened.loops.peer())
        .onComplete(stored -> stop(finding + CopyCheck.remedy(ownLocation.name())));
  }

  /** Handles this member's removal from the cluster. Only the first call takes effect. */
  void onRemoved() {
    if (mustIgnoreRejections()) {
      return;
    }
    if (opened.config.cluster().joinsAutomatically() && mayDiscardData()) {
      abortStartup(removedWhileJoiningMessage(opened.info.memberId()));
    } else if (hasReceivedNothing()) {
      abortStartup(
          String.format(
              Locale.ROOT,
              "initial-cluster-state: member %x has been permanently removed from the cluster; add"
                  + " it again (member add), and start it with initial-cluster-state existing",
              opened.info.memberId()));
    } else if (handled.compareAndSet(false, true)) {
      opened.host.removed().run();
    }
  }

  /**
   * Rolls back a first startup that the cluster rejected. Blocks.
   *
   * @throws StartupException with the reason, if this class aborted startup
   */
  void afterFailedStart() {
    String reason = abortReason;
    if (reason != null) {
      if (mayDiscardData()) { // recheck: entries may have arrived during shutdown
        OfflineDirectory.discardMember(opened.storage.directory().root());
      }
      throw new StartupException(reason);
    }
  }

  /** Returns the exit message for a joining member that was removed and whose data is discarded. */
  static String removedWhileJoiningMessage(long memberId) {
    return String.format(
        Locale.ROOT,
        "member %x was removed from the cluster before it finished joining; restart it to join as a"
            + " new member",
        memberId);
  }

  /**
   * Whether rejections by peers must be ignored. A recovered member connects to its former cluster
   * until it has replayed the forced entry. After that it is the only voter, which cannot be
   * excluded. A member that was not recovered is rejected again after its replay, and exits then.
   */
  private boolean mustIgnoreRejections() {
    View view = opened.restored.apply().view();
    return view.appliedIndex() < opened.storage.replayIndex()
        || view.members().voters().equals(List.of(opened.info.memberId()));
  }

  /**
   * Whether the member's data may be discarded. A joining member that has never requested promotion
   * only has a copy of the leader's data.
   */
  private boolean mayDiscardData() {
    boolean joining = opened.storage.directoryFileWriter().isJoining();
    return hasReceivedNothing()
        || (joining
            && opened.config.cluster().joinsAutomatically()
            && !opened.config.rules().forceNewCluster());
  }

  private boolean hasReceivedNothing() {
    return opened.storage.wasEmpty() && lastIndex.getAsLong() <= InitialEntries.FIRST_INDEX;
  }

  private void abortStartup(String reason) {
    if (handled.compareAndSet(false, true)) {
      abortReason = reason;
      opened.abort();
    }
  }

  private void stop(String reason) {
    if (handled.compareAndSet(false, true)) {
      opened.fatal.fatal("peers", new ExcludedException(reason));
    }
  }
}
