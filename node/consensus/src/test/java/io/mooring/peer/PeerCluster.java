package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.ForwardedResponse;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.HostResolver;
import io.mooring.net.dial.TestHosts;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsSupport;
import io.mooring.net.vertx.VertxContext;
import io.mooring.peer.PeerMethod.Access;
import io.mooring.raft.core.Message;
import io.mooring.simulated.ConfigBuilder;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLSession;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** The peer networks of several members in one process, over real connections on free ports. */
public final class PeerCluster implements AutoCloseable {

  public static final long CLUSTER = 0xC1;

  private static final long MILLISECOND = 1_000_000;

  public static final TlsSupport NO_TLS = new TlsSupport(TlsConfig.NONE, Instant::now);

  /** Short timeouts, for tests that wait for them. A busy machine breaks links that have these. */
  public static final PeerConfig QUICK =
      ConfigBuilder.from(PeerConfig.of(2 << 20, 200 * MILLISECOND))
          .with(PeerConfig::maxOutboxBytes, 4 << 20)
          .with(PeerConfig::connectTimeoutNs, 3_000 * MILLISECOND)
          .with(PeerConfig::pingIntervalNs, 50 * MILLISECOND)
          .with(PeerConfig::maxBackoffNs, 50 * MILLISECOND)
          .with(PeerConfig::snapshotStallTimeoutNs, 1_000 * MILLISECOND)
          .build();

  /** Timeouts that no stall of a busy machine reaches. */
  static final PeerConfig STEADY =
      ConfigBuilder.from(QUICK)
          .with(PeerConfig::connectTimeoutNs, 60_000 * MILLISECOND)
          .with(PeerConfig::linkTimeoutNs, 60_000 * MILLISECOND)
          .with(PeerConfig::snapshotStallTimeoutNs, 60_000 * MILLISECOND)
          .build();

  /** A method with its greeting in the request. */
  static final PeerMethod<ForwardedRequest, ForwardedResponse> ASK =
      PeerMethod.of(
              "Ask",
              Access.MEMBER,
              ForwardedRequest.getDefaultInstance(),
              ForwardedResponse.getDefaultInstance())
          .withGreetingField(
              ForwardedRequest::getGreeting, (q, g) -> q.toBuilder().setGreeting(g).build());

  static final PeerMethod<StringValue, StringValue> ECHO = textMethod("Echo", Access.MEMBER);
  static final PeerMethod<StringValue, StringValue> SECRET =
      textMethod("Secret", Access.MUTUAL_TLS);

  /** Declared, but without a handler. */
  static final PeerMethod<StringValue, StringValue> LATE = textMethod("Late", Access.MEMBER);

  private static final List<PeerMethod<?, ?>> METHODS =
      List.of(PeerMethod.DESCRIBE, ASK, ECHO, SECRET, LATE);

  public final Vertx vertx = Vertx.vertx(VertxLoop.options().setEventLoopPoolSize(8));
  final Answers answers = new Answers();
  final TestHosts hosts = new TestHosts();
  private final HostResolver resolver = new HostResolver(hosts);
  private final PeerConfig config;
  private long processes;
  private final List<Peer> members = new ArrayList<>();

  public PeerCluster() {
    this(STEADY);
  }

  public PeerCluster(PeerConfig config) {
    this.config = config;
  }

  /** The network of one member. */
  @SuppressWarnings("NullAway.Init") // the network needs the port
  public final class Peer implements PeerEvents, DirectoryGuard.Listener {
    final ConcurrentLinkedQueue<Message> received = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<Long> unreachable = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<Long> down = new ConcurrentLinkedQueue<>();
    final AtomicBoolean removed = new AtomicBoolean();
    final ConcurrentLinkedQueue<Long> excludedBy = new ConcurrentLinkedQueue<>();
    volatile DirectoryIds storedDirectories = DirectoryIds.getDefaultInstance();
    final AtomicBoolean full = new AtomicBoolean();
    public final long id;
    final VertxLoop loop;
    final VertxLoop peerLoop;
    public PeerNetwork network;
    final long process = ++processes;

    /** False makes the listener reject reverse streams, as a proxy might. */
    volatile boolean acceptsReverseStreams = true;

    private final TlsSupport tls;
    private HttpServer server;
    private int port;

    Peer(long clusterId, long id, TlsSupport tls, @Nullable URI advertised) {
      this.tls = tls;
      this.id = id;
      loop = new VertxLoop(VertxContext.newEventLoopContext(vertx));
      peerLoop = new VertxLoop(VertxContext.newEventLoopContext(vertx));
      listen();
      PeerIdentity self =
          new PeerIdentity(
              clusterId,
              id,
              "test",
              process,
              List.of(advertised == null ? url() : advertised),
              tls,
              null);
      DirectoryGuard directories =
          new DirectoryGuard(id, DirectoryIds.newBuilder().setOwn(process).build(), this);
      network = new PeerNetwork(loop, peerLoop, self, directories, config, this, METHODS, resolver);
      answers.register(network);
    }

    @Override
    public List<Long> voters() {
      return List.copyOf(network.addresses().urls().keySet());
    }

