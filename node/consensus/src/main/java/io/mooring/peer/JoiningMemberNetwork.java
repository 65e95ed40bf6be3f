package io.mooring.peer;

import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.InitRequest;
import io.mooring.api.internalpb.InitResponse;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.HostResolver;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.server.GrpcServer;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The peer transport of a member that has not yet joined a cluster and therefore has no {@link
 * PeerNetwork}. It calls other members' peer URLs, and serves requests on this member's. Running
 * members and {@code mooring init} also use it to call such a member. Confined to one event loop.
 */
public final class JoiningMemberNetwork {

  /** Far larger than any cluster description or greeting. */
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /** Handles the requests sent to a member that has no data. Called on the event loop. */
  public interface PeerRequestHandler {

    /** Describes this member. */
    Future<ClusterDescription> describe(DescribeCluster request);

    /**
     * Handles {@code mooring init}.
     *
     * @param hasPeerCertificate whether the caller presented a peer certificate
     */
    Future<InitResponse> init(InitRequest request, boolean hasPeerCertificate);

    /** Called with the greeting of a member that is trying to send Raft messages to this one. */
    void onGreeting(PeerGreeting greeting);
  }

  private final VertxLoop loop;
  private final long connectTimeoutNs;
  private final PeerClient client;

  /**
   * Creates the transport without opening any connections.
   *
   * @param tls used for {@code https} URLs
   */
  public JoiningMemberNetwork(VertxLoop loop, TlsSupport tls, long connectTimeoutNs) {
    this.loop = loop;
    this.connectTimeoutNs = connectTimeoutNs;
    this.client =
        new PeerClient(
            loop.context().owner(),
            tls,
            HostResolver.SYSTEM,
            new PeerWarnings(loop),
            MAX_MESSAGE_BYTES,
            connectTimeoutNs);
  }

  /** Asks a member to describe its cluster. The response is not validated. */
  public Future<ClusterDescription> describe(String url, DescribeCluster request, long timeoutNs) {
    return call(url, PeerMethod.DESCRIBE, request, timeoutNs);
  }

  /**
   * Asks all URLs concurrently to describe their cluster.
   *
   * @param onFailure receives each URL that fails or times out, with the cause
   * @return the descriptions that arrived in time, not validated; never fails
   */
  public Future<List<ClusterDescription>> describeAll(
      Collection<String> urls, long timeoutNs, BiConsumer<String, Throwable> onFailure) {
    return describeAll(urls, DescribeCluster.getDefaultInstance(), timeoutNs, onFailure);
  }

  /** Like the other overload, but with the given request. */
  public Future<List<ClusterDescription>> describeAll(
      Collection<String> urls,
      DescribeCluster request,
      long timeoutNs,
      BiConsumer<String, Throwable> onFailure) {
    List<Future<ClusterDescription>> calls =
        urls.stream()
            .map(url ->
                describe(url, request, timeoutNs).onFailure(cause -> onFailure.accept(url, cause)))
            .toList();
    return Future.join(calls)
        .otherwiseEmpty()
        .map(done -> calls.stream().filter(Future::succeeded).map(Future::result).toList());
  }

  /** Asks a leader to add this member. */
  public Future<JoinResponse> join(String url, JoinRequest request, long timeoutNs) {
    return call(url, PeerMethod.JOIN, request, timeoutNs);
  }

  /** Tells the first initial member to bootstrap the cluster. */
  public Future<InitResponse> init(String url, InitRequest request, long timeoutNs) {
    return call(url, PeerMethod.INIT, request, timeoutNs);
  }

  /** Returns a handler for the requests that {@link PeerEndpoint#serves} matches. */
  public Handler<HttpServerRequest> endpoint(PeerRequestHandler requests) {
    GrpcServer server = PeerGrpc.newServer(loop.context().owner(), MAX_MESSAGE_BYTES);
    PeerGrpc.serve(server, PeerMethod.DESCRIBE, (request, call) -> requests.describe(request));
    PeerGrpc.serve(
        server,
        PeerMethod.INIT,
        (request, call) -> requests.init(request, hasCertificate(call.connection().sslSession())));
    return request -> {
      if (PeerEndpoint.isUpgrade(request)) {
        PeerEndpoint.takeOver(request, it -> FrameChannel.takeOver(it, loop, MAX_MESSAGE_BYTES))
            .onSuccess(channel -> readGreeting(channel, requests));
      } else {
        PeerEndpoint.dispatchGrpc(server, request);
      }
    };
  }

  /** Closes all outgoing connections. */
  public void close() {
    client.close();
  }

  private <Q extends MessageLite, A extends MessageLite> Future<A> call(
      String urlText, PeerMethod<Q, A> method, Q message, long timeoutNs) {
    List<URI> urls = PeerAddresses.parseReachable(List.of(urlText));
    if (urls.isEmpty()) {
      return Future.failedFuture(new PeerUnavailableException("not a peer URL"));
    }
    URI url = urls.get(0);
    Promise<A> response = loop.promise();
    Loop.Timer timeout =
        loop.timer(
            timeoutNs,
            () -> {
              response.tryFail(new PeerUnavailableException("request timed out"));
              client.closeIfUnresponsive(url);
            });
    client
        .request(url, PeerGrpc.clientMethod(method))
        .compose(request -> {
          Future<A> last = request.send(message).compose(GrpcClientResponse::last);
          response.future().onFailure(cause -> request.cancel());
          return last;
        })
        .onSuccess(response::tryComplete)
        .onFailure(response::tryFail);
    return response.future().andThen(done -> timeout.cancel());
  }

  /** Any certificate here is verified, because only a listener with a trusted CA requests one. */
  public static boolean hasCertificate(@Nullable SSLSession session) {
    try {
      return session != null && session.getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException withoutCertificate) {
      return false;
    }
  }

  private void readGreeting(FrameChannel channel, PeerRequestHandler requests) {
    loop.timer(connectTimeoutNs, channel::close);
    channel.open(
        new FrameChannel.Listener() {
          @Override
          public void onFrame(PeerFrame frame) {
            if (frame.hasGreeting()) {
              requests.onGreeting(frame.getGreeting());
            }
            channel.close();
          }

          @Override
          public void onUnreadableFrame() {
            channel.close();
          }

          @Override
          public void onClosed(Throwable cause) {
            // The peer will reconnect.
          }
        });
  }
}
