package io.mooring.member.peers;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.ForwardedResponse;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.api.internalpb.ReplicaVerdict;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemberUrl;
import io.mooring.eventloop.Loop;
import io.mooring.lease.Renewals;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.membership.JoinService;
import io.mooring.net.dial.Connector;
import io.mooring.peer.PeerAddresses;
import io.mooring.peer.PeerMethod;
import io.mooring.peer.PeerNetwork;
import io.mooring.raft.Consensus;
import io.mooring.service.ClusterService;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CallOrigin;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Responds to requests from other members. The cluster description is available immediately.
 * Requests for the leader (renewing leases, adding a joining member, promoting a learner) are
 * rejected unless this member is serving and is the leader. Runs on the peer event loop, except for
 * {@link #renewOnStream}.
 */
public final class LeaderRequestHandler {

  /** Well within the time that a read replica waits for a description. */
  private static final long CONFIRM_TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Loop loop;
  private final MemberInfo member;
  private final Supplier<View> view;
  private final BiFunction<ReplicaCredentials, PeerMethod.Call, ReplicaVerdict> replicaCheck;

  /** Null until this member is serving. */
  private volatile @Nullable Services services;

  private record Services(
      Consensus consensus, Renewals renewals, ClusterService cluster, JoinService joinService) {}

  LeaderRequestHandler(
      Loop loop,
      MemberInfo member,
      Supplier<View> view,
      BiFunction<ReplicaCredentials, PeerMethod.Call, ReplicaVerdict> replicaCheck) {
    this.replicaCheck = replicaCheck;
    this.loop = loop;
    this.member = member;
    this.view = view;
  }

  /** Starts accepting requests for the leader. Thread-safe. */
  public void open(
      Consensus consensus, Renewals renewals, ClusterService cluster, JoinService joinService) {
    services = new Services(consensus, renewals, cluster, joinService);
  }

  void register(PeerNetwork peers) {
    peers.serve(PeerMethod.DESCRIBE, this::describe);
    peers.serve(PeerMethod.JOIN, this::join);
    peers.serve(PeerMethods.ASK, this::respond);
    peers.serveOnStream(this::renewOnStream);
  }

  private Future<ClusterDescription> describe(DescribeCluster request, PeerMethod.Call call) {
    if (!request.hasReplica()) {
      return Future.succeededFuture(description().build());
    }
    ReplicaVerdict verdict = replicaCheck.apply(request.getReplica(), call);
    Services leader = servicesIfLeader();
    Future<Long> confirmedTerm =
        leader == null || !verdict.getRejection().isEmpty()
            ? Future.succeededFuture(0L)
            : leader
                .consensus
                .linearizable(loop, loop.nowNs() + CONFIRM_TIMEOUT_NS)
                .map(View::appliedTerm)
                .otherwise(0L);
    return confirmedTerm.map(term ->
        description().setReplicaVerdict(verdict.toBuilder().setConfirmedTerm(term)).build());
  }

  private ClusterDescription.Builder description() {
    View current = view.get();
    return ClusterDescription.newBuilder()
        .setClusterId(member.clusterId())
        .setAppliedIndex(current.appliedIndex())
        .addAllMembers(current.members().list())
        .setIsLeader(servicesIfLeader() != null);
  }

  private Future<JoinResponse> join(JoinRequest request, PeerMethod.Call call) {
    List<URI> urls = PeerAddresses.parseReachable(request.getMember().getPeerURLsList());
    if (urls.isEmpty() || urls.size() < request.getMember().getPeerURLsCount()) {
      return joinFailure("no member can connect to these peer URLs");
    }
    Services leader = servicesIfLeader();
    if (leader == null) {
      return joinFailure(EtcdError.NOT_LEADER.text());
    }
    SSLSession tls = call.tls();
    boolean hasPeerCertificate =
        tls != null
            && urls.stream()
                .allMatch(url -> MemberUrl.isSecure(url) && Connector.hasCertificateFor(tls, url));
    return leader.joinService.join(request, hasPeerCertificate, call.isLocal(), call.deadlineNs());
  }

  private static Future<JoinResponse> joinFailure(String text) {
    return Future.succeededFuture(JoinResponse.newBuilder().setFailureReason(text).build());
  }

  /** Returns the services if this member is serving and is the leader, otherwise null. */
  private @Nullable Services servicesIfLeader() {
    Services present = services;
    boolean isLeader =
        present != null && present.consensus.status().leaderId() == member.memberId();
    return isLeader ? present : null;
  }

  private Future<ForwardedResponse> respond(ForwardedRequest request, PeerMethod.Call call) {
    Services present = servicesIfLeader();
    if (present == null) {
      return Future.succeededFuture(rejection(EtcdError.NOT_LEADER));
    }
    return respond(present, request, call.deadlineNs()).recover(LeaderRequestHandler::reject);
  }

  private Future<ByteString> renewOnStream(Loop caller, long memberId, ByteString request) {
    try {
      return renew(caller, memberId, ForwardedRequest.RenewLeases.parseFrom(request))
          .map(ForwardedResponse::toByteString);
    } catch (InvalidProtocolBufferException malformed) {
      return Future.failedFuture(malformed);
    }
  }

  private Future<ForwardedResponse> renew(
      Loop caller, long memberId, ForwardedRequest.RenewLeases leases) {
    Services leader = servicesIfLeader();
    if (leader == null) {
      return Future.succeededFuture(rejection(EtcdError.NOT_LEADER));
    }
    if (leases.hasReport()) {
      return leader
          .renewals
          .report(caller, memberId, leases.getReport())
          .map(LeaderRequestHandler::reportResponse)
          .recover(LeaderRequestHandler::reject);
    }
    long[] ids = new long[leases.getIdsCount()];
    Arrays.setAll(ids, leases::getIds);
    return leader
        .renewals
        .renewForwarded(caller, ids, memberId, leases.getTerm())
        .map(LeaderRequestHandler::renewedResponse)
        .recover(LeaderRequestHandler::reject);
  }

  private static Future<ForwardedResponse> reject(Throwable cause) {
    return cause instanceof EtcdException rejected
        ? Future.succeededFuture(rejection(rejected.error()))
        : Future.failedFuture(cause);
  }

  private Future<ForwardedResponse> respond(
      Services leader, ForwardedRequest request, long deadlineNs) {
    return switch (request.getBodyCase()) {
      case RENEW_LEASES -> renew(loop, request.getGreeting().getFrom(), request.getRenewLeases());
      case LEASE_TTL_QUERY ->
          leader
              .renewals
              .remainingNs(loop, request.getLeaseTtlQuery().getId())
              .map(LeaderRequestHandler::remainingTtlResponse);
      case PROMOTE_LEARNER -> {
        ForwardedRequest.PromoteLearner promote = request.getPromoteLearner();
        Credentials credentials =
            Credentials.of(new Caller(promote.getUser(), promote.getAuthRevision()));
        CallContext context = new CallContext(loop, deadlineNs, credentials, false);
        context.setOrigin(CallOrigin.FORWARDED);
        yield leader
            .cluster
            .promoteLocally(context, promote.getRequest())
            .map(LeaderRequestHandler::promotedResponse);
      }
      case PROMOTE_SELF ->
          leader
              .joinService
              .promote(request.getGreeting().getFrom(), deadlineNs)
              .map(answer -> ForwardedResponse.newBuilder().setSelfPromotion(answer).build());
      case BODY_NOT_SET -> Future.succeededFuture(rejection(EtcdError.NOT_LEADER));
    };
  }

  private static ForwardedResponse renewedResponse(long[] ttls) {
    ForwardedResponse.Renewed.Builder renewed = ForwardedResponse.Renewed.newBuilder();
    for (long ttl : ttls) {
      renewed.addTtlSeconds(ttl);
    }
    return ForwardedResponse.newBuilder().setRenewed(renewed).build();
  }

  private static ForwardedResponse reportResponse(long session) {
    return ForwardedResponse.newBuilder()
        .setRenewed(ForwardedResponse.Renewed.newBuilder().setSession(session))
        .build();
  }

  private static ForwardedResponse remainingTtlResponse(long remainingNs) {
    return ForwardedResponse.newBuilder()
        .setRemainingTtl(ForwardedResponse.RemainingTtl.newBuilder().setRemainingNs(remainingNs))
        .build();
  }

  private static ForwardedResponse promotedResponse(MemberPromoteResponse response) {
    return ForwardedResponse.newBuilder().setPromoted(response).build();
  }

  private static ForwardedResponse rejection(WireError error) {
    return ForwardedResponse.newBuilder()
        .setRejection(
            ForwardedResponse.Rejection.newBuilder()
                .setCode(error.code().number())
                .setText(error.text()))
        .build();
  }
}
