package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.damage.Damage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks each mark and the alarm CORRUPT against what the simulator has really damaged. */
final class DamageInvariants {

  private final World world;
  private final Set<Long> refusedSnapshots = new HashSet<>();
  private boolean alarmHasCause;

  DamageInvariants(World world) {
    this.world = world;
  }

  /**
   * Whether a member has the damage that it has concluded. No run contradicts a committed entry.
   */
  static boolean has(Member member, Damage damage) {
    Incarnation life = member.life();
    Flaw flaw = life == null ? Flaw.NONE : life.flaw;
    return switch (damage.kind()) {
      case STORE -> flaw == Flaw.LOST_DATA;
      case OUTVOTED -> flaw != Flaw.NONE;
      case LOG -> member.logDamaged;
      case CONTRADICTED -> false;
    };
  }

  /** Notes a member that can no longer compute its own state, and that gets no other for now. */
  void needsSnapshot(long memberId) {
    refusedSnapshots.add(memberId);
  }

  /** Notes a member that has caught up, and that a majority has confirmed. */
  void confirmed(long memberId) {
    refusedSnapshots.remove(memberId);
  }

  /**
   * Checks after each new entry that CORRUPT has a cause: beside a flawed store, the sound voters
   * that have computed their own state and need no other, running or not, were no majority at some
   * time.
   */
  void committed() {
    if (world.members().stream().anyMatch(Member::hasFlaw)) {
      List<Long> voters = world.reference.members().voters();
      long witnesses =
          world.members().stream()
              .filter(
                  member ->
                      voters.contains(member.id)
                          && !member.hasFlaw()
                          && member.mark == null
                          && !refusedSnapshots.contains(member.id)
                          && !member.engines.isInherited())
              .count();
      alarmHasCause |= 2 * witnesses <= voters.size();
    }
    that(
        alarmHasCause || world.reference.corruptMembers().isEmpty(),
        "CORRUPT is raised without a cause");
  }
}
