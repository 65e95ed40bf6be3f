package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.damage.Corruption;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks every corruption marker and CORRUPT alarm against what the simulator actually corrupted.
 */
final class CorruptionInvariants {

  private final World world;
  private final Set<Long> membersNeedingSnapshot = new HashSet<>();
  private boolean alarmHasCause;

  CorruptionInvariants(World world) {
    this.world = world;
  }

  /**
   * Whether a member really has the corruption that it diagnosed. A {@code CONTRADICTED} diagnosis
   * is never genuine, because no run contradicts a committed entry.
   */
  static boolean isGenuine(SimulatedMember member, Corruption corruption) {
    Incarnation incarnation = member.incarnation();
    Flaw flaw = incarnation == null ? Flaw.NONE : incarnation.flaw;
    return switch (corruption.kind()) {
      case STORE -> flaw == Flaw.LOST_DATA;
      case OUTVOTED -> flaw != Flaw.NONE;
      case LOG -> member.logCorrupt;
      case CONTRADICTED -> false;
    };
  }

  /**
   * Records that a member can no longer compute its own state, and is being denied a Raft snapshot
   * for now.
   */
  void onSnapshotNeeded(long memberId) {
    membersNeedingSnapshot.add(memberId);
  }

  /** Records that a member has caught up and that a majority has confirmed its state. */
  void onConfirmed(long memberId) {
    membersNeedingSnapshot.remove(memberId);
  }

  /**
   * Checks after each new entry that a CORRUPT alarm has a cause: at some point while a store was
   * flawed, the healthy voters were not a majority. A voter counts as healthy if its store is
   * intact, it computed that state itself, and it needs no replacement store. It does not have to
   * be running.
   */
  void checkAlarmHasCause() {
    if (world.members().stream().anyMatch(SimulatedMember::hasFlaw)) {
      List<Long> voters = world.reference.members().voters();
      long healthyVoters =
          world.members().stream()
              .filter(member ->
                  voters.contains(member.id)
                      && !member.hasFlaw()
                      && member.corruptionMarker == null
                      && !membersNeedingSnapshot.contains(member.id)
                      && !member.engines.hasUnconfirmedSnapshot())
              .count();
      alarmHasCause |= 2 * healthyVoters <= voters.size();
    }
    that(
        alarmHasCause || world.reference.corruptMembers().isEmpty(),
        "CORRUPT is raised without a cause");
  }
}
