package io.mooring.peer;

import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.eventloop.Loop;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.client.GrpcClientResponse;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Single requests to other members. They use connections of their own, so that they never wait
 * behind Raft messages, nor these behind them. Confined to the event loop that asks.
 */
final class PeerCalls {

  /** Requests in flight; further ones fail at once. */
  private static final int MAX_CALLS = 4_096;

  private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);

  private final Loop loop;
  private final PeerIdentity self;
  private final PeerClient client;

  /** For members of which a URL has failed: index of the URL to try first. */
  private final Map<Long, Integer> firstUrls = new HashMap<>();

  private int callCount;

  PeerCalls(Loop loop, PeerIdentity self, PeerClient client) {
    this.loop = loop;
    this.self = self;
    this.client = client;
  }

  /**
   * Sends a request to a member. The deadline travels with it, so that the member does not work on
   * a request whose response would come too late.
   *
   * @param urls peer URLs of the member; they are tried in turn until one accepts the connection
   * @return fails when the member cannot be reached or does not respond in time
   */
  Future<LeaderAnswer> ask(long memberId, List<URI> urls, LeaderAsk ask, long timeoutNs) {
    if (callCount == MAX_CALLS) {
      return Future.failedFuture(
          new PeerUnavailableException(MAX_CALLS + " requests to other members are in flight"));
    }
    callCount++;
    Promise<LeaderAnswer> answer = loop.promise();
    Call call =
        new Call(
            memberId,
            urls,
            ask.toBuilder().setGreeting(self.greeting(memberId)).build(),
            loop.nowNs() + timeoutNs,
            answer);
    Loop.Timer timeout = loop.timer(timeoutNs, () -> timedOut(call));
    Future<LeaderAnswer> ended =
        answer
            .future()
            .onComplete(
                done -> {
                  callCount--;
                  timeout.cancel();
                });
    connect(call, urls.size());
    return ended;
  }

  private void timedOut(Call call) {
    call.answer.tryFail(new PeerUnavailableException("no answer in time"));
    call.urls.forEach(client::closeIfSilent);
  }

  /** One request in flight, until its promise is complete. */
  private record Call(
      long memberId, List<URI> urls, LeaderAsk ask, long deadlineNs, Promise<LeaderAnswer> answer) {
    boolean isOver() {
      return answer.future().isComplete();
    }
  }

  /**
   * Tries the member's URLs in turn, beginning with the one that worked last. Only connecting is
   * tried again: a request that was sent may have taken effect.
   */
  private void connect(Call call, int urlsLeft) {
    int first = firstUrls.getOrDefault(call.memberId, 0);
    URI url = call.urls.get(first % call.urls.size());
    client
        .request(url, PeerGrpc.askClient())
        .onSuccess(request -> send(call, request))
        .onFailure(
            cause -> {
              if (firstUrls.getOrDefault(call.memberId, 0) == first) {
                firstUrls.put(call.memberId, (first + 1) % call.urls.size());
              }
              if (urlsLeft > 1 && !call.isOver()) {
                connect(call, urlsLeft - 1);
              } else {
                call.answer.tryFail(cause);
              }
            });
  }

  private void send(Call call, GrpcClientRequest<LeaderAsk, LeaderAnswer> request) {
    // Rounded up: 0 would mean no deadline.
    long leftMs = (call.deadlineNs - loop.nowNs()) / NANOS_PER_MILLI + 1;
    if (call.isOver() || leftMs <= 0) {
      // Canceling a call that has sent nothing would never free its stream, of which a connection
      // has 100. The member refuses an empty request, and does nothing else.
      request.send(LeaderAsk.getDefaultInstance());
      return;
    }
    // After a timeout the other member can stop working on the request, too.
    call.answer.future().onFailure(cause -> request.cancel());
    request
        .timeout(leftMs, TimeUnit.MILLISECONDS)
        .send(call.ask)
        .compose(GrpcClientResponse::last)
        .onSuccess(call.answer::tryComplete)
        .onFailure(call.answer::tryFail);
  }

  void close() {
    client.close();
  }
}
