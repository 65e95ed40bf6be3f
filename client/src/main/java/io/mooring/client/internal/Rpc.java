package io.mooring.client.internal;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AuthDisableRequest;
import io.mooring.api.etcdserverpb.AuthDisableResponse;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteResponse;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleGetResponse;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthRoleListResponse;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.mooring.api.etcdserverpb.AuthStatusRequest;
import io.mooring.api.etcdserverpb.AuthStatusResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordResponse;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteResponse;
import io.mooring.api.etcdserverpb.AuthUserGetRequest;
import io.mooring.api.etcdserverpb.AuthUserGetResponse;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.api.etcdserverpb.AuthUserListRequest;
import io.mooring.api.etcdserverpb.AuthUserListResponse;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleResponse;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.DefragmentResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.DowngradeRequest;
import io.mooring.api.etcdserverpb.DowngradeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.HashRequest;
import io.mooring.api.etcdserverpb.HashResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberAddResponse;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberRemoveResponse;
import io.mooring.api.etcdserverpb.MemberUpdateRequest;
import io.mooring.api.etcdserverpb.MemberUpdateResponse;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.MoveLeaderResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RangeStreamResponse;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.health.HealthCheckRequest;
import io.mooring.api.health.HealthCheckResponse;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.CodecException;
import io.vertx.grpc.common.GrpcMessage;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import io.vertx.grpc.common.WireFormat;

/**
 * The typed methods of etcd's services, and whether each is safe to retry. {@code RpcTest} checks
 * them against the proto descriptors.
 *
 * @param <Q> the request type
 * @param <R> the response type
 */
public final class Rpc<Q extends MessageLite, R extends MessageLite> {

  /** Classifies a method for the purposes of retries. */
  enum Kind {
    /** Read-only, and needs a leader. */
    READ,
    /** Read-only, and served without a leader. */
    LOCAL,
    /** Like {@link #LOCAL}, but may take minutes even on a healthy member. */
    SLOW,
    /** A write that is safe to apply twice. */
    IDEMPOTENT,
    /** A write that must not be resent once it may have been applied. */
    WRITE
  }

  public static final Rpc<RangeRequest, RangeResponse> RANGE =
      etcd("KV", "Range", Kind.READ, RangeResponse.parser());
  public static final Rpc<RangeRequest, RangeStreamResponse> RANGE_STREAM =
      etcd("KV", "RangeStream", Kind.READ, RangeStreamResponse.parser());
  public static final Rpc<PutRequest, PutResponse> PUT =
      etcd("KV", "Put", Kind.WRITE, PutResponse.parser());
  public static final Rpc<DeleteRangeRequest, DeleteRangeResponse> DELETE_RANGE =
      etcd("KV", "DeleteRange", Kind.WRITE, DeleteRangeResponse.parser());
  public static final Rpc<TxnRequest, TxnResponse> TXN =
      etcd("KV", "Txn", Kind.WRITE, TxnResponse.parser());
  public static final Rpc<CompactionRequest, CompactionResponse> COMPACT =
      etcd("KV", "Compact", Kind.WRITE, CompactionResponse.parser());

  public static final Rpc<WatchRequest, WatchResponse> WATCH =
      etcd("Watch", "Watch", Kind.READ, WatchResponse.parser());

  public static final Rpc<LeaseGrantRequest, LeaseGrantResponse> LEASE_GRANT =
      etcd("Lease", "LeaseGrant", Kind.IDEMPOTENT, LeaseGrantResponse.parser());
  public static final Rpc<LeaseRevokeRequest, LeaseRevokeResponse> LEASE_REVOKE =
      etcd("Lease", "LeaseRevoke", Kind.IDEMPOTENT, LeaseRevokeResponse.parser());
  public static final Rpc<LeaseKeepAliveRequest, LeaseKeepAliveResponse> LEASE_KEEP_ALIVE =
      etcd("Lease", "LeaseKeepAlive", Kind.READ, LeaseKeepAliveResponse.parser());
  public static final Rpc<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> LEASE_TIME_TO_LIVE =
      etcd("Lease", "LeaseTimeToLive", Kind.READ, LeaseTimeToLiveResponse.parser());
  public static final Rpc<LeaseLeasesRequest, LeaseLeasesResponse> LEASE_LEASES =
      etcd("Lease", "LeaseLeases", Kind.READ, LeaseLeasesResponse.parser());

