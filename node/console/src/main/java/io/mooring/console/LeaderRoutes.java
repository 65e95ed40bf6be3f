package io.mooring.console;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.audit.AuditChanges;
import io.mooring.audit.Auditor;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.Arguments;
import io.mooring.service.MaintenanceService;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.function.Supplier;

/**
 * The route that transfers leadership. Only the leader serves etcd's MoveLeader, so this member
 * forwards the request to it with the caller's credentials.
 */
final class LeaderRoutes {

  private static final String TOPIC = "moveLeader";

  private final Console.Dependencies dependencies;

  LeaderRoutes(Console.Dependencies dependencies) {
    this.dependencies = dependencies;
  }

  /**
   * Registers the query handler that runs on the leader and delegates to the MoveLeader RPC's
   * service.
   */
  static void registerQueryHandler(PeerQueries peerQueries, MaintenanceService maintenance) {
    peerQueries.register(
        TOPIC,
        Privilege.ROOT,
        (context, arguments) ->
            maintenance
                .moveLeader(
                    context,
                    MoveLeaderRequest.newBuilder().setTargetID(arguments.getLong("to", 0L)).build())
                .map(reply -> {
                  reply.close();
                  return new JsonObject();
                }));
  }

  void addTo(ApiRoutes api) {
    api.post("leader", Privilege.ROOT, this::transferLeadership);
  }

  private Future<JsonObject> transferLeadership(ApiCall call) {
    long to;
    try {
      to = Long.parseUnsignedLong(call.arguments().required("to"), 16);
    } catch (NumberFormatException e) {
      throw Arguments.invalid("\"to\" must be a hexadecimal member ID");
    }
    long leaderId = dependencies.consensus().status().leaderId();
    if (leaderId == 0) {
      throw EtcdError.NO_LEADER.exception();
    }
    Supplier<Future<JsonObject>> sendQuery =
        () ->
            dependencies
                .cluster()
                .peerQueries()
                .query(call.context(), leaderId, TOPIC, JsonObject.of("to", to));
    Auditor auditor = dependencies.services().auditor();
    return auditor == null
        ? sendQuery.get()
        : auditor.runAdminCall(call.context(), AuditChanges.ofMember("move-leader", to), sendQuery);
  }
}
