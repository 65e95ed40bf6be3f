package io.mooring.peer;

import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.util.ReplicaIds;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Binds each member ID to one data directory (R30). A member that comes back with an empty
 * directory has lost its votes and entries, and several such members would start a second history
 * under the original member IDs.
 *
 * <p>Each directory has a random ID. Once a member has applied an entry from a leader, it has
 * <em>served</em>, and its member ID is permanently bound to that directory. Members exchange all
 * the bindings that they know, so they also learn about members that they have never connected to.
 * Two members that disagree about any binding exchange no messages:
 *
 * <pre>
 *   if this member                                             then it
 *   has not served, and its ID is bound to another directory   stops: it has lost its data
 *   disagrees with served voters that form a majority          stops: their history differs
 *   otherwise                                                  rejects the peer and continues
 * </pre>
 *
 * <p>A recovery keeps the cluster ID and the survivor's directory, but may drop committed entries.
 * The other members are removed, but a read replica cannot be, so each recovery {@linkplain
 * #withRecovery adds a marker} to the bindings. A replica is bound to no directory, and stays with
 * the recoveries that it started with (R38).
 *
 * <p>The guard uses no threads, files or clocks. Confined to the Raft event loop unless a method
 * says otherwise.
 */
public final class DirectoryGuard {

  /** Returned by {@link #findConflict} if there is no conflict. */
  public static final long NO_CONFLICT = 0;

  /**
   * Bounds what a faulty peer can send. No cluster has nearly this many members in its lifetime.
   */
  private static final int MAX_BINDINGS = 4_096;

  /** Receives the guard's findings on the Raft event loop. Must not block. */
  public interface Listener {

    /** Called when new bindings are learned. They must be persisted for the next startup. */
    void onBindingsChanged(DirectoryIds ids);

    /** Called when a peer reports that this member has served with a different data directory. */
    void onDataLost(long reporterId);

    /** Called when a majority of the voters have a different history from this member. */
    void onHistoryMismatch(List<Long> voterIds);
  }

  private final long memberId;
  private final Listener listener;

  /** Members that have served and whose last greeting was rejected. */
  private final Set<Long> conflictingMembers = new HashSet<>();

  private volatile DirectoryIds ids;

  /**
   * Creates a member's guard.
   *
   * @param stored the IDs last passed to the listener; initially just this member's directory ID
   */
  public DirectoryGuard(long memberId, DirectoryIds stored, Listener listener) {
    this.memberId = memberId;
    this.ids = stored;
    this.listener = listener;
  }

  /** Returns the directory IDs that this member sends to its peers. Thread-safe. */
  public DirectoryIds ids() {
    return ids;
  }

  /** Records that this member has applied an entry from a leader. */
  public void markServed() {
    if (ids.getOwn() != 0 && !ReplicaIds.isReplica(memberId)) {
      addBindings(Map.of(memberId, ids.getOwn()));
    }
  }

  /**
   * Compares a peer's directory IDs with this member's. Thread-safe.
   *
   * @return the ID of a member that the two sides bind to different directories, or {@link
   *     #NO_CONFLICT}
   */
  public long findConflict(long otherId, DirectoryIds peerIds) {
    DirectoryIds ownIds = ids;
    if (differ(ownIds.getServedOrDefault(otherId, 0), peerIds.getOwn())) {
      return otherId;
    }
    if (differ(ownIds.getOwn(), peerIds.getServedOrDefault(memberId, 0))) {
      return memberId;
    }
    for (Map.Entry<Long, Long> binding : peerIds.getServedMap().entrySet()) {
      if (differ(ownIds.getServedOrDefault(binding.getKey(), 0), binding.getValue())) {
        return binding.getKey();
      }
    }
    return NO_CONFLICT;
  }

  /**
   * Merges the directory IDs of a peer in this cluster, or handles a conflict with them as
   * described in the class comment.
   *
   * @param voters the voters in this member's configuration
   * @return the same as {@link #findConflict}
   */
  public long mergeOrDetectConflict(long otherId, DirectoryIds peerIds, Collection<Long> voters) {
    long conflictingId = findConflict(otherId, peerIds);
    if (conflictingId == NO_CONFLICT) {
      conflictingMembers.remove(otherId);
      addBindings(peerIds.getServedMap());
    } else if (!ids.containsServed(memberId)
        && differ(ids.getOwn(), peerIds.getServedOrDefault(memberId, 0))) {
      listener.onDataLost(otherId);
    } else if (peerIds.containsServed(otherId) && voters.contains(otherId)) {
      conflictingMembers.add(otherId);
      List<Long> conflictingVoters = voters.stream().filter(conflictingMembers::contains).toList();
      if (conflictingVoters.size() > voters.size() / 2) {
        listener.onHistoryMismatch(conflictingVoters);
      }
    }
    return conflictingId;
  }

  private void addBindings(Map<Long, Long> bindings) {
    DirectoryIds.Builder merged = ids.toBuilder();
    // Only a new member inherits recoveries. One that has data belongs to the history before them.
    boolean hasHistory = ids.containsServed(memberId) || ReplicaIds.isReplica(memberId);
    bindings.forEach((member, directory) -> {
      boolean ignored = member.equals(directory) && hasHistory;
      if (member != 0 && directory != 0 && !ignored && merged.getServedCount() < MAX_BINDINGS) {
        merged.putServed(member, directory);
      }
    });
    if (merged.getServedCount() > ids.getServedCount()) {
      ids = merged.build();
      listener.onBindingsChanged(ids);
    }
  }

  /** Returns the IDs with a marker for a new recovery: a random number that is bound to itself. */
  public static DirectoryIds withRecovery(DirectoryIds ids, RandomGenerator random) {
    long marker = random.nextLong() | 1;
    return ids.toBuilder().putServed(marker, marker).build();
  }

  /** Returns whether a read replica's data can be a prefix of a member's history. */
  public static boolean isSameHistory(DirectoryIds replica, DirectoryIds member) {
    return recoveries(replica).equals(recoveries(member))
        && replica.getServedMap().entrySet().stream()
            .noneMatch(it -> differ(it.getValue(), member.getServedOrDefault(it.getKey(), 0)));
  }

  /** Returns the markers of the recoveries in a history. */
  public static Set<Long> recoveries(DirectoryIds ids) {
    return ids.getServedMap().entrySet().stream()
        .filter(binding -> binding.getKey().equals(binding.getValue()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** An ID of 0 means unknown, and never counts as different. */
  private static boolean differ(long some, long other) {
    return some != 0 && other != 0 && some != other;
  }
}