  public static final Rpc<MemberAddRequest, MemberAddResponse> MEMBER_ADD =
      etcd("Cluster", "MemberAdd", Kind.WRITE, MemberAddResponse.parser());
  public static final Rpc<MemberRemoveRequest, MemberRemoveResponse> MEMBER_REMOVE =
      etcd("Cluster", "MemberRemove", Kind.WRITE, MemberRemoveResponse.parser());
  public static final Rpc<MemberUpdateRequest, MemberUpdateResponse> MEMBER_UPDATE =
      etcd("Cluster", "MemberUpdate", Kind.WRITE, MemberUpdateResponse.parser());
  public static final Rpc<MemberListRequest, MemberListResponse> MEMBER_LIST =
      etcd("Cluster", "MemberList", Kind.READ, MemberListResponse.parser());
  public static final Rpc<MemberPromoteRequest, MemberPromoteResponse> MEMBER_PROMOTE =
      etcd("Cluster", "MemberPromote", Kind.WRITE, MemberPromoteResponse.parser());

  public static final Rpc<AlarmRequest, AlarmResponse> ALARM =
      etcd("Maintenance", "Alarm", Kind.IDEMPOTENT, AlarmResponse.parser());
  public static final Rpc<StatusRequest, StatusResponse> STATUS =
      etcd("Maintenance", "Status", Kind.LOCAL, StatusResponse.parser());
  public static final Rpc<DefragmentRequest, DefragmentResponse> DEFRAGMENT =
      etcd("Maintenance", "Defragment", Kind.SLOW, DefragmentResponse.parser());
  public static final Rpc<HashRequest, HashResponse> HASH =
      etcd("Maintenance", "Hash", Kind.SLOW, HashResponse.parser());
  public static final Rpc<HashKVRequest, HashKVResponse> HASH_KV =
      etcd("Maintenance", "HashKV", Kind.SLOW, HashKVResponse.parser());
  public static final Rpc<SnapshotRequest, SnapshotResponse> SNAPSHOT =
      etcd("Maintenance", "Snapshot", Kind.LOCAL, SnapshotResponse.parser());
  public static final Rpc<MoveLeaderRequest, MoveLeaderResponse> MOVE_LEADER =
      etcd("Maintenance", "MoveLeader", Kind.WRITE, MoveLeaderResponse.parser());
  public static final Rpc<DowngradeRequest, DowngradeResponse> DOWNGRADE =
      etcd("Maintenance", "Downgrade", Kind.WRITE, DowngradeResponse.parser());

  public static final Rpc<AuthEnableRequest, AuthEnableResponse> AUTH_ENABLE =
      etcd("Auth", "AuthEnable", Kind.WRITE, AuthEnableResponse.parser());
  public static final Rpc<AuthDisableRequest, AuthDisableResponse> AUTH_DISABLE =
      etcd("Auth", "AuthDisable", Kind.WRITE, AuthDisableResponse.parser());
  public static final Rpc<AuthStatusRequest, AuthStatusResponse> AUTH_STATUS =
      etcd("Auth", "AuthStatus", Kind.READ, AuthStatusResponse.parser());
  public static final Rpc<AuthenticateRequest, AuthenticateResponse> AUTHENTICATE =
      etcd("Auth", "Authenticate", Kind.READ, AuthenticateResponse.parser());
  public static final Rpc<AuthUserAddRequest, AuthUserAddResponse> USER_ADD =
      etcd("Auth", "UserAdd", Kind.WRITE, AuthUserAddResponse.parser());
  public static final Rpc<AuthUserGetRequest, AuthUserGetResponse> USER_GET =
      etcd("Auth", "UserGet", Kind.READ, AuthUserGetResponse.parser());
  public static final Rpc<AuthUserListRequest, AuthUserListResponse> USER_LIST =
      etcd("Auth", "UserList", Kind.READ, AuthUserListResponse.parser());
  public static final Rpc<AuthUserDeleteRequest, AuthUserDeleteResponse> USER_DELETE =
      etcd("Auth", "UserDelete", Kind.WRITE, AuthUserDeleteResponse.parser());
  public static final Rpc<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>
      USER_CHANGE_PASSWORD =
          etcd("Auth", "UserChangePassword", Kind.WRITE, AuthUserChangePasswordResponse.parser());
  public static final Rpc<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse> USER_GRANT_ROLE =
      etcd("Auth", "UserGrantRole", Kind.WRITE, AuthUserGrantRoleResponse.parser());
  public static final Rpc<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse> USER_REVOKE_ROLE =
      etcd("Auth", "UserRevokeRole", Kind.WRITE, AuthUserRevokeRoleResponse.parser());
  public static final Rpc<AuthRoleAddRequest, AuthRoleAddResponse> ROLE_ADD =
      etcd("Auth", "RoleAdd", Kind.WRITE, AuthRoleAddResponse.parser());
  public static final Rpc<AuthRoleGetRequest, AuthRoleGetResponse> ROLE_GET =
      etcd("Auth", "RoleGet", Kind.READ, AuthRoleGetResponse.parser());
  public static final Rpc<AuthRoleListRequest, AuthRoleListResponse> ROLE_LIST =
      etcd("Auth", "RoleList", Kind.READ, AuthRoleListResponse.parser());
  public static final Rpc<AuthRoleDeleteRequest, AuthRoleDeleteResponse> ROLE_DELETE =
      etcd("Auth", "RoleDelete", Kind.WRITE, AuthRoleDeleteResponse.parser());
  public static final Rpc<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>
      ROLE_GRANT_PERMISSION =
          etcd("Auth", "RoleGrantPermission", Kind.WRITE, AuthRoleGrantPermissionResponse.parser());
  public static final Rpc<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>
      ROLE_REVOKE_PERMISSION =
          etcd(
              "Auth",
              "RoleRevokePermission",
              Kind.WRITE,
              AuthRoleRevokePermissionResponse.parser());

