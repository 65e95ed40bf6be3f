package io.mooring.peer;

import io.mooring.api.internalpb.DirectoryIds;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Ties each member id to one data directory (R30). A member that returns with an empty directory
 * has forgotten its votes and entries, and several of them would begin a second history under the
 * ids of the first.
 *
 * <p>Each directory has a random id. Once a member has applied an entry of a leader, it has
 * <em>served</em>, and its member id belongs to that directory for ever. Members tell each other
 * all such pairs that they know, so a member also knows those that it has never met. Two members
 * that disagree about any pair exchange no messages:
 *
 * <pre>
 *   this member                                              it
 *   has not served, and its id belongs to another directory  stops: it has lost its data
 *   disagrees with a majority of voters, which have served   stops: they have another history
 *   otherwise                                                refuses the other, and goes on
 * </pre>
 *
 * <p>The guard has no thread, file or clock. Confined to the raft loop, except where a method says
 * otherwise.
 */
public final class DirectoryGuard {

  /** The result of {@link #conflict} when there is none. */
  public static final long NO_CONFLICT = 0;

  /** Far above the members that a cluster has in its life; bounds what a faulty one can send. */
  private static final int MAX_PAIRS = 4_096;

  /** Receives the conclusions of a guard, on the raft loop. Never blocks. */
  public interface Listener {

    /** Reports new knowledge, which must be stored for the next start. */
    void changed(DirectoryIds ids);

    /** Reports that, according to another member, this one has served with another directory. */
    void dataLost(long witnessId);

    /** Reports that a majority of the voters has another history than this member. */
    void otherHistory(List<Long> voterIds);
  }

  private final long memberId;
  private final Listener listener;

  /** Members that have served, and whose last greeting was refused. */
  private final Set<Long> foreign = new HashSet<>();

  private volatile DirectoryIds ids;

  /**
   * Creates the guard of a member.
   *
   * @param stored what the listener was told last; at first only the id of the own directory
   */
  public DirectoryGuard(long memberId, DirectoryIds stored, Listener listener) {
    this.memberId = memberId;
    this.ids = stored;
    this.listener = listener;
  }

  /** What this member shows to the others. Any thread. */
  public DirectoryIds ids() {
    return ids;
  }

  /** Records that this member has applied an entry of a leader. */
  public void served() {
    if (ids.getOwn() != 0) {
      learn(Map.of(memberId, ids.getOwn()));
    }
  }

  /**
   * Compares what another member shows with what this one knows. Any thread.
   *
   * @return a member for which the two know different directories, or {@link #NO_CONFLICT}
   */
  public long conflict(long otherId, DirectoryIds shown) {
    DirectoryIds known = ids;
    if (differ(known.getServedOrDefault(otherId, 0), shown.getOwn())) {
      return otherId;
    }
    if (differ(known.getOwn(), shown.getServedOrDefault(memberId, 0))) {
      return memberId;
    }
    for (Map.Entry<Long, Long> pair : shown.getServedMap().entrySet()) {
      if (differ(known.getServedOrDefault(pair.getKey(), 0), pair.getValue())) {
        return pair.getKey();
      }
    }
    return NO_CONFLICT;
  }

  /**
   * Learns from what another member of this cluster shows, or concludes from a conflict with it.
   *
   * @param voters the voters according to this member
   * @return as {@link #conflict}
   */
  public long meet(long otherId, DirectoryIds shown, Collection<Long> voters) {
    long disputed = conflict(otherId, shown);
    if (disputed == NO_CONFLICT) {
      foreign.remove(otherId);
      learn(shown.getServedMap());
    } else if (!ids.containsServed(memberId)
        && differ(ids.getOwn(), shown.getServedOrDefault(memberId, 0))) {
      listener.dataLost(otherId);
    } else if (shown.containsServed(otherId) && voters.contains(otherId)) {
      foreign.add(otherId);
      List<Long> foreignVoters = voters.stream().filter(foreign::contains).toList();
      if (foreignVoters.size() > voters.size() / 2) {
        listener.otherHistory(foreignVoters);
      }
    }
    return disputed;
  }

  private void learn(Map<Long, Long> pairs) {
    DirectoryIds.Builder more = ids.toBuilder();
    pairs.forEach(
        (member, directory) -> {
          if (member != 0 && directory != 0 && more.getServedCount() < MAX_PAIRS) {
            more.putServed(member, directory);
          }
        });
    if (more.getServedCount() > ids.getServedCount()) {
      ids = more.build();
      listener.changed(ids);
    }
  }

  /** An id of 0 is unknown, and differs from none. */
  private static boolean differ(long some, long other) {
    return some != 0 && other != 0 && some != other;
  }
}
