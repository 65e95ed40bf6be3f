package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.machine.CommandCodec;
import io.mooring.raft.CommandEntry;
import io.mooring.raft.core.Entry;
import io.vertx.core.Future;

/**
 * Checks that a quorum confirmed the leader for every forwarded renewal and every expiry (R13), and
 * that a forwarded renewal sees every committed grant and revocation (P20).
 */
final class RenewalInvariants {

  /**
   * Renewals that a follower has forwarded.
   *
   * @param term the term in the message; 0 if it has none
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Forwarded(long followerId, long term, long[] ids, long sentNs) {}

  /** When the renewals arrived, and the leader's term and applied index at that time. */
  private record Arrival(long atNs, long term, long appliedIndex) {}

  private RenewalInvariants() {}

  /** Passes newly arrived renewals to the leader, and checks its response. */
  static Future<long[]> serve(Incarnation leader, Forwarded renewals) {
    Arrival arrival =
        new Arrival(
            leader.world.nowNs(), leader.raft.status().term(), leader.raft.coreAppliedIndex());
    return leader
        .leaseExpiry
        .renewals()
        .renewForwarded(leader.peerLoop, renewals.ids, renewals.followerId, renewals.term)
        .onSuccess(
            leader.world.failRunOnException(ttls -> {
              checkLeadershipConfirmed(leader, renewals, arrival);
              checkTtls(leader, renewals, ttls);
            }));
  }

  /**
   * Checks that a quorum confirmed the leader. The follower's message counts as a confirmation only
   * in the term that it carries. In any other term, only heartbeats sent after its arrival count.
   */
  private static void checkLeadershipConfirmed(
      Incarnation leader, Forwarded renewals, Arrival arrival) {
    RaftInvariants raft = leader.world.invariants;
    boolean confirmed = false;
    for (long term = arrival.term; term <= leader.raft.status().term(); term++) {
      long requester = term == renewals.term ? renewals.followerId : 0;
      confirmed |= raft.isConfirmed(leader, term, arrival.appliedIndex, arrival.atNs, requester);
    }
    that(
        confirmed,
        () ->
            "R13 %s serves the renewals of member %s from term %s without a quorum"
                .formatted(leader.member, renewals.followerId, renewals.term));
  }

  /**
   * Checks the returned TTLs. Relies on clients renewing a lease only after its grant is
   * acknowledged, and never reusing an ID.
   */
  private static void checkTtls(Incarnation leader, Forwarded renewals, long[] ttls) {
    if (leader.flaw != Flaw.NONE) {
      return;
    }
    for (int i = 0; i < ttls.length; i++) {
      long id = renewals.ids[i];
      Long endedNs = leader.world.reference.leaseEndedNs(id);
      that(
          ttls[i] != 0 || endedNs != null,
          () -> "L6 " + leader.member + " returns a TTL of 0 for the live lease " + id);
      that(
          ttls[i] <= 0 || endedNs == null || endedNs >= renewals.sentNs,
          () -> "P20 " + leader.member + " renews the revoked lease " + id);
    }
  }

  /**
   * Checks a leader's new entry. An expiry requires a round of heartbeats that began after the
   * lease's deadline. Only after such a round has the leader served all the renewals that arrived
   * in time.
   */
  static void checkExpiry(Incarnation leader, Entry entry) {
    World world = leader.world;
    byte[] command = CommandEntry.command(entry);
    if (command == null || entry.term() != world.reference.last().term()) {
      return; // a later leader may have renewed the lease since
    }
    ExpireLeases expiry = CommandCodec.decode(command).getExpireLeases();
    if (expiry.getTerm() != entry.term()) {
      return; // a different command, or an expiry that will be ignored (L5)
    }
    for (long id : expiry.getIdsList()) {
      long earlyNs = world.leases.earliestEndNs(id) - world.nowNs();
      that(
          earlyNs <= 0,
          () ->
              "P18 %s expires lease %s %s ms before its last answered renewal allows"
                  .formatted(leader.member, id, earlyNs / Settings.MS));
      that(
          world.invariants.isConfirmed(leader, entry.term(), 0, world.leases.earliestEndNs(id), 0),
          () -> "R13 " + leader.member + " expires lease " + id + " without a quorum");
    }
  }
}