  /** A range request with {@code serializable} set. */
  public static final Rpc<RangeRequest, RangeResponse> SERIALIZABLE_RANGE = RANGE.as(Kind.LOCAL);

  /** A member list request that is not linearizable, and so needs no leader. */
  public static final Rpc<MemberListRequest, MemberListResponse> SERIALIZABLE_MEMBER_LIST =
      MEMBER_LIST.as(Kind.LOCAL);

  /** An alarm request with the GET action. */
  public static final Rpc<AlarmRequest, AlarmResponse> ALARM_LIST = ALARM.as(Kind.READ);

  /** A read-only transaction. */
  public static final Rpc<TxnRequest, TxnResponse> READ_TXN = TXN.as(Kind.READ);

  /** A transaction that consists of serializable reads. */
  public static final Rpc<TxnRequest, TxnResponse> SERIALIZABLE_TXN = TXN.as(Kind.LOCAL);

  /**
   * The stream used by {@link WatchMultiplexer}. It has no response size limit, because an
   * oversized response could not be attributed to its watch and would end all watches. Instead,
   * each watch limits the size of its own events.
   */
  static final Rpc<WatchRequest, WatchResponse> SHARED_WATCH = WATCH.as(Kind.READ);

  /** A transaction that is safe to retry, because its comparison fails once it has been applied. */
  static final Rpc<TxnRequest, TxnResponse> GUARDED_TXN = TXN.as(Kind.IDEMPOTENT);

  static final Rpc<HealthCheckRequest, HealthCheckResponse> HEALTH =
      of("grpc.health.v1", "Health", "Check", Kind.LOCAL, HealthCheckResponse.parser());

  final ServiceMethod<R, Q> method;
  final Kind kind;

  private Rpc(ServiceMethod<R, Q> method, Kind kind) {
    this.method = method;
    this.kind = kind;
  }

  Rpc<Q, R> as(Kind other) {
    return new Rpc<>(method, other);
  }

  boolean isWrite() {
    return kind == Kind.WRITE || kind == Kind.IDEMPOTENT;
  }

  boolean needsLeader() {
    return kind != Kind.LOCAL && kind != Kind.SLOW;
  }

  @Override
  public String toString() {
    return method.methodName();
  }

  private static <Q extends MessageLite, R extends MessageLite> Rpc<Q, R> etcd(
      String service, String name, Kind kind, Parser<R> parser) {
    return of("etcdserverpb", service, name, kind, parser);
  }

  private static <Q extends MessageLite, R extends MessageLite> Rpc<Q, R> of(
      String protoPackage, String service, String name, Kind kind, Parser<R> parser) {
    ProtobufCodec<Q, R> codec = new ProtobufCodec<>(parser);
    return new Rpc<>(
        ServiceMethod.client(ServiceName.create(protoPackage, service), name, codec, codec), kind);
  }

  /**
   * A protobuf-only codec. The vertx-grpc codecs also support JSON, for which they need Gson and
   * Guava.
   */
  private record ProtobufCodec<Q extends MessageLite, R>(Parser<R> parser)
      implements GrpcMessageEncoder<Q>, GrpcMessageDecoder<R> {

    @Override
    public GrpcMessage encode(Q request, WireFormat format) {
      return GrpcMessage.message("identity", Buffer.buffer(request.toByteArray()));
    }

    @Override
    public R decode(GrpcMessage response) {
      try {
        return parser.parseFrom(response.payload().getBytes());
      } catch (InvalidProtocolBufferException e) {
        throw new CodecException(e);
      }
    }

    @Override
    public boolean accepts(WireFormat format) {
      return format == WireFormat.PROTOBUF;
    }
  }
}
