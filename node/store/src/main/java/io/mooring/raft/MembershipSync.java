package io.mooring.raft;

import io.mooring.base.Check;
import io.mooring.machine.Membership;
import io.mooring.raft.core.ConfigChange;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.ProposedEntry;
import io.mooring.raft.core.Raft;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the core's configuration in sync with the member table, which is the source of truth for
 * membership (R21). A joining member is the exception. Its own table is initially empty, so it uses
 * the configuration that the cluster reported until it has applied the entries that produced that
 * configuration.
 *
 * <p>Confined to the Raft event loop, except for {@link #onConfigChangeApplied}.
 */
final class MembershipSync {

  private final ConcurrentLinkedQueue<Change> changes = new ConcurrentLinkedQueue<>();

  /**
   * The configuration that the cluster reported, until this member's table has caught up with it.
   */
  private @Nullable Configuration joining;

  /** An applied CONFIG entry that has not been reported to the core yet. */
  private record Change(long index, boolean accepted, Membership membership) {}

  /**
   * Starts with the configuration reported to a joining member, which is null for any other member.
   */
  MembershipSync(@Nullable Configuration joining) {
    this.joining = joining;
  }

  /**
   * Whether the member table can store every change that a message proposes. Changing several
   * members may produce a joint configuration, and the table cannot store its outgoing voters.
   * After a restart, or on a member that receives a snapshot, one majority would then suffice where
   * two are required (R19). This driver never proposes such a change, so it can only come from a
   * newer or faulty member.
   */
  static boolean canStore(Message message) {
    if (message instanceof Message.Propose propose) {
      for (ProposedEntry proposed : propose.payloads()) {
        ConfigChange change =
            proposed.kind() == Entry.Kind.CONFIG ? ConfigChange.decode(proposed.data()) : null;
        if (change != null && change.steps().size() > 1) {
          return false;
        }
      }
    }
    return true;
  }

  /** Enqueues an applied change. Must be called in log order. Any thread. */
  void onConfigChangeApplied(long index, boolean accepted, Membership membership) {
    changes.add(new Change(index, accepted, membership));
  }

  /**
   * Returns the configuration that the core must have, given the member table after log replay or a
   * snapshot installation.
   */
  Configuration adoptConfiguration(Membership membership) {
    if (membership.voters().isEmpty()) {
      return Check.present(joining, "the member table is empty, and no cluster to join (R21)");
    }
    joining = null;
    return new Configuration(membership.voters(), List.of(), membership.learners());
  }

  /** Discards the changes applied during replay, because the core starts with their result. */
  void onReplayed() {
    changes.clear();
  }

  /**
   * Discards the changes covered by an installed snapshot, because the core gets their result from
   * the snapshot.
   */
  void onSnapshotInstalled(long index) {
    changes.removeIf(change -> change.index <= index);
  }

  /** Reports the queued changes up to {@code appliedIndex} to the core. */
  void applyChangesUpTo(Raft core, long appliedIndex) {
    for (Change change = changes.peek();
        change != null && change.index <= appliedIndex;
        change = changes.peek()) {
      apply(core, changes.remove());
    }
  }

  private void apply(Raft core, Change change) {
    Configuration result = core.applyConfigChange(change.index, change.accepted);
    Check.that(!result.isJoint(), "the member table cannot store a joint configuration (R19)");
    boolean matchesTable =
        result.voters().equals(ascending(change.membership.voters()))
            && result.learners().equals(ascending(change.membership.learners()));
    Check.that(
        matchesTable || joining != null, "member table and consensus differ (R21)", change.index);
    if (matchesTable) {
      joining = null;
    }
  }

  private static List<Long> ascending(List<Long> ids) {
    return ids.stream().sorted().toList();
  }
}
