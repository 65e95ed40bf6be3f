package io.mooring.member.peers;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.JoinAnswer;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemberUrl;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseExpiry;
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

  private final Loop loop;
  private final MemberInfo member;
  private final Supplier<View> view;

  /** Null until this member is serving. */
  private volatile @Nullable Services services;

  private record Services(
      Consensus consensus,
      LeaseExpiry leases,
      ClusterService cluster,
      JoinService joiningMembers) {}

  LeaderRequestHandler(Loop loop, MemberInfo member, Supplier<View> view) {
    this.loop = loop;
    this.member = member;
    this.view = view;
  }

  /** Starts accepting requests for the leader. Thread-safe. */
  public void open(
      Consensus consensus, LeaseExpiry leases, ClusterService cluster, JoinService joiningMembers) {
    services = new Services(consensus, leases, cluster, joiningMembers);
  }

  void register(PeerNetwork peers) {
    peers.serve(PeerMethod.DESCRIBE, (request, call) -> Future.succeededFuture(describe()));
    peers.serve(PeerMethod.JOIN, this::join);
    peers.serve(PeerMethods.ASK, this::respond);
    peers.serveOnStream(this::renewOnStream);
  }

  private ClusterDescription describe() {
    View current = view.get();
    return ClusterDescription.newBuilder()
        .setClusterId(member.clusterId())
        .setAppliedIndex(current.appliedIndex())
        .addAllMembers(current.members().list())
        .setLeads(servicesIfLeader() != null)
        .build();
  }

  private Future<JoinAnswer> join(JoinRequest request, PeerMethod.Call call) {
    List<URI> urls = PeerAddresses.reachable(request.getMember().getPeerURLsList());
    if (urls.isEmpty() || urls.size() < request.getMember().getPeerURLsCount()) {
      return obstacle("no member can connect to these peer URLs");
    }
    Services leader = servicesIfLeader();
    if (leader == null) {
      return obstacle(EtcdError.NOT_LEADER.text());
    }
    SSLSession tls = call.tls();
    boolean hasPeerCertificate =
        tls != null
            && urls.stream()
                .allMatch(url -> MemberUrl.isSecure(url) && Connector.hasCertificateFor(tls, url));
    return leader.joiningMembers.join(request, hasPeerCertificate, call.deadlineNs());
  }

  private static Future<JoinAnswer> obstacle(String text) {
    return Future.succeededFuture(JoinAnswer.newBuilder().setObstacle(text).build());
  }

  /** Returns the services if this member is serving and is the leader, otherwise null. */
  private @Nullable Services servicesIfLeader() {
    Services present = services;
    boolean leads = present != null && present.consensus.status().leaderId() == member.memberId();
    return leads ? present : null;
  }

  private Future<LeaderAnswer> respond(LeaderAsk request, PeerMethod.Call call) {
    Services present = servicesIfLeader();
    if (present == null) {
      return Future.succeededFuture(rejection(EtcdError.NOT_LEADER));
    }
    return respond(present, request, call.deadlineNs()).recover(LeaderRequestHandler::reject);
  }

  private Future<ByteString> renewOnStream(Loop caller, long memberId, ByteString request) {
    try {
      return renew(caller, memberId, LeaderAsk.RenewLeases.parseFrom(request))
          .map(LeaderAnswer::toByteString);
    } catch (InvalidProtocolBufferException malformed) {
      return Future.failedFuture(malformed);
    }
  }

  private Future<LeaderAnswer> renew(Loop caller, long memberId, LeaderAsk.RenewLeases leases) {
    Services leader = servicesIfLeader();
    if (leader == null) {
      return Future.succeededFuture(rejection(EtcdError.NOT_LEADER));
    }
    long[] ids = new long[leases.getIdsCount()];
    Arrays.setAll(ids, leases::getIds);
    return leader
        .leases
        .renewForwarded(caller, ids, memberId, leases.getTerm())
        .map(LeaderRequestHandler::renewed)
        .recover(LeaderRequestHandler::reject);
  }

  private static Future<LeaderAnswer> reject(Throwable cause) {
    return cause instanceof EtcdException rejected
        ? Future.succeededFuture(rejection(rejected.error()))
        : Future.failedFuture(cause);
  }

  private Future<LeaderAnswer> respond(Services leader, LeaderAsk request, long deadlineNs) {
    return switch (request.getBodyCase()) {
      case RENEW_LEASES -> renew(loop, request.getGreeting().getFrom(), request.getRenewLeases());
      case REST_OF_LEASE ->
          leader
              .leases
              .remainingNs(loop, request.getRestOfLease().getId())
              .map(LeaderRequestHandler::remainingTtl);
      case PROMOTE_LEARNER -> {
        LeaderAsk.PromoteLearner promote = request.getPromoteLearner();
        Credentials credentials =
            Credentials.of(new Caller(promote.getUser(), promote.getAuthRevision()));
        CallContext context = new CallContext(loop, deadlineNs, credentials, false);
        context.setOrigin(CallOrigin.FORWARDED);
        yield leader
            .cluster
            .promoteLocally(context, promote.getRequest())
            .map(LeaderRequestHandler::promoted);
      }
      case PROMOTE_NEWCOMER ->
          leader
              .joiningMembers
              .promote(request.getGreeting().getFrom(), deadlineNs)
              .map(answer -> LeaderAnswer.newBuilder().setNewcomer(answer).build());
      case BODY_NOT_SET -> Future.succeededFuture(rejection(EtcdError.NOT_LEADER));
    };
  }

  private static LeaderAnswer renewed(long[] ttls) {
    LeaderAnswer.Renewed.Builder renewed = LeaderAnswer.Renewed.newBuilder();
    for (long ttl : ttls) {
      renewed.addTtlSeconds(ttl);
    }
    return LeaderAnswer.newBuilder().setRenewed(renewed).build();
  }

  private static LeaderAnswer remainingTtl(long remainingNs) {
    return LeaderAnswer.newBuilder()
        .setRest(LeaderAnswer.Rest.newBuilder().setRemainingNs(remainingNs))
        .build();
  }

  private static LeaderAnswer promoted(MemberPromoteResponse response) {
    return LeaderAnswer.newBuilder().setPromoted(response).build();
  }

  private static LeaderAnswer rejection(WireError error) {
    return LeaderAnswer.newBuilder()
        .setRefusal(
            LeaderAnswer.Refusal.newBuilder().setCode(error.code().number()).setText(error.text()))
        .build();
  }
}
