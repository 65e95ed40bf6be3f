package io.mooring.raft;

import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.base.StartupException;
import io.mooring.log.SegmentLog;
import io.mooring.machine.View;
import io.mooring.raft.core.Append;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Persisted;
import java.util.List;

/**
 * Writes the two entries that bypass consensus: the bootstrap entry of a new cluster, and the
 * forced entry that turns one member into a new cluster. Both are ordinary commands, written
 * directly to the log before the driver starts. Replay applies them to the member table, and Raft
 * then starts with that table's configuration.
 *
 * <p>A forced entry removes members without notifying a running core, so no other member may apply
 * it. Members that join later are sent a Raft snapshot instead; see {@link #needsSnapshot}.
 */
public final class InitialEntries {

  /** The bootstrap entry's term, which has no leader. */
  public static final long FIRST_TERM = 1;

  /** The index of the bootstrap entry, and of the state restored from a backup. */
  public static final long FIRST_INDEX = 1;

  private InitialEntries() {}

  /**
   * Writes the bootstrap entry to a new cluster's log. Every initial member writes the same entry
   * with the same term, and marks it as committed. Does nothing if an interrupted first startup has
   * already written it.
   */
  public static void bootstrap(SegmentLog log, Command command) {
    if (log.last().index() == 0) {
      append(log, new HardState(FIRST_TERM, 0), command);
    }
  }

  /**
   * Turns this member into a single-member cluster by appending an entry with a new term. All
   * earlier entries count as committed, because the leader may have acknowledged them to clients
   * before this member learned of their commit.
   *
   * @param memberId this member, which votes for itself
   * @throws StartupException if the log is empty, because the cluster would serve an empty store
   */
  public static void forceNewCluster(SegmentLog log, long memberId, Command command) {
    if (log.last().index() == 0) {
      throw new StartupException(
          "force-new-cluster: this member joined a cluster but never received its data; use another"
              + " member's data directory or a backup");
    }
    append(log, new HardState(log.hardState().term() + 1, memberId), command);
  }

  /**
   * Whether a member must be sent a snapshot even though the log contains the entries that it
   * needs. This applies if the member is new and the log may contain a forced entry. Replaying the
   * entries before the forced one would make the member count voters that are gone, or reject its
   * leader as a removed member (R21). The state does not record how members were removed, so any
   * removal counts.
   *
   * @param previousIndex the index of the member's last entry
   */
  static boolean needsSnapshot(long previousIndex, View view) {
    return previousIndex == 0 && view.hasRemovedMembers();
  }

  private static void append(SegmentLog log, HardState hardState, Command command) {
    Check.that(command.hasFoundCluster(), "only a FoundCluster command may bypass consensus (R21)");
    long index = log.last().index() + 1;
    byte[] data = CommandEntry.encode(0, 0, command);
    Entry entry = new Entry(index, hardState.term(), Entry.Kind.COMMAND, data);
    log.append(
        new Append(hardState, List.of(entry), index, new Persisted(hardState, EntryId.of(entry))));
  }
}
