package io.mooring.net.grpc;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AuthDisableRequest;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.AuthStatusRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.AuthUserGetRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserListRequest;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DowngradeRequest;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashRequest;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberUpdateRequest;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.health.HealthCheckRequest;
import io.mooring.api.health.HealthListRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.v3electionpb.CampaignRequest;
import io.mooring.api.v3electionpb.LeaderRequest;
import io.mooring.api.v3electionpb.ProclaimRequest;
import io.mooring.api.v3electionpb.ResignRequest;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.UnlockRequest;
import io.mooring.audit.AuditChanges;
import io.mooring.audit.Auditor;
import io.mooring.base.Check;
import io.mooring.net.grpc.GrpcRoutes.UnaryMethod;
import io.mooring.service.AuthService;
import io.mooring.service.ClusterService;
import io.mooring.service.ElectionService;
import io.mooring.service.HealthService;
import io.mooring.service.KvService;
import io.mooring.service.LeaseService;
import io.mooring.service.LockService;
import io.mooring.service.MaintenanceService;
import io.mooring.service.ServiceFactory;
import io.mooring.service.WatchService;
import io.mooring.service.call.CallOrigin;
import io.vertx.core.json.JsonObject;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Routes the RPCs of etcd's API to service methods. */
public final class EtcdRoutes {

  private EtcdRoutes() {}

  /** Adds the routes for all services. */
  public static void addAll(GrpcRoutes routes, ServiceFactory.Services services) {
    addKvRoutes(routes, services.kv());
    addWatchRoutes(routes, services.watch());
    addLeaseRoutes(routes, services.lease());
    addLockRoutes(routes, services.lock());
    addElectionRoutes(routes, services.election());
    addMaintenanceRoutes(routes, services.maintenance(), services.auditor());
    addClusterRoutes(routes, services.cluster(), services.auditor());
    addAuthRoutes(routes, services.auth(), services.auditor());
    addHealthRoutes(routes, services.health());
  }

  private static void addKvRoutes(GrpcRoutes routes, KvService kv) {
    routes
        .unary("/etcdserverpb.KV/Range", RangeRequest.parser(), kv::range)
        .serverStream("/etcdserverpb.KV/RangeStream", RangeRequest.parser(), kv::rangeStream)
        .unary("/etcdserverpb.KV/Put", PutRequest.parser(), kv::put)
        .unary("/etcdserverpb.KV/DeleteRange", DeleteRangeRequest.parser(), kv::deleteRange)
        .unary("/etcdserverpb.KV/Txn", TxnRequest.parser(), kv::txn)
        .unary("/etcdserverpb.KV/Compact", CompactionRequest.parser(), kv::compact);
  }

  private static void addWatchRoutes(GrpcRoutes routes, WatchService watch) {
    routes.bidi("/etcdserverpb.Watch/Watch", WatchRequest.parser(), watch::watch);
  }

  private static void addLeaseRoutes(GrpcRoutes routes, LeaseService lease) {
    String service = "/etcdserverpb.Lease/";
    routes
        .unary(service + "LeaseGrant", LeaseGrantRequest.parser(), lease::grant)
        .unary(service + "LeaseRevoke", LeaseRevokeRequest.parser(), lease::revoke)
        .bidi(service + "LeaseKeepAlive", LeaseKeepAliveRequest.parser(), lease::keepAlive)
        .unary(service + "LeaseTimeToLive", LeaseTimeToLiveRequest.parser(), lease::timeToLive)
        .unary(service + "LeaseLeases", LeaseLeasesRequest.parser(), lease::leases);
  }

