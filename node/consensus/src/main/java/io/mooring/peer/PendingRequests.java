package io.mooring.peer;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.RenewalResponse;
import io.mooring.eventloop.Loop;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The requests on one stream that await a response. Confined to the Raft event loop. */
final class PendingRequests {

  private static final int MAX_REQUESTS = 4_096;

  private record Request(Promise<ByteString> result, Loop.Timer timeout) {}

  private final Loop loop;
  private final Map<Long, Request> requests = new HashMap<>();
  private long lastId;

  PendingRequests(Loop loop) {
    this.loop = loop;
  }

  boolean isFull() {
    return requests.size() == MAX_REQUESTS;
  }

  /** Adds a request that fails after a timeout, and returns its ID. */
  long add(long timeoutNs, Promise<ByteString> result) {
    long id = ++lastId;
    requests.put(
        id, new Request(result, loop.timer(timeoutNs, () -> fail(id, "request timed out"))));
    return id;
  }

  /** Completes a request. A response that arrives after the timeout is ignored. */
  void complete(RenewalResponse response) {
    if (!response.hasPayload()) {
      fail(response.getId(), "the member could not handle the request");
      return;
    }
    Request request = requests.remove(response.getId());
    if (request != null) {
      request.timeout.cancel();
      request.result.complete(response.getPayload());
    }
  }

  /** Fails all requests, because their stream has closed. */
  void failAll() {
    List.copyOf(requests.keySet()).forEach(id -> fail(id, "the connection was closed"));
  }

  private void fail(long id, String reason) {
    Request request = requests.remove(id);
    if (request != null) {
      request.timeout.cancel();
      request.result.fail(new PeerUnavailableException(reason));
    }
  }
}
