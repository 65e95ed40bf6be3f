package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.machine.CommandCodec;
import io.mooring.raft.CommandEntry;
import io.mooring.raft.core.Entry;
import io.vertx.core.Future;

/**
 * Checks the proof of leadership behind each forwarded renewal and each expiry (R13), and that a
 * forwarded renewal sees every committed grant and revocation (P20).
 */
final class RenewalInvariants {

  /**
   * Renewals that a follower has forwarded.
   *
   * @param term in the message; 0 for none
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Forwarded(long followerId, long term, long[] ids, long sentNs) {}

  /** The time at which they arrived, and the leader's position then. */
  private record Arrival(long atNs, long term, long appliedIndex) {}

  private RenewalInvariants() {}

  /** Passes renewals that have just arrived to a leader, and checks its response. */
  static Future<long[]> serve(Incarnation leader, Forwarded renewals) {
    Arrival arrival =
        new Arrival(
            leader.world.nowNs(), leader.raft.status().term(), leader.raft.coreAppliedIndex());
    return leader
        .leases
        .renewForwarded(leader.peerLoop, renewals.ids, renewals.followerId, renewals.term)
        .onSuccess(
            leader.world.checked(
                ttls -> {
                  checkProof(leader, renewals, arrival);
                  checkTtls(leader, renewals, ttls);
                }));
  }

  /** The follower counts only in the term of its message. Otherwise heartbeats must follow it. */
  private static void checkProof(Incarnation leader, Forwarded renewals, Arrival arrival) {
    RaftInvariants raft = leader.world.invariants;
    boolean confirmed = false;
    for (long term = arrival.term; term <= leader.raft.status().term(); term++) {
      long requester = term == renewals.term ? renewals.followerId : 0;
      confirmed |= raft.isConfirmed(leader, term, arrival.appliedIndex, arrival.atNs, requester);
    }
    that(
        confirmed,
        () ->
            "R13 %s serves the renewals of member %d from term %d without a quorum"
                .formatted(leader.member, renewals.followerId, renewals.term));
  }

  /** Clients renew a lease only after its grant has been acknowledged, and never reuse an ID. */
  private static void checkTtls(Incarnation leader, Forwarded renewals, long[] ttls) {
    if (leader.flaw != Flaw.NONE) {
      return;
    }
    for (int i = 0; i < ttls.length; i++) {
      long id = renewals.ids[i];
      Long goneNs = leader.world.reference.leaseGoneNs(id);
      that(
          ttls[i] != 0 || goneNs != null,
          () -> "L6 " + leader.member + " returns a TTL of 0 for the live lease " + id);
      that(
          ttls[i] <= 0 || goneNs == null || goneNs >= renewals.sentNs,
          () -> "P20 " + leader.member + " renews the revoked lease " + id);
    }
  }

  /**
   * Checks a new entry of a leader. An expiry needs a round of heartbeats that began after the
   * deadline, because only that round has served all renewals that arrived in time.
   */
  static void checkExpiry(Incarnation leader, Entry entry) {
    World world = leader.world;
    byte[] command = CommandEntry.command(entry);
    if (command == null || entry.term() != world.reference.last().term()) {
      return; // a later leader may have renewed the lease since
    }
    ExpireLeases expiry = CommandCodec.decode(command).getExpireLeases();
    if (expiry.getTerm() != entry.term()) {
      return; // another command, or an expiry that will be ignored (L5)
    }
    for (long id : expiry.getIdsList()) {
      that(
          world.invariants.isConfirmed(leader, entry.term(), 0, world.leases.earliestEndNs(id), 0),
          () -> "R13 " + leader.member + " expires lease " + id + " without a quorum");
    }
  }
}