  private static void addMaintenanceRoutes(
      GrpcRoutes routes, MaintenanceService maintenance, @Nullable Auditor auditor) {
    routes
        .unary("/etcdserverpb.Maintenance/Status", StatusRequest.parser(), maintenance::status)
        .unary("/etcdserverpb.Maintenance/Alarm", AlarmRequest.parser(), maintenance::alarm)
        .unary(
            "/etcdserverpb.Maintenance/Defragment",
            DefragmentRequest.parser(),
            maintenance::defragment)
        .unary(
            "/etcdserverpb.Maintenance/Downgrade",
            DowngradeRequest.parser(),
            maintenance::downgrade)
        .cancelableUnary("/etcdserverpb.Maintenance/Hash", HashRequest.parser(), maintenance::hash)
        .cancelableUnary(
            "/etcdserverpb.Maintenance/HashKV", HashKVRequest.parser(), maintenance::hashKv)
        .serverStream(
            "/etcdserverpb.Maintenance/Snapshot", SnapshotRequest.parser(), maintenance::snapshot)
        .unary(
            "/etcdserverpb.Maintenance/MoveLeader",
            MoveLeaderRequest.parser(),
            audited(
                auditor,
                maintenance::moveLeader,
                move -> AuditChanges.ofMember("move-leader", move.getTargetID())));
  }

  private static void addClusterRoutes(
      GrpcRoutes routes, ClusterService cluster, @Nullable Auditor auditor) {
    String service = "/etcdserverpb.Cluster/";
    routes
        .unary(
            service + "MemberAdd",
            MemberAddRequest.parser(),
            audited(
                auditor,
                cluster::memberAdd,
                add -> AuditChanges.ofNewMember(add.getPeerURLsList(), add.getIsLearner())))
        .unary(
            service + "MemberRemove",
            MemberRemoveRequest.parser(),
            audited(
                auditor,
                cluster::memberRemove,
                remove -> AuditChanges.ofMember("member-remove", remove.getID())))
        .unary(service + "MemberUpdate", MemberUpdateRequest.parser(), cluster::memberUpdate)
        .unary(service + "MemberList", MemberListRequest.parser(), cluster::memberList)
        .unary(
            service + "MemberPromote",
            MemberPromoteRequest.parser(),
            audited(
                auditor,
                cluster::memberPromote,
                promote -> AuditChanges.ofMember("member-promote", promote.getID())));
  }

  private static void addAuthRoutes(
      GrpcRoutes routes, AuthService auth, @Nullable Auditor auditor) {
    String service = "/etcdserverpb.Auth/";
    routes
        .unary(service + "Authenticate", AuthenticateRequest.parser(), auditedLogin(auth, auditor))
        .unary(
            service + "UserAdd",
            AuthUserAddRequest.parser(),
            audited(auditor, auth::userAdd, add -> AuditChanges.ofUser("user-add", add.getName())))
        .unary(
            service + "UserChangePassword",
            AuthUserChangePasswordRequest.parser(),
            audited(
                auditor,
                auth::userChangePassword,
                change -> AuditChanges.ofUser("user-passwd", change.getName())));
    addAuthCommandRoute(
        routes, auth, "AuthEnable", AuthEnableRequest.parser(), AuthCommand.Builder::setEnable);
    addAuthCommandRoute(
        routes, auth, "AuthDisable", AuthDisableRequest.parser(), AuthCommand.Builder::setDisable);
    addAuthCommandRoute(
        routes, auth, "AuthStatus", AuthStatusRequest.parser(), AuthCommand.Builder::setStatus);
    addAuthCommandRoute(
        routes, auth, "UserGet", AuthUserGetRequest.parser(), AuthCommand.Builder::setUserGet);
    addAuthCommandRoute(
        routes, auth, "UserList", AuthUserListRequest.parser(), AuthCommand.Builder::setUserList);
    addAuthCommandRoute(
        routes,
        auth,
        "UserDelete",
        AuthUserDeleteRequest.parser(),
        AuthCommand.Builder::setUserDelete);
    addAuthCommandRoute(
        routes,
        auth,
        "UserGrantRole",
        AuthUserGrantRoleRequest.parser(),
        AuthCommand.Builder::setUserGrantRole);
    addAuthCommandRoute(
        routes,
        auth,
        "UserRevokeRole",
        AuthUserRevokeRoleRequest.parser(),
        AuthCommand.Builder::setUserRevokeRole);
    addAuthCommandRoute(
        routes, auth, "RoleAdd", AuthRoleAddRequest.parser(), AuthCommand.Builder::setRoleAdd);
    addAuthCommandRoute(
        routes, auth, "RoleGet", AuthRoleGetRequest.parser(), AuthCommand.Builder::setRoleGet);
    addAuthCommandRoute(
        routes, auth, "RoleList", AuthRoleListRequest.parser(), AuthCommand.Builder::setRoleList);
    addAuthCommandRoute(
        routes,
        auth,
        "RoleDelete",
        AuthRoleDeleteRequest.parser(),
        AuthCommand.Builder::setRoleDelete);
    addAuthCommandRoute(
        routes,
        auth,
        "RoleGrantPermission",
        AuthRoleGrantPermissionRequest.parser(),
        AuthCommand.Builder::setRoleGrantPermission);
    addAuthCommandRoute(
        routes,
        auth,
        "RoleRevokePermission",
        AuthRoleRevokePermissionRequest.parser(),
        AuthCommand.Builder::setRoleRevokePermission);
  }

