package io.mooring.member.peers;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.JoinAnswer;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Caller;
import io.mooring.peer.PeerNetwork;
import io.mooring.service.leader.LeaderClient;
import io.vertx.core.Future;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * Sends requests to a remote leader over the peer transport. {@link LeaderRequestHandler} is the
 * server side. Thread-safe.
 */
final class RemoteLeaderClient implements LeaderClient {

  private final PeerNetwork network;

  RemoteLeaderClient(PeerNetwork network) {
    this.network = network;
  }

  @Override
  public Future<long[]> renew(Loop loop, long leaderId, long term, long[] ids, long timeoutNs) {
    LeaderAsk.RenewLeases.Builder renew = LeaderAsk.RenewLeases.newBuilder().setTerm(term);
    for (long id : ids) {
      renew.addIds(id);
    }
    return unwrap(forward(loop, leaderId, renew.build(), timeoutNs), LeaderAnswer::getRenewed)
        .compose(
            renewed -> {
              if (renewed.getTtlSecondsCount() != ids.length) {
                return Future.failedFuture(EtcdError.TIMEOUT.exception());
              }
              long[] ttls = new long[ids.length];
              Arrays.setAll(ttls, renewed::getTtlSeconds);
              return Future.succeededFuture(ttls);
            });
  }

  /** Sends renewals on the Raft stream, or by gRPC if that stream is down or congested. */
  private Future<LeaderAnswer> forward(
      Loop loop, long leaderId, LeaderAsk.RenewLeases leases, long timeoutNs) {
    return network
        .callOnStream(loop, leaderId, leases.toByteString(), timeoutNs)
        .compose(
            response -> {
              if (response.isEmpty()) {
                LeaderAsk ask = LeaderAsk.newBuilder().setRenewLeases(leases).build();
                return network.call(loop, leaderId, PeerMethods.ASK, ask, timeoutNs);
              }
              try {
                return Future.succeededFuture(LeaderAnswer.parseFrom(response.get()));
              } catch (InvalidProtocolBufferException malformed) {
                return Future.failedFuture(malformed);
              }
            });
  }

  @Override
  public Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs) {
    LeaderAsk message =
        LeaderAsk.newBuilder()
            .setRestOfLease(LeaderAsk.RestOfLease.newBuilder().setId(leaseId))
            .build();
    return send(loop, leaderId, message, timeoutNs, answer -> answer.getRest().getRemainingNs());
  }

  @Override
  public Future<MemberPromoteResponse> promote(
      Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs) {
    LeaderAsk message =
        LeaderAsk.newBuilder()
            .setPromoteLearner(
                LeaderAsk.PromoteLearner.newBuilder()
                    .setRequest(request)
                    .setUser(caller.user())
                    .setAuthRevision(caller.authRevision()))
            .build();
    return send(loop, leaderId, message, timeoutNs, LeaderAnswer::getPromoted);
  }

  /** Asks the leader to promote this automatically joined member to a voter. */
  Future<JoinAnswer> promoteSelf(Loop loop, long leaderId, long timeoutNs) {
    LeaderAsk message =
        LeaderAsk.newBuilder()
            .setPromoteNewcomer(LeaderAsk.PromoteNewcomer.getDefaultInstance())
            .build();
    return send(loop, leaderId, message, timeoutNs, LeaderAnswer::getNewcomer);
  }

  private <T> Future<T> send(
      Loop loop,
      long leaderId,
      LeaderAsk message,
      long timeoutNs,
      Function<LeaderAnswer, T> extractor) {
    return unwrap(network.call(loop, leaderId, PeerMethods.ASK, message, timeoutNs), extractor);
  }

  private static <T> Future<T> unwrap(
      Future<LeaderAnswer> sent, Function<LeaderAnswer, T> extractor) {
    return sent.compose(
        answer ->
            answer.hasRefusal()
                ? Future.failedFuture(rejection(answer.getRefusal()).exception())
                : Future.succeededFuture(extractor.apply(answer)));
  }

  /**
   * Converts a rejection to an error. The errors that make the caller try the next leader are
   * recognized by their text. All others reach the client with their code and text.
   */
  private static WireError rejection(LeaderAnswer.Refusal rejection) {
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
