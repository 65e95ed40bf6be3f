package io.mooring.peer;

import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.eventloop.Loop;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.client.GrpcClientResponse;
import java.net.URI;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Unary gRPC calls to other members. They use separate connections, so calls and Raft messages
 * never wait behind each other. Confined to the caller's event loop.
 */
final class PeerCalls {

  /** Maximum number of in-flight calls. Additional calls fail immediately. */
  private static final int MAX_CONCURRENT_CALLS = 4_096;

  private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);

  private final Loop loop;
  private final PeerClient client;

  /** The index of the URL to try first, by member ID. Only set once one of the URLs has failed. */
  private final Map<Long, Integer> firstUrlIndexByMember = new HashMap<>();

  private int callCount;

  PeerCalls(Loop loop, PeerClient client) {
    this.loop = loop;
    this.client = client;
  }

  /**
   * Sends a request to a member. The request includes the deadline, so that the member doesn't work
   * on a response that would arrive too late.
   *
   * @param urls the member's peer URLs, tried in turn until one accepts the connection
   * @return fails if the member cannot be reached or does not respond in time
   */
  <Q extends MessageLite, A extends MessageLite> Future<A> call(
      long memberId,
      List<URI> urls,
      PeerMethod<Q, A> method,
      PeerGreeting greeting,
      Q request,
      long timeoutNs) {
    if (callCount == MAX_CONCURRENT_CALLS) {
      return Future.failedFuture(
          new PeerUnavailableException(
              MAX_CONCURRENT_CALLS + " requests to other members are in flight"));
    }
    callCount++;
    Promise<A> response = loop.promise();
    PeerMethod.GreetingField<Q> field = method.greetingField();
    Q message = field == null ? request : field.set().apply(request, greeting);
    String metadata =
        field == null ? Base64.getEncoder().encodeToString(greeting.toByteArray()) : null;
    Call<Q, A> call =
        new Call<>(memberId, urls, method, message, metadata, loop.nowNs() + timeoutNs, response);
    Loop.Timer timeout = loop.timer(timeoutNs, () -> onTimeout(call));
    Future<A> result =
        response
            .future()
            .onComplete(done -> {
              callCount--;
              timeout.cancel();
            });
    connect(call, urls.size());
    return result;
  }

  private void onTimeout(Call<?, ?> call) {
    call.response.tryFail(new PeerUnavailableException("request timed out"));
    call.urls.forEach(client::closeIfUnresponsive);
  }

  /**
   * A request that is in flight until its promise completes.
   *
   * @param greeting Base64-encoded for the gRPC metadata; null if the message contains it
   */
  private record Call<Q extends MessageLite, A extends MessageLite>(
      long memberId,
      List<URI> urls,
      PeerMethod<Q, A> method,
      Q message,
      @Nullable String greeting,
      long deadlineNs,
      Promise<A> response) {
    boolean isDone() {
      return response.future().isComplete();
    }
  }

  /**
   * Tries the member's URLs in turn, starting with the one that last worked. Only connection
   * failures are retried, because a request that was sent may already have taken effect.
   */
  private <Q extends MessageLite, A extends MessageLite> void connect(
      Call<Q, A> call, int urlsLeft) {
    int first = firstUrlIndexByMember.getOrDefault(call.memberId, 0);
    URI url = call.urls.get(first % call.urls.size());
    client
        .request(url, PeerGrpc.clientMethod(call.method))
        .onSuccess(request -> send(call, request))
        .onFailure(cause -> {
          if (firstUrlIndexByMember.getOrDefault(call.memberId, 0) == first) {
            firstUrlIndexByMember.put(call.memberId, (first + 1) % call.urls.size());
          }
          if (urlsLeft > 1 && !call.isDone()) {
            connect(call, urlsLeft - 1);
          } else {
            call.response.tryFail(cause);
          }
        });
  }

  private <Q extends MessageLite, A extends MessageLite> void send(
      Call<Q, A> call, GrpcClientRequest<Q, A> request) {
    // Round up, because 0 would mean no deadline.
    long remainingMs = (call.deadlineNs - loop.nowNs()) / NANOS_PER_MILLI + 1;
    if (call.isDone() || remainingMs <= 0) {
      // Canceling a call that has sent nothing would leak its stream, and a connection has only
      // 100. Send an empty request instead, which the peer rejects without side effects.
      request.send(call.method.request());
      return;
    }
    if (call.greeting != null) {
      request.headers().set(PeerGrpc.GREETING, call.greeting);
    }
    // Cancel after a timeout, so that the peer can stop working on the request too.
    call.response.future().onFailure(cause -> request.cancel());
    request
        .timeout(remainingMs, TimeUnit.MILLISECONDS)
        .send(call.message)
        .compose(GrpcClientResponse::last)
        .onSuccess(call.response::tryComplete)
        .onFailure(call.response::tryFail);
  }

  void close() {
    client.close();
  }
}
