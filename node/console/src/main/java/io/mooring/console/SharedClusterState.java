package io.mooring.console;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.service.MaintenanceService;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * State that the console's cluster-wide routes share across all event loops of a member.
 * Thread-safe.
 */
public final class SharedClusterState {

  private final PeerQueries peerQueries;
  private final long memberId;
  private final ServiceWatchers watchers;
  private final BusiestClients clients;
  private final LeaseOwners leaseOwners;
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
      LeaseOwners leaseOwners,
      MaintenanceService maintenance,
      Consensus consensus,
      LeaseExpiry leases) {
    this.expiries = new LeaseExpiryQuery(peerQueries, consensus, leases);
    this.peerQueries = peerQueries;
    this.memberId = stats.member().memberId();
    this.watchers = watchers;
    this.clients = clients;
    this.leaseOwners = leaseOwners;
    this.links = stats.links();
    this.heldLeases = new HeldLeasesQuery(peerQueries, consensus, leases);
    stats.registerQueryHandlers(peerQueries);
    activity.registerQueryHandler(peerQueries);
    watchers.addTo(peerQueries);
    clients.registerQueryHandler();
    leaseOwners.addTo(peerQueries);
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
   * Returns the read replicas that have clients and can be queried, which may include this process.
   */
  List<ReplicaStatus> servingReplicas() {
    return links.replicas().stream().filter(this::isServing).toList();
  }

  boolean isServing(ReplicaStatus replica) {
    return replica.getState() == ReplicaStatus.State.SERVING || replica.getId() == memberId;
  }

  /**
   * Queries this member, all connected members and the serving read replicas. Returns the responses
   * that arrive in time, keyed by hexadecimal member ID.
   */
  Future<Map<String, JsonObject>> queryAllMembers(
      CallContext call, MemberTable members, String topic, JsonObject arguments, long timeoutNs) {
    CallContext context =
        new CallContext(call.loop(), call.loop().nowNs() + timeoutNs, call.credentials(), false);
    Map<String, JsonObject> responses = new TreeMap<>();
    Stream<Long> connected =
        members.list().stream()
            .map(Member::getID)
            .filter(id -> id == memberId || links.connectedNs(id) >= 0);
    List<Future<JsonObject>> queries =
        Stream.concat(connected, servingReplicas().stream().map(ReplicaStatus::getId))
            .map(id ->
                peerQueries
                    .query(context, id, topic, arguments)
                    .andThen(response -> {
                      if (response.succeeded()) {
                        responses.put(Long.toHexString(id), response.result());
                      }
                    }))
            .toList();
    return Future.join(queries).otherwiseEmpty().map(responses);
  }

  ServiceWatchers watchers() {
    return watchers;
  }

  BusiestClients clients() {
    return clients;
  }

  LeaseOwners leaseOwners() {
    return leaseOwners;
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
