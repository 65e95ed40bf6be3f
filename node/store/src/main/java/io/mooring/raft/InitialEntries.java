package io.mooring.raft;

import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.base.StartException;
import io.mooring.log.SegmentLog;
import io.mooring.machine.View;
import io.mooring.raft.core.Append;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Persisted;
import java.util.List;

/**
 * Writes the two entries that need no vote: the first of a new cluster, and the one that forces a
 * new cluster out of one member. Both are ordinary commands, written directly to the log before its
 * driver starts. Replay applies them to the member table, and consensus then begins with the
 * configuration of that table.
 *
 * <p>A forced entry removes members without telling a running core, so no other member may apply
 * it. Those that join later get a snapshot instead, see {@link #needsSnapshot}.
 */
public final class InitialEntries {

  /** The term of the founding entry, in which no member leads. */
  public static final long FIRST_TERM = 1;

  /** The index of the founding entry, and of the state that a backup was restored to. */
  public static final long FIRST_INDEX = 1;

  private InitialEntries() {}

  /**
   * Begins the log of a new cluster. Each founding member writes the same entry, of the same term,
   * as committed. Does nothing when the entry exists because an earlier first start was
   * interrupted.
   */
  public static void first(SegmentLog log, Command found) {
    if (log.last().index() == 0) {
      append(log, new HardState(FIRST_TERM, 0), found);
    }
  }

  /**
   * Makes this member the whole cluster, by an entry of a new term at the end of its log. All
   * earlier entries count as committed: the leader may have acknowledged them to clients before
   * this member learned of their commit.
   *
   * @param memberId this member, which votes for itself
   * @throws StartException when the log is empty: the cluster would serve an empty store
   */
  public static void force(SegmentLog log, long memberId, Command found) {
    if (log.last().index() == 0) {
      throw new StartException(
          "force-new-cluster: this member joined a cluster but never received its data; use another"
              + " member's data directory or a backup");
    }
    append(log, new HardState(log.hardState().term() + 1, memberId), found);
  }

  /**
   * Whether a member gets a snapshot although the log has the entries that it lacks: it is new, and
   * the log may contain a forced entry. By the entries before that one it would count voters that
   * are gone, or refuse its leader as a removed member (R21). The state does not show how members
   * were removed, so any removal counts.
   *
   * @param previousIndex the last entry that the member has
   */
  static boolean needsSnapshot(long previousIndex, View view) {
    return previousIndex == 0 && view.hasRemovedMembers();
  }

  private static void append(SegmentLog log, HardState hardState, Command found) {
    Check.that(found.hasFoundCluster(), "only a founding entry bypasses consensus (R21)");
    long index = log.last().index() + 1;
    byte[] data = CommandEntry.encode(0, 0, found);
    Entry entry = new Entry(index, hardState.term(), Entry.Kind.COMMAND, data);
    log.append(
        new Append(hardState, List.of(entry), index, new Persisted(hardState, EntryId.of(entry))));
  }
}
