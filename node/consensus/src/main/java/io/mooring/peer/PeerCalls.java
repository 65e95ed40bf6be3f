package io.mooring.peer;

import com.google.protobuf.MessageLite;
import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.eventloop.Loop;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.client.InvalidStatusException;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.ServiceMethod;
import java.net.URI;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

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
    LeaderAsk greeted = ask.toBuilder().setGreeting(self.greeting(memberId)).build();
    return call(memberId, urls, PeerGrpc.askClient(), greeted, null, timeoutNs);
  }

  /** Sends a message that contains its greeting, as {@link #ask} sends a request. */
  <Q extends MessageLite, A> Future<A> request(
      long memberId, List<URI> urls, ServiceMethod<A, Q> method, Q message, long timeoutNs) {
    return call(memberId, urls, method, message, null, timeoutNs);
  }

  /** Sends a question of the console to a member, as {@link #ask} sends a request. */
  Future<String> inquire(long memberId, List<URI> urls, String question, long timeoutNs) {
    String greeting = Base64.getEncoder().encodeToString(self.greeting(memberId).toByteArray());
    return call(
            memberId, urls, PeerGrpc.inquireClient(), StringValue.of(question), greeting, timeoutNs)
        .map(StringValue::getValue)
        .recover(
            cause ->
                Future.failedFuture(
                    cause instanceof InvalidStatusException invalid
                            && invalid.actualStatus() == GrpcStatus.UNIMPLEMENTED
                        ? new UnsupportedOperationException(
                            "the member does not support this request")
                        : cause));
  }

  private <Q extends MessageLite, A> Future<A> call(
      long memberId,
      List<URI> urls,
      ServiceMethod<A, Q> method,
      Q message,
      @Nullable String greeting,
      long timeoutNs) {
    if (callCount == MAX_CALLS) {
      return Future.failedFuture(
          new PeerUnavailableException(MAX_CALLS + " requests to other members are in flight"));
    }
    callCount++;
    Promise<A> answer = loop.promise();
    Call<Q, A> call =
        new Call<>(memberId, urls, method, message, greeting, loop.nowNs() + timeoutNs, answer);
    Loop.Timer timeout = loop.timer(timeoutNs, () -> timedOut(call));
    Future<A> ended =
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

  private void timedOut(Call<?, ?> call) {
    call.answer.tryFail(new PeerUnavailableException("request timed out"));
    call.urls.forEach(client::closeIfSilent);
  }

  /**
   * One request in flight, until its promise is complete.
   *
   * @param greeting in base64, for the metadata; null if the message contains it
   */
  private record Call<Q extends MessageLite, A>(
      long memberId,
      List<URI> urls,
      ServiceMethod<A, Q> method,
      Q message,
      @Nullable String greeting,
      long deadlineNs,
      Promise<A> answer) {
    boolean isOver() {
      return answer.future().isComplete();
    }
  }

  /**
   * Tries the member's URLs in turn, beginning with the one that worked last. Only connecting is
   * tried again: a request that was sent may have taken effect.
   */
  private <Q extends MessageLite, A> void connect(Call<Q, A> call, int urlsLeft) {
    int first = firstUrls.getOrDefault(call.memberId, 0);
    URI url = call.urls.get(first % call.urls.size());
    client
        .request(url, call.method)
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

  @SuppressWarnings("unchecked") // the default instance of a message has the message's class
  private <Q extends MessageLite, A> void send(Call<Q, A> call, GrpcClientRequest<Q, A> request) {
    // Rounded up: 0 would mean no deadline.
    long leftMs = (call.deadlineNs - loop.nowNs()) / NANOS_PER_MILLI + 1;
    if (call.isOver() || leftMs <= 0) {
      // Canceling a call that has sent nothing would never free its stream, of which a connection
      // has 100. The member refuses an empty request, and does nothing else.
      request.send((Q) call.message.getDefaultInstanceForType());
      return;
    }
    if (call.greeting != null) {
      request.headers().set(PeerGrpc.GREETING, call.greeting);
    }
    // After a timeout the other member can stop working on the request, too.
    call.answer.future().onFailure(cause -> request.cancel());
    request
        .timeout(leftMs, TimeUnit.MILLISECONDS)
        .send(call.message)
        .compose(GrpcClientResponse::last)
        .onSuccess(call.answer::tryComplete)
        .onFailure(call.answer::tryFail);
  }

  void close() {
    client.close();
  }
}