  private static UnaryMethod<AuthenticateRequest> auditedLogin(
      AuthService auth, @Nullable Auditor auditor) {
    if (auditor == null) {
      return auth::authenticate;
    }
    return (context, request) -> {
      CallOrigin origin = Check.present(context.origin(), "missing call origin");
      return auth.authenticate(
          context,
          request,
          cause -> auditor.recordFailedLogin(context.loop(), origin, request.getName(), cause));
    };
  }

  private static <Q extends Message> void addAuthCommandRoute(
      GrpcRoutes routes,
      AuthService auth,
      String rpc,
      Parser<Q> parser,
      BiFunction<AuthCommand.Builder, Q, AuthCommand.Builder> toCommand) {
    routes.unary(
        "/etcdserverpb.Auth/" + rpc,
        parser,
        (context, request) ->
            auth.propose(context, toCommand.apply(AuthCommand.newBuilder(), request)));
  }

  /**
   * Audits a method that may complete without a proposal. Other methods are audited when they
   * propose.
   */
  private static <Q> UnaryMethod<Q> audited(
      @Nullable Auditor auditor, UnaryMethod<Q> method, Function<Q, JsonObject> change) {
    if (auditor == null) {
      return method;
    }
    return (context, request) ->
        auditor.runAdminCall(context, change.apply(request), () -> method.call(context, request));
  }

  private static void addLockRoutes(GrpcRoutes routes, LockService lock) {
    routes
        .waitingUnary("/v3lockpb.Lock/Lock", LockRequest.parser(), lock::lock)
        .unary("/v3lockpb.Lock/Unlock", UnlockRequest.parser(), lock::unlock);
  }

  private static void addElectionRoutes(GrpcRoutes routes, ElectionService election) {
    String service = "/v3electionpb.Election/";
    routes
        .waitingUnary(service + "Campaign", CampaignRequest.parser(), election::campaign)
        .unary(service + "Proclaim", ProclaimRequest.parser(), election::proclaim)
        .unary(service + "Leader", LeaderRequest.parser(), election::leader)
        .longLivedStream(service + "Observe", LeaderRequest.parser(), election::observe)
        .unary(service + "Resign", ResignRequest.parser(), election::resign);
  }

  private static void addHealthRoutes(GrpcRoutes routes, HealthService health) {
    routes
        .unary("/grpc.health.v1.Health/Check", HealthCheckRequest.parser(), health::check)
        .longLivedStream("/grpc.health.v1.Health/Watch", HealthCheckRequest.parser(), health::watch)
        .unary("/grpc.health.v1.Health/List", HealthListRequest.parser(), health::list);
  }
}
