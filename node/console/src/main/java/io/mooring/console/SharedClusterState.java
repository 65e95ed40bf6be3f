package io.mooring.console;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.service.MaintenanceService;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * State that the console's cluster-wide routes share across all event loops of a member.
 * Thread-safe.
 */
public final class SharedClusterState {

  private final PeerQueries peerQueries;
  private final long memberId;
  private final ServiceWatchers watchers;
  private final BusiestClients clients;
  private final MemberLinks links;
  private final LeaseExpiryQuery expiries;
  private final HeldLeasesQuery heldLeases;
  private final BackupTickets tickets = new BackupTickets();

  /**
   * Creates the shared state and registers the console's peer query handlers.
   *
   * @param maintenance performs leadership transfers
   */
  public SharedClusterState(
      PeerQueries peerQueries,
      MemberStats stats,
      MemberActivity activity,
      ServiceWatchers watchers,
      BusiestClients clients,
      MaintenanceService maintenance,
      Consensus consensus,
      LeaseExpiry leases) {
    this.expiries = new LeaseExpiryQuery(peerQueries, consensus, leases);
    this.peerQueries = peerQueries;
    this.memberId = stats.member().memberId();
    this.watchers = watchers;
    this.clients = clients;
    this.links = stats.links();
    this.heldLeases = new HeldLeasesQuery(peerQueries, consensus, leases);
    stats.registerQueryHandlers(peerQueries);
    activity.registerQueryHandler(peerQueries);
    watchers.addTo(peerQueries);
    clients.registerQueryHandler();
    LeaderRoutes.registerQueryHandler(peerQueries, maintenance);
  }

  /** Returns the peer queries, which can be sent to any member. */
  public PeerQueries peerQueries() {
    return peerQueries;
  }

  /**
   * Returns the query that asks the leader for the leases whose expiry is being deferred by the
   * expiry guard.
   */
  public HeldLeasesQuery heldLeases() {
    return heldLeases;
  }

  /**
   * Queries this member and all connected members. Returns the responses that arrive in time, keyed
   * by hexadecimal member ID.
   */
  Future<Map<String, JsonObject>> queryAllMembers(
      CallContext call, MemberTable members, String topic, JsonObject arguments, long timeoutNs) {
    CallContext context =
        new CallContext(call.loop(), call.loop().nowNs() + timeoutNs, call.credentials(), false);
    Map<String, JsonObject> responses = new TreeMap<>();
    List<Future<?>> queries = new ArrayList<>();
    for (Member member : members.list()) {
      long id = member.getID();
      if (id == memberId || links.connectedNs(id) >= 0) {
        queries.add(
            peerQueries
                .query(context, id, topic, arguments)
                .map(response -> responses.put(Long.toHexString(id), response)));
      }
    }
    return Future.join(queries).otherwiseEmpty().map(responses);
  }

  ServiceWatchers watchers() {
    return watchers;
  }

  BusiestClients clients() {
    return clients;
  }

  MemberLinks links() {
    return links;
  }

  LeaseExpiryQuery expiries() {
    return expiries;
  }

  BackupTickets tickets() {
    return tickets;
  }
}
