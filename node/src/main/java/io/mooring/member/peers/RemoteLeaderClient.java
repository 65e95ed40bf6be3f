package io.mooring.member.peers;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.ForwardedResponse;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Caller;
import io.mooring.peer.PeerNetwork;
import io.mooring.service.leader.LeaderClient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * Sends requests to a remote leader over the peer transport. {@link LeaderRequestHandler} is the
 * server side. Thread-safe.
 */
final class RemoteLeaderClient implements LeaderClient {

  /**
   * A response is late after this fraction of the attempt's timeout: a quarter of an election
   * timeout. Clients renew at least one election timeout before the shortest lease expires.
   */
  private static final int LATE_DIVISOR = 8;

  private final PeerNetwork network;

  RemoteLeaderClient(PeerNetwork network) {
    this.network = network;
  }

  @Override
  public Future<long[]> renew(Loop loop, long leaderId, long term, long[] ids, long timeoutNs) {
    ForwardedRequest.RenewLeases.Builder renew =
        ForwardedRequest.RenewLeases.newBuilder().setTerm(term);
    for (long id : ids) {
      renew.addIds(id);
    }
    return unwrap(forward(loop, leaderId, renew.build(), timeoutNs), ForwardedResponse::getRenewed)
        .compose(renewed -> {
          if (renewed.getTtlSecondsCount() != ids.length) {
            return Future.failedFuture(EtcdError.TIMEOUT.exception());
          }
          long[] ttls = new long[ids.length];
          Arrays.setAll(ttls, renewed::getTtlSeconds);
          return Future.succeededFuture(ttls);
        });
  }

  @Override
  public Future<Long> report(Loop loop, long leaderId, DelegateReport report, long timeoutNs) {
    ForwardedRequest.RenewLeases message =
        ForwardedRequest.RenewLeases.newBuilder().setReport(report).build();
    return unwrap(
        forward(loop, leaderId, message, timeoutNs), answer -> answer.getRenewed().getSession());
  }

  /**
   * Sends renewals on the Raft stream, which works whenever replication does. On a slow link they
   * can wait there behind large writes, so if the response is late or the stream fails, they are
   * also sent on another connection. Renewals are idempotent, and the first response wins.
   */
  private Future<ForwardedResponse> forward(
      Loop loop, long leaderId, ForwardedRequest.RenewLeases leases, long timeoutNs) {
    long lateNs = timeoutNs / LATE_DIVISOR;
    Promise<Void> late = Promise.promise();
    Loop.Timer timer = loop.timer(lateNs, late::tryComplete);
    Future<ForwardedResponse> streamed =
        network
            .callOnStream(loop, leaderId, leases.toByteString(), timeoutNs)
            .compose(RemoteLeaderClient::parse)
            .onComplete(done -> timer.cancel())
            .onFailure(cause -> late.tryComplete());
    Future<ForwardedResponse> hedged =
        late.future()
            .map(now -> ForwardedRequest.newBuilder().setRenewLeases(leases).build())
            .compose(ask -> network.call(loop, leaderId, PeerMethods.ASK, ask, timeoutNs - lateNs));
    return Future.any(streamed, hedged)
        .map(first -> streamed.succeeded() ? streamed.result() : hedged.result());
  }

  private static Future<ForwardedResponse> parse(ByteString response) {
    try {
      return Future.succeededFuture(ForwardedResponse.parseFrom(response));
    } catch (InvalidProtocolBufferException malformed) {
      return Future.failedFuture(malformed);
    }
  }

  @Override
  public Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs) {
    ForwardedRequest message =
        ForwardedRequest.newBuilder()
            .setLeaseTtlQuery(ForwardedRequest.LeaseTtlQuery.newBuilder().setId(leaseId))
            .build();
    return send(
        loop, leaderId, message, timeoutNs, answer -> answer.getRemainingTtl().getRemainingNs());
  }

  @Override
  public Future<MemberPromoteResponse> promote(
      Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs) {
    ForwardedRequest message =
        ForwardedRequest.newBuilder()
            .setPromoteLearner(
                ForwardedRequest.PromoteLearner.newBuilder()
                    .setRequest(request)
                    .setUser(caller.user())
                    .setAuthRevision(caller.authRevision()))
            .build();
    return send(loop, leaderId, message, timeoutNs, ForwardedResponse::getPromoted);
  }

  /** Asks the leader to promote this automatically joined member to a voter. */
  Future<JoinResponse> promoteSelf(Loop loop, long leaderId, long timeoutNs) {
    ForwardedRequest message =
        ForwardedRequest.newBuilder()
            .setPromoteSelf(ForwardedRequest.PromoteSelf.getDefaultInstance())
            .build();
    return send(loop, leaderId, message, timeoutNs, ForwardedResponse::getSelfPromotion);
  }

  private <T> Future<T> send(
      Loop loop,
      long leaderId,
      ForwardedRequest message,
      long timeoutNs,
      Function<ForwardedResponse, T> extractor) {
    return unwrap(network.call(loop, leaderId, PeerMethods.ASK, message, timeoutNs), extractor);
  }

  private static <T> Future<T> unwrap(
      Future<ForwardedResponse> sent, Function<ForwardedResponse, T> extractor) {
    return sent.compose(answer ->
        answer.hasRejection()
            ? Future.failedFuture(toWireError(answer.getRejection()).exception())
            : Future.succeededFuture(extractor.apply(answer)));
  }

  /**
   * Converts a rejection to an error. The errors that make the caller try the next leader are
   * recognized by their text. All others reach the client with their code and text.
   */
  private static WireError toWireError(ForwardedResponse.Rejection rejection) {
    for (WireError known :
        List.of(EtcdError.NOT_LEADER, EtcdError.LEADER_CHANGED, EtcdError.NO_LEADER)) {
      if (known.text().equals(rejection.getText())) {
        return known;
      }
    }
    for (Code code : Code.values()) {
      if (code.number() == rejection.getCode()) {
        return new TransportError(code, rejection.getText());
      }
    }
    return new TransportError(Code.UNKNOWN, rejection.getText());
  }
}
