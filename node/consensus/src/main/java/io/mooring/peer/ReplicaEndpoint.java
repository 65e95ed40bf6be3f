package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferResponse;
import io.mooring.eventloop.Loop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.peer.PeerMethod.Access;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.URI;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of listeners on a read replica, which accepts no connections. Its calls arrive on
 * the Raft streams, and it fetches its snapshots. A member has no such endpoint.
 */
final class ReplicaEndpoint {

  private final PeerNetwork network;
  private final PeerEndpoint endpoint;
  private final Loop loop;
  private final PeerWarnings warnings;

  /** Serves the methods and the snapshot sink that are registered with {@code endpoint}. */
  ReplicaEndpoint(PeerNetwork network, PeerEndpoint endpoint) {
    this.network = network;
    this.endpoint = endpoint;
    this.loop = network.peerLoop();
    this.warnings = new PeerWarnings(loop);
  }

  /** Opens the call on which a member sends this read replica a Raft snapshot. Thread-safe. */
  void fetchSnapshot(long memberId) {
    loop.execute(() -> {
      List<URI> urls = network.callUrls(memberId);
      SnapshotSink sink = endpoint.snapshotSink();
      if (urls != null && sink != null) {
        fetchSnapshot(memberId, urls, sink);
      }
    });
  }

  private void fetchSnapshot(long memberId, List<URI> urls, SnapshotSink sink) {
    PeerClient client = network.newClient(warnings);
    client
        .request(urls, PeerGrpc.clientMethod(PeerGrpc.FETCH))
        .compose(request -> {
          request.connection().closeHandler(closed -> client.close());
          request.exceptionHandler(cause -> {}); // the response reports the failure too
          request.write(
              TransferResponse.newBuilder().setGreeting(network.streamGreeting(memberId)).build());
          TransferCall<TransferFrame, TransferResponse> call = TransferCall.dialed(request);
          return call.in().onSuccess(in -> new SnapshotReceiver(network, call, in, sink).start());
        })
        .onFailure(cause -> {
          client.close();
          warnings.warn(
              "cannot fetch a Raft snapshot from member %s: %s"
                  .formatted(network.name(memberId), ConnectFailure.reason(cause)));
        });
  }

  /**
   * Handles a call that a member has sent to this read replica on its Raft stream.
   *
   * @param tls the stream's session, or null if it does not use TLS
   * @return completes on the Raft event loop
   */
  Future<ByteString> handleFromStream(RenewalRequest request, @Nullable SSLSession tls) {
    PeerMethod<?, ?> method = endpoint.method(request.getMethod());
    boolean isMutualTls = tls != null && network.self().tls().isMutual();
    if (method == null || (method.access() == Access.MUTUAL_TLS && !isMutualTls)) {
      return Future.failedFuture("not supported");
    }
    Promise<ByteString> response = network.raftLoop().promise();
    loop.execute(() -> handleFromStream(method, request, tls).onComplete(response));
    return response.future();
  }

  private <Q extends MessageLite, A extends MessageLite> Future<ByteString> handleFromStream(
      PeerMethod<Q, A> method, RenewalRequest request, @Nullable SSLSession tls) {
    PeerMethod.Call call =
        new PeerMethod.Call(loop.nowNs() + request.getTimeoutNs(), tls, /* isLocal= */ false);
    return PeerGrpc.parse(method.request(), request.getPayload())
        .compose(parsed -> endpoint.handler(method).handle(parsed, call))
        .map(MessageLite::toByteString);
  }
}