    @Override
    public void onBindingsChanged(DirectoryIds ids) {
      storedDirectories = ids;
    }

    @Override
    public void onDataLost(long witnessId) {
      excludedBy.add(witnessId);
    }

    @Override
    public void onHistoryMismatch(List<Long> voterIds) {
      excludedBy.addAll(voterIds);
    }

    /** Binds the listener again on the same port. */
    void listen() {
      Future<HttpServer> listening =
          Future.future(bound ->
              peerLoop.execute(() ->
                  vertx
                      .createHttpServer(
                          tls == NO_TLS
                              ? new HttpServerOptions()
                              : tls.enableTls(new HttpServerOptions()))
                      .requestHandler(this::handle)
                      .listen(port, "127.0.0.1")
                      .onComplete(bound)));
      server = await(listening);
      port = server.actualPort();
    }

    private void handle(HttpServerRequest request) {
      if (acceptsReverseStreams || !request.path().equals(FrameChannel.REVERSE_PATH)) {
        network.endpoint().handle(request);
      } else {
        request.response().setStatusCode(404).end();
      }
    }

    /** Closes the listener and all its connections. */
    void stopListening() {
      await(server.close());
    }

    /** Closes the network and its listener. */
    public void close() {
      await(network.close());
      stopListening();
      members.remove(this);
    }

    public URI url() {
      return URI.create((tls == NO_TLS ? "http" : "https") + "://127.0.0.1:" + port);
    }

    void send(Message... messages) {
      network.send(List.of(messages));
    }

    /** Repeats a message until it arrives, as Raft does: a link that times out loses it. */
    void deliver(Message message, Peer recipient) {
      Awaitility.await()
          .until(() -> {
            send(message);
            return recipient.received.contains(message);
          });
    }

    @Override
    public boolean onMessages(List<Message> messages, long bytes) {
      return !full.get() && received.addAll(messages);
    }

    @Override
    public void onUnreachable(long memberId) {
      unreachable.add(memberId);
    }

    @Override
    public void onSeemsDown(long memberId) {
      down.add(memberId);
    }

    @Override
    public @Nullable String checkReplica(
        ReplicaCredentials replica, @Nullable SSLSession session, boolean isLocal) {
      return null;
    }

    @Override
    public void onRemoved() {
      removed.set(true);
    }

    @Override
    public void onRejectedAsDuplicate(long witnessId) {
      excludedBy.add(witnessId);
    }
  }

  /** Answers a request for the rest of a lease with the lease's id. */
  static final class Answers {
    volatile long deadlineNs;

    /** The requests that have arrived on a Raft stream. The test completes them. */
    final BlockingQueue<Promise<ByteString>> onStream = new LinkedBlockingQueue<>();

    void register(PeerNetwork network) {
      ClusterDescription description =
          ClusterDescription.newBuilder().setClusterId(CLUSTER).build();
      network.serve(PeerMethod.DESCRIBE, (request, call) -> Future.succeededFuture(description));
      network.serve(ASK, this::answer);
      network.serve(ECHO, (request, call) -> Future.succeededFuture(request));
      network.serve(SECRET, (request, call) -> Future.succeededFuture(request));
      network.serveOnStream((loop, memberId, request) -> {
        Promise<ByteString> response = loop.promise();
        onStream.add(response);
        return response.future();
      });
    }

    private Future<ForwardedResponse> answer(ForwardedRequest ask, PeerMethod.Call call) {
      deadlineNs = call.deadlineNs();
      return Future.succeededFuture(
          ForwardedResponse.newBuilder()
              .setRemainingTtl(
                  ForwardedResponse.RemainingTtl.newBuilder()
                      .setRemainingNs(ask.getLeaseTtlQuery().getId()))
              .build());
    }
  }

  static PeerMethod<StringValue, StringValue> textMethod(String name, Access access) {
    return PeerMethod.of(
        name, access, StringValue.getDefaultInstance(), StringValue.getDefaultInstance());
  }

  Peer member(long id) {
    return member(CLUSTER, id);
  }

  public Peer member(long clusterId, long id) {
    return add(new Peer(clusterId, id, NO_TLS, null));
  }

  /** Adds a member that greets with another URL than that of its listener. */
  Peer member(long id, URI advertised) {
    return member(id, NO_TLS, advertised);
  }

  Peer member(long id, TlsSupport tls, @Nullable URI advertised) {
    return add(new Peer(CLUSTER, id, tls, advertised));
  }

  private Peer add(Peer made) {
    members.add(made);
    return made;
  }

  /** Lists all members in the member table of each. */
  public void connect(Peer... all) {
    Map<Long, List<URI>> urls = new HashMap<>();
    for (Peer one : all) {
      urls.put(one.id, List.of(one.url()));
    }
    for (Peer one : all) {
      one.network.update(new PeerAddresses(urls, Set.of()));
    }
  }

  public static <T> T await(Future<T> future) {
    try {
      return future.toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    } catch (Exception failed) {
      throw new AssertionError(failed);
    }
  }

  @Override
  public void close() {
    List.copyOf(members).forEach(Peer::close);
    await(vertx.close());
  }
}
