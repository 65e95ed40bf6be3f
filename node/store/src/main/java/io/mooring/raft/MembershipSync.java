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
 * Keeps the core's configuration equal to the member table, which alone decides who takes part
 * (R21). A joining member is the exception: its own table is empty at first, so it begins with the
 * configuration that the cluster reported, until it has applied the entries that led there.
 *
 * <p>Confined to the raft loop, except {@link #configured}.
 */
final class MembershipSync {

  private final ConcurrentLinkedQueue<Change> changes = new ConcurrentLinkedQueue<>();

  /** The reported configuration, until this member's table has caught up with it. */
  private @Nullable Configuration joining;

  /** An applied entry of kind CONFIG that the core does not know yet. */
  private record Change(long index, boolean accepted, Membership now) {}

  /** Begins with the reported configuration of a joining member; null for any other. */
  MembershipSync(@Nullable Configuration joining) {
    this.joining = joining;
  }

  /**
   * Whether the member table can store what a message proposes. A change of several members may
   * lead to a joint configuration, and the table has no place for its outgoing voters: after a
   * restart, or on a member that gets a snapshot, one majority would count where two are needed
   * (R19). This driver proposes no such change, so only a newer or faulty member can.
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

  /** Enqueues an applied change. Called in the order of the log. Any thread. */
  void configured(long index, boolean accepted, Membership now) {
    changes.add(new Change(index, accepted, now));
  }

  /** The configuration that the core begins with, given the member table after the replay. */
  Configuration afterReplay(Membership now) {
    if (now.voters().isEmpty()) {
      return Check.present(joining, "the member table is empty, and no cluster to join (R21)");
    }
    joining = null;
    return new Configuration(now.voters(), List.of(), now.learners());
  }

  /** Drops the changes that the replay applied: the core begins with their result. */
  void replayed() {
    changes.clear();
  }

  /** Drops the changes that an installed snapshot contains: the core has their result from it. */
  void installed(long index) {
    changes.removeIf(change -> change.index <= index);
  }

  /** Passes the changes up to an applied index to the core. */
  void follow(Raft core, long appliedIndex) {
    for (Change change = changes.peek();
        change != null && change.index <= appliedIndex;
        change = changes.peek()) {
      apply(core, changes.remove());
    }
  }

  private void apply(Raft core, Change change) {
    Configuration result = core.applyConfigChange(change.index, change.accepted);
    Check.that(!result.isJoint(), "the member table cannot store two majorities (R19)");
    boolean same =
        result.voters().equals(ascending(change.now.voters()))
            && result.learners().equals(ascending(change.now.learners()));
    Check.that(same || joining != null, "member table and consensus differ (R21)", change.index);
    if (same) {
      joining = null;
    }
  }

  private static List<Long> ascending(List<Long> ids) {
    return ids.stream().sorted().toList();
  }
}
