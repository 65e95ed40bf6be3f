package io.mooring.member.peers;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.JoinAnswer;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.RepairAnswer;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.base.MemberInfo;
import io.mooring.damage.RepairService;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.membership.JoinService;
import io.mooring.peer.PeerRequestHandler;
import io.mooring.raft.Consensus;
import io.mooring.service.ClusterService;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.Origin;
import io.mooring.service.call.PasswordLogins;
import io.vertx.core.Future;
import java.util.Arrays;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Responds to requests of other members. A description of the cluster is available from the start;
 * requests to the leader (renew leases, add a newcomer, promote a learner) are refused until this
 * member serves and leads. Runs on the peer loop, except for {@link #renew}.
 */
public final class LeaderRequestHandler implements PeerRequestHandler {

  private final Loop loop;
  private final MemberInfo member;
  private final Supplier<View> view;

  /** Null until this member serves. */
  private volatile @Nullable Services services;

  /** Null until this member serves. Takes a question and its deadline. */
  private volatile @Nullable BiFunction<String, Long, Future<String>> inquiries;

  // Null until Raft has started. They need no leader.
  private volatile @Nullable StateComparison comparison;
  private volatile @Nullable RepairService repairs;
  private volatile @Nullable PasswordLogins logins;

  private record Services(
      Consensus consensus, LeaseExpiry leases, ClusterService cluster, JoinService newcomers) {}

  LeaderRequestHandler(Loop loop, MemberInfo member, Supplier<View> view) {
    this.loop = loop;
    this.member = member;
    this.view = view;
  }

  /** Accepts requests to the leader from now on. Any thread. */
  public void open(
      Consensus consensus, LeaseExpiry leases, ClusterService cluster, JoinService newcomers) {
    services = new Services(consensus, leases, cluster, newcomers);
  }

  /** Accepts the questions of other members' consoles from now on. Any thread. */
  public void openInquiries(BiFunction<String, Long, Future<String>> answers) {
    inquiries = answers;
  }

  /** Accepts comparisons, and the requests of damaged members, from now on. Any thread. */
  public void openForDamage(StateComparison states, RepairService service) {
    comparison = states;
    repairs = service;
  }

  /** Shares the verified passwords from now on. Any thread. */
  public void openPasswords(PasswordLogins passwords) {
    logins = passwords;
  }

  @Override
  public Future<PasswordsAnswer> passwords(PasswordsRequest request) {
    PasswordLogins passwords = logins;
    return passwords == null
        ? Future.failedFuture("this member is starting")
        : Future.succeededFuture(passwords.page(request));
  }

  @Override
  public long passwordsVersion() {
    PasswordLogins passwords = logins;
    return passwords == null ? 0 : passwords.version();
  }

  @Override
  public Future<CompareAnswer> compare(CompareRequest request) {
    StateComparison states = comparison;
    return states == null
        ? Future.failedFuture("this member is starting")
        : Future.succeededFuture(states.answer(request));
  }

  @Override
  public Future<RepairAnswer> repair(RepairRequest request, long deadlineNs) {
    RepairService service = repairs;
    return service == null
        ? Future.failedFuture("this member is starting")
        : service.answer(request, deadlineNs);
  }

  @Override
  public Future<String> inquire(String question, long deadlineNs) {
    BiFunction<String, Long, Future<String>> answers = inquiries;
    return answers == null
        ? Future.failedFuture("this member is not ready yet")
        : answers.apply(question, deadlineNs);
  }

  @Override
  public ClusterDescription describe() {
    View current = view.get();
    return ClusterDescription.newBuilder()
        .setClusterId(member.clusterId())
        .setAppliedIndex(current.appliedIndex())
        .addAllMembers(current.members().list())
        .setLeads(asLeader() != null)
        .build();
  }

  @Override
  public Future<JoinAnswer> join(JoinRequest request, boolean certified, long deadlineNs) {
    Services leader = asLeader();
    return leader == null
        ? Future.succeededFuture(
            JoinAnswer.newBuilder().setObstacle(EtcdError.NOT_LEADER.text()).build())
        : leader.newcomers.join(request, certified, deadlineNs);
  }

  /** Returns the services while this member serves and leads, and otherwise null. */
  private @Nullable Services asLeader() {
    Services present = services;
    boolean leads = present != null && present.consensus.status().leaderId() == member.memberId();
    return leads ? present : null;
  }

  @Override
  public Future<LeaderAnswer> answer(LeaderAsk request, long deadlineNs) {
    Services present = asLeader();
    if (present == null) {
      return Future.succeededFuture(refusal(EtcdError.NOT_LEADER));
    }
    return answer(present, request, deadlineNs).recover(LeaderRequestHandler::refuse);
  }

  @Override
  public Future<LeaderAnswer> renew(Loop caller, long memberId, LeaderAsk.RenewLeases leases) {
    Services leader = asLeader();
    if (leader == null) {
      return Future.succeededFuture(refusal(EtcdError.NOT_LEADER));
    }
    long[] ids = new long[leases.getIdsCount()];
    Arrays.setAll(ids, leases::getIds);
    return leader
        .leases
        .renewForwarded(caller, ids, memberId, leases.getTerm())
        .map(LeaderRequestHandler::renewed)
        .recover(LeaderRequestHandler::refuse);
  }

  private static Future<LeaderAnswer> refuse(Throwable cause) {
    return cause instanceof EtcdException refused
        ? Future.succeededFuture(refusal(refused.error()))
        : Future.failedFuture(cause);
  }

  private Future<LeaderAnswer> answer(Services leader, LeaderAsk request, long deadlineNs) {
    return switch (request.getBodyCase()) {
      case RENEW_LEASES -> renew(loop, request.getGreeting().getFrom(), request.getRenewLeases());
      case REST_OF_LEASE ->
          leader
              .leases
              .remainingNs(loop, request.getRestOfLease().getId())
              .map(LeaderRequestHandler::rest);
      case PROMOTE_LEARNER -> {
        LeaderAsk.PromoteLearner promote = request.getPromoteLearner();
        Credentials credentials =
            Credentials.of(new Caller(promote.getUser(), promote.getAuthRevision()));
        CallContext context = new CallContext(loop, deadlineNs, credentials, false);
        context.setOrigin(Origin.FORWARDED);
        yield leader
            .cluster
            .promoteHere(context, promote.getRequest())
            .map(LeaderRequestHandler::promoted);
      }
      case PROMOTE_NEWCOMER ->
          leader
              .newcomers
              .promote(request.getGreeting().getFrom(), deadlineNs)
              .map(answer -> LeaderAnswer.newBuilder().setNewcomer(answer).build());
      case BODY_NOT_SET -> Future.succeededFuture(refusal(EtcdError.NOT_LEADER));
    };
  }

  private static LeaderAnswer renewed(long[] ttls) {
    LeaderAnswer.Renewed.Builder renewed = LeaderAnswer.Renewed.newBuilder();
    for (long ttl : ttls) {
      renewed.addTtlSeconds(ttl);
    }
    return LeaderAnswer.newBuilder().setRenewed(renewed).build();
  }

  private static LeaderAnswer rest(long remainingNs) {
    return LeaderAnswer.newBuilder()
        .setRest(LeaderAnswer.Rest.newBuilder().setRemainingNs(remainingNs))
        .build();
  }

  private static LeaderAnswer promoted(MemberPromoteResponse response) {
    return LeaderAnswer.newBuilder().setPromoted(response).build();
  }

  private static LeaderAnswer refusal(WireError error) {
    return LeaderAnswer.newBuilder()
        .setRefusal(
            LeaderAnswer.Refusal.newBuilder().setCode(error.code().number()).setText(error.text()))
        .build();
  }
}
