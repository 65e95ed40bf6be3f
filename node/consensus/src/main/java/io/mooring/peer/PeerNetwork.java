package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.MemberUrl;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.HostResolver;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.mooring.peer.PeerMethod.Access;
import io.mooring.raft.core.Message;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.grpc.server.GrpcServer;
import java.net.URI;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One member's side of the peer transport. It maintains a {@link PeerLink} to every other member,
 * based on the replicated member table passed to {@link #update}: links are created for new members
 * and closed for removed ones.
 *
 * <p>A joining member is a special case. Its member table does not yet list the leader when the
 * leader first contacts it, and it cannot respond without a link. Any member that sends a valid
 * greeting therefore gets a link too, and is a <em>guest</em> until the table lists it as removed.
 * Guests are kept even when the table is not empty, because a joining member's table starts with
 * the cluster's initial members, which may not include the current leader.
 *
 * <p>A read replica opens all of its connections itself, so it needs no address that members can
 * reach. A member has a link to it for as long as its stream is open.
 */
public final class PeerNetwork {

  /** Handles the requests that arrive on Raft streams. Never blocks. */
  @FunctionalInterface
  public interface StreamHandler {
    /** Runs and completes on {@code loop}. A failure fails the caller's request. */
    Future<ByteString> handle(Loop loop, long memberId, ByteString request);
  }

  /**
   * The term of a repair snapshot. Raft never accepts this term, so the sender need not be the
   * leader.
   */
  static final long REPAIR_TERM = 0;

  /**
   * Maximum number of message batches waiting for their links. Each Raft iteration produces one.
   */
  private static final int MAX_MAILBOX_BATCHES = 4_096;

  /** Far larger than any cluster. */
  private static final int MAX_GUESTS = 32;

  private final VertxLoop raftLoop;
  private final VertxLoop peerLoop;
  private final PeerIdentity self;
  private final DirectoryGuard directoryGuard;
  private final PeerConfig config;
  private final PeerEvents events;
  private final HostResolver resolver;
  private final Random random;
  private final Mailbox<List<Message>> outgoing;
  private final PeerWarnings warnings;
  private final PeerEndpoint endpoint;

  /** Null on a member. */
  private final @Nullable ReplicaEndpoint replicaEndpoint;

  private final PeerSessions sessions;
  private final ConnectedReplicas replicas;

  /** One entry for each event loop that has made a gRPC call to another member. */
  private final Map<Loop, PeerCalls> calls = new ConcurrentHashMap<>();

  private final SnapshotSender snapshots;

  /** Written only on the Raft event loop; read by any thread. */
  private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();

  private final Map<Long, PeerMeter> meters = new ConcurrentHashMap<>();

  private final PeerMeter unknownPeersMeter = new PeerMeter(() -> false);

  /** The peer URLs of members that have sent a valid greeting. Updated by both event loops. */
  private final Map<Long, List<URI>> guests = new ConcurrentHashMap<>();

  private volatile PeerAddresses addresses = PeerAddresses.EMPTY;
  private volatile LongPredicate isPartitioned = memberId -> false;
  private volatile StreamHandler streamHandler =
      (on, memberId, request) -> Future.failedFuture("this member is starting");
  private volatile boolean closed;
  private volatile boolean repairing;
  private volatile boolean clientPortsOpen;

  /**
   * Creates a network with no links.
   *
   * @param raftLoop carries Raft messages
   * @param peerLoop runs the listeners, serves requests and transfers Raft snapshots
   * @param methods the methods that this member will {@link #serve}. Calls to them fail with {@code
   *     UNAVAILABLE} until then, and calls to other methods always fail with {@code UNIMPLEMENTED}
   */
  public PeerNetwork(
      VertxLoop raftLoop,
      VertxLoop peerLoop,
      PeerIdentity self,
      DirectoryGuard directoryGuard,
      PeerConfig config,
      PeerEvents events,
      List<PeerMethod<?, ?>> methods) {
    this(raftLoop, peerLoop, self, directoryGuard, config, events, methods, HostResolver.SYSTEM);
  }

  PeerNetwork(
      VertxLoop raftLoop,
      VertxLoop peerLoop,
      PeerIdentity self,
      DirectoryGuard directoryGuard,
      PeerConfig config,
      PeerEvents events,
      List<PeerMethod<?, ?>> methods,
      HostResolver resolver) {
    this.resolver = resolver;
    this.raftLoop = raftLoop;
    this.peerLoop = peerLoop;
    this.self = self;
    this.directoryGuard = directoryGuard;
    this.config = config;
    this.events = events;
    this.random = new Random(self.processNonce());
    this.outgoing = new Mailbox<>(raftLoop, MAX_MAILBOX_BATCHES, this::deliver);
    this.warnings = new PeerWarnings(raftLoop);
    this.sessions = new PeerSessions(this);
    this.replicas =
        new ConnectedReplicas(raftLoop, config.pingIntervalNs(), sessions::isReceivingFrom);
    this.snapshots = new SnapshotSender(this);
    this.endpoint = new PeerEndpoint(this, methods);
    this.replicaEndpoint =
        ReplicaIds.isReplica(self.memberId()) ? new ReplicaEndpoint(this, endpoint) : null;
  }

  /** Returns the request handler for the peer listeners, which must run on the peer event loop. */
  public PeerEndpoint endpoint() {
    return endpoint;
  }

  /**
   * Sends the messages from one Raft iteration, in order. Thread-safe and nonblocking. Messages
   * that cannot be sent are dropped, and their recipients are reported to {@link
   * PeerEvents#onUnreachable}.
   */
  public void send(List<Message> messages) {
    if (!messages.isEmpty() && !outgoing.offer(messages)) {
      raftLoop.execute(() -> messages.forEach(dropped -> events.onUnreachable(dropped.to())));
    }
  }

  /**
   * Sends a Raft snapshot to another member. At most two transfers run concurrently, and the rest
   * are queued. Thread-safe and nonblocking.
   *
   * @param term the term in which this member is the leader
   * @param onFinished called on the peer event loop when the transfer succeeds or fails; not called
   *     if the member is removed or a newer transfer to it supersedes this one
   */
  public void sendSnapshot(long memberId, long term, SnapshotSource source, Runnable onFinished) {
    peerLoop.execute(() -> snapshots.send(memberId, term, source, onFinished));
  }

  /**
   * Sends a snapshot to a member that is repairing itself, unless one is already being sent. Must
   * be called on the peer event loop.
   *
   * @return false if the member is unknown, or a transfer to it has just failed
   */
  public boolean sendForRepair(long memberId, SnapshotSource source) {
    return snapshots.sendForRepair(memberId, source);
  }

  /**
   * Switches to repair mode, for a member with corrupt data. The member can make calls and receive
   * snapshots, but has no links, so no peer counts it as connected. Must be called before any
   * listener is bound.
   */
  public void restrictToRepair() {
    repairing = true;
  }

  /** Cancels all outgoing snapshots without running their completion callbacks. Thread-safe. */
  public void cancelSnapshots(String reason) {
    peerLoop.execute(() -> snapshots.cancelAll(reason));
  }

  /** Sets the sink for incoming snapshots. Must be called before binding or connecting. */
  public void setSnapshotSink(SnapshotSink sink) {
    endpoint.setSnapshotSink(sink);
  }

  /** Updates the links to match the current members. Thread-safe; the last call wins. */
  public void update(PeerAddresses current) {
    addresses = current;
    raftLoop.execute(this::updateLinks);
  }

  /**
   * Tells the peers that this member {@linkplain DirectoryGuard#markServed has served}.
   * Thread-safe.
   */
  public void markServed() {
    raftLoop.execute(() -> {
      directoryGuard.markServed();
      pingIfChanged();
    });
  }

  /**
   * Simulates a partition for tests by sending nothing more to the given members. Their links are
   * closed, including any reverse stream, and they receive no calls. Call it again whenever the set
   * changes. Thread-safe.
   */
  public void partitionFrom(LongPredicate members) {
    isPartitioned = members;
    raftLoop.execute(this::updateLinks);
  }

  /** Returns a meter for each member that was known or has connected since startup. Thread-safe. */
  public Map<Long, PeerMeter> meters() {
    return Collections.unmodifiableMap(meters);
  }

  /** Sets the handler for a method that was passed to the constructor. Thread-safe. */
  public <Q extends MessageLite, A extends MessageLite> void serve(
      PeerMethod<Q, A> method, PeerMethod.Handler<Q, A> handler) {
    endpoint.serve(method, handler);
  }

  /**
   * Calls a method on another member, without retrying. Thread-safe.
   *
   * @param caller the event loop that sends the request, and on which the future completes
   * @param request the request, without a greeting
   * @return fails if the member is unknown, rejects this member, or does not respond in time
   */
  public <Q extends MessageLite, A extends MessageLite> Future<A> call(
      Loop caller, long memberId, PeerMethod<Q, A> method, Q request, long timeoutNs) {
    Promise<A> response = caller.promise();
    caller.execute(
        () -> callOnCallerLoop(caller, memberId, method, request, timeoutNs).onComplete(response));
    return response.future();
  }

  private <Q extends MessageLite, A extends MessageLite> Future<A> callOnCallerLoop(
      Loop caller, long memberId, PeerMethod<Q, A> method, Q request, long timeoutNs) {
    if (ReplicaIds.isReplica(memberId)) {
      RenewalRequest.Builder call =
          RenewalRequest.newBuilder()
              .setMethod(method.name())
              .setPayload(request.toByteString())
              .setTimeoutNs(timeoutNs);
      return callOnStream(caller, memberId, call, method.access() == Access.MUTUAL_TLS, timeoutNs)
          .compose(response -> PeerGrpc.parse(method.response(), response));
    }
    List<URI> urls = callUrls(memberId);
    if (urls == null || closed) {
      return Future.failedFuture(
          new PeerUnavailableException("no address for member " + name(memberId)));
    }
    if (method.access() == Access.MUTUAL_TLS) {
      urls = urls.stream().filter(MemberUrl::isSecure).toList();
      if (urls.isEmpty() || !self.tls().isMutual()) {
        return Future.failedFuture(new PeerUnavailableException("no mutual TLS"));
      }
    }
    PeerGreeting greeting =
        method.access() == Access.MEMBER ? self.greeting(memberId) : streamGreeting(memberId);
    return calls
        .computeIfAbsent(caller, own -> new PeerCalls(own, newClient(new PeerWarnings(own))))
        .call(memberId, urls, method, greeting, request, timeoutNs);
  }

  /** Sets the handler for requests sent with {@link #callOnStream}. Thread-safe. */
  public void serveOnStream(StreamHandler handler) {
    streamHandler = handler;
  }

  /**
   * Sends a request on the Raft stream, which takes far less CPU time than {@link #call}.
   * Thread-safe.
   *
   * @return completes on {@code caller}; fails immediately if the stream is down or overloaded
   */
  public Future<ByteString> callOnStream(
      Loop caller, long memberId, ByteString request, long timeoutNs) {
    return callOnStream(
        caller, memberId, RenewalRequest.newBuilder().setPayload(request), false, timeoutNs);
  }

  private Future<ByteString> callOnStream(
      Loop caller,
      long memberId,
      RenewalRequest.Builder request,
      boolean needsMutualTls,
      long timeoutNs) {
    Promise<ByteString> response = caller.promise();
    raftLoop.execute(() -> {
      PeerLink link = links.get(memberId);
      if (link != null && needsMutualTls && !(link.isSecure() && self.tls().isMutual())) {
        response.fail(new PeerUnavailableException("no mutual TLS"));
      } else if (link == null || !link.tryRequest(request, timeoutNs, response)) {
        response.fail(new PeerUnavailableException("the stream is down or overloaded"));
      }
    });
    return response.future();
  }

  /** Returns the read replicas that are connected to this member, or recently were. Thread-safe. */
  public List<ReplicaStatus> replicas() {
    return replicas.list();
  }

  /** Returns the read replicas with streams in both directions. Thread-safe. */
  public Set<Long> connectedReplicas() {
    List<ReplicaStatus> known = replicas.list();
    return known.isEmpty()
        ? Set.of()
        : known.stream()
            .map(ReplicaStatus::getId)
            .filter(id -> connectedForNs(id) >= 0)
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns how many responsive read replicas this member has accepted. Thread-safe. */
  public int acceptedReplicaCount() {
    return (int) sessions.replicaIds().stream().filter(sessions::isReceivingFrom).count();
  }

  /** Returns a member's latest ping, or null if it has no stream to this member. Thread-safe. */
  public @Nullable PeerFrame lastPing(long memberId) {
    return sessions.lastPing(memberId);
  }

  /**
   * Returns how long the streams to and from a member have both been up, in nanoseconds, or a
   * negative value if either is down. Thread-safe.
   */
  public long connectedForNs(long memberId) {
    PeerLink link = links.get(memberId);
    long sendingSinceNs = link == null ? 0 : link.openSinceNs();
    long receivingSinceNs = sessions.receivingSinceNs(memberId);
    if (sendingSinceNs == 0 || receivingSinceNs == 0) {
      return -1;
    }
    long nowNs = raftLoop.nowNs();
    return Math.max(0, Math.min(nowNs - sendingSinceNs, nowNs - receivingSinceNs));
  }

  /** Tells the peers whether this member's client ports are open. Thread-safe. */
  public void setClientPortsOpen(boolean open) {
    clientPortsOpen = open;
    raftLoop.execute(this::pingIfChanged);
  }

  boolean clientPortsOpen() {
    return clientPortsOpen;
  }

  /** Returns whether another member is connected and has its client ports open. Thread-safe. */
  public boolean servesClients(long memberId) {
    PeerFrame ping = lastPing(memberId);
    return connectedForNs(memberId) >= 0 && ping != null && !ping.getClientPortsClosed();
  }

  /** Closes every link. Thread-safe. */
  public Future<Void> close() {
    Promise<Void> done = raftLoop.promise();
    raftLoop.execute(() -> {
      closed = true;
      links.values().forEach(PeerLink::close);
      links.clear();
      calls.forEach((caller, own) -> caller.execute(own::close));
      peerLoop.execute(() -> {
        snapshots.close();
        done.complete();
      });
    });
    return done.future();
  }

  private void deliver(List<List<Message>> batches) {
    Set<PeerLink> linksToFlush = new HashSet<>();
    for (List<Message> batch : batches) {
      for (Message message : batch) {
        PeerLink link = links.get(message.to());
        if (link == null) {
          events.onUnreachable(message.to());
        } else {
          link.send(message);
          linksToFlush.add(link);
        }
      }
    }
    linksToFlush.forEach(PeerLink::flush);
  }

  /** Must be called on the Raft event loop. */
  void updateLinks() {
    if (closed || repairing) {
      return;
    }
    PeerAddresses current = addresses;
    guests.keySet().removeAll(current.removed());
    Map<Long, List<URI>> urlsByMember = new HashMap<>(guests);
    urlsByMember.putAll(current.urls());
    sessions.replicaIds().forEach(replica -> urlsByMember.put(replica, List.of()));
    Set<Long> members = Set.copyOf(urlsByMember.keySet());
    peerLoop.execute(() -> snapshots.retainMembers(members));
    urlsByMember.keySet().removeIf(isPartitioned::test);
    links
        .entrySet()
        .removeIf(link -> {
          boolean removed = !urlsByMember.containsKey(link.getKey());
          if (removed) {
            link.getValue().close();
          }
          return removed;
        });
    urlsByMember.forEach((memberId, urls) -> {
      PeerLink link = links.get(memberId);
      if (link != null) {
        link.setUrls(urls);
      } else if (memberId != self.memberId()) {
        PeerLink created = new PeerLink(this, memberId, urls);
        links.put(memberId, created);
        created.start();
      }
    });
  }

  // Package-private methods that must be called on the Raft event loop.

  /** Starts reading from an inbound connection. */
  void onAccepted(FrameChannel channel, boolean reverse) {
    if (reverse) {
      new ReverseAcceptor(this, channel).start();
    } else {
      new PeerReceiver(this, channel, PeerReceiver.ANY_MEMBER).start();
    }
  }

  /**
   * Passes a peer's directory IDs to the {@link DirectoryGuard}.
   *
   * @return the rejection to send to that peer, or null if there is no conflict
   */
  @Nullable GreetingResponse mergeDirectoryIds(long memberId, DirectoryIds peerIds) {
    long conflictingId = directoryGuard.mergeOrDetectConflict(memberId, peerIds, events.voters());
    if (conflictingId != DirectoryGuard.NO_CONFLICT) {
      return directoryConflict(conflictingId);
    }
    pingIfChanged();
    return null;
  }

  /** Adds what this process reports to the given peer. */
  void addToPing(long memberId, PeerFrame.Builder ping) {
    events.addToPing(ping);
    if (ReplicaIds.isReplica(memberId)) {
      ping.addAllReplicas(replicas());
    }
  }

  /**
   * Processes an accepted peer's ping. From a read replica, only its own status counts (R35).
   *
   * @return the rejection to send to that peer, or null if it remains accepted
   */
  @Nullable GreetingResponse onPing(long memberId, PeerFrame ping) {
    if (ReplicaIds.isReplica(memberId)) {
      if (ping.getReplicasCount() == 1) {
        ReplicaStatus status = ping.getReplicas(0).toBuilder().setId(memberId).build();
        replicas.onPing(events.onReplicaReported(status));
      }
      return null;
    }
    GreetingResponse rejection =
        ping.hasDirectories() ? mergeDirectoryIds(memberId, ping.getDirectories()) : null;
    if (rejection == null && ping.hasCapacity()) {
      events.onCapacityReported(memberId, ping.getCapacity());
    }
    return rejection;
  }

  /** Returns null unless this process is a read replica. */
  @Nullable ReplicaEndpoint replicaEndpoint() {
    return replicaEndpoint;
  }

  private void pingIfChanged() {
    links.values().forEach(PeerLink::pingIfChanged);
  }

  @Nullable PeerLink link(long memberId) {
    return links.get(memberId);
  }

  PeerSessions sessions() {
    return sessions;
  }

  StreamHandler streamHandler() {
    return streamHandler;
  }

  PeerEvents events() {
    return events;
  }

  PeerWarnings warnings() {
    return warnings;
  }

  // Package-private methods that may be called on any event loop.

  Loop raftLoop() {
    return raftLoop;
  }

  Loop peerLoop() {
    return peerLoop;
  }

  PeerIdentity self() {
    return self;
  }

  PeerConfig config() {
    return config;
  }

  boolean isRepairing() {
    return repairing;
  }

  Random random() {
    return random;
  }

  /**
   * Creates a link to a member that sent a valid greeting, even if it is not in the member table.
   */
  void addGuest(PeerGreeting greeting) {
    addGuest(greeting.getFrom(), PeerAddresses.parseReachable(greeting.getPeerUrlsList()));
  }

  /** Creates a link to a member, even if it is not in the member table. Thread-safe. */
  public void addGuest(long memberId, List<URI> urls) {
    boolean hasRoom = guests.containsKey(memberId) || guests.size() < MAX_GUESTS;
    if (!urls.isEmpty() && hasRoom && !urls.equals(guests.put(memberId, urls))) {
      raftLoop.execute(this::updateLinks);
    }
  }

  /** Returns whether a greeting comes from a read replica whose Raft stream has been accepted. */
  boolean isAcceptedReplica(PeerGreeting greeting) {
    return ReplicaIds.isReplica(greeting.getFrom())
        && sessions.isCurrent(greeting.getFrom(), greeting.getProcess());
  }

  SnapshotSender snapshotSender() {
    return snapshots;
  }

  /** See {@link PeerLink#announceSnapshot}. */
  void announceSnapshot(long replicaId) {
    raftLoop.execute(() -> {
      PeerLink link = links.get(replicaId);
      if (link != null) {
        link.announceSnapshot();
      }
    });
  }

  /** Returns the directory IDs that this member currently knows. */
  public DirectoryIds directoryIds() {
    return directoryGuard.ids();
  }

  /**
   * Creates a greeting that includes the directory IDs, for exchanges that require a shared
   * history.
   */
  PeerGreeting streamGreeting(long to) {
    return self.greeting(to).toBuilder().setDirectories(directoryGuard.ids()).build();
  }

  /**
   * Validates a greeting with {@link PeerIdentity#checkGreeting} and compares its directory IDs. A
   * conflict takes precedence over a removal, which is only meaningful within the same history.
   */
  GreetingResponse checkGreeting(PeerGreeting greeting) {
    GreetingResponse welcome = self.checkGreeting(greeting, addresses.removed());
    if (welcome.getRejection() != Rejection.NONE && welcome.getRejection() != Rejection.REMOVED) {
      return welcome;
    }
    long conflictingId = directoryGuard.findConflict(greeting.getFrom(), greeting.getDirectories());
    return conflictingId == DirectoryGuard.NO_CONFLICT ? welcome : directoryConflict(conflictingId);
  }

  private GreetingResponse directoryConflict(long memberId) {
    String text =
        ("member %s previously ran with a different data directory; it has lost its data and must"
                    + " be")
                .formatted(name(memberId))
            + " replaced";
    return PeerIdentity.rejection(Rejection.OTHER_DIRECTORY, text).toBuilder()
        .setDirectories(directoryGuard.ids())
        .build();
  }

  /** Moves a newly upgraded connection to the Raft event loop. */
  Future<FrameChannel> takeOver(Channel channel) {
    return FrameChannel.takeOver(channel, raftLoop, config.maxFrameBytes());
  }

  /**
   * Decodes a Raft message.
   *
   * @return null if it is malformed, addressed to another member, or not from the stream's sender
   */
  @Nullable Message decode(PeerMessage encoded, long senderId) {
    return encoded.getFrom() == senderId && encoded.getTo() == self.memberId()
        ? MessageCodec.decode(encoded)
        : null;
  }

  /**
   * Returns the URLs for gRPC calls to a member, or null if it is not in the member table or has
   * been {@linkplain #partitionFrom partitioned} from this member.
   */
  @Nullable List<URI> callUrls(long memberId) {
    // A read replica may need a snapshot from a leader that its member table does not list yet.
    List<URI> registeredUrls =
        addresses
            .urls()
            .getOrDefault(memberId, replicaEndpoint != null ? guests.get(memberId) : null);
    PeerLink link = links.get(memberId);
    if (link == null && isPartitioned.test(memberId)) {
      return null;
    }
    List<URI> movedTo = link == null ? null : link.movedTo();
    return registeredUrls == null || movedTo == null ? registeredUrls : movedTo;
  }

  /** Returns the URLs that peers use to reach this member. */
  List<URI> ownUrls() {
    return addresses.urls().getOrDefault(self.memberId(), self.peerUrls());
  }

  PeerAddresses addresses() {
    return addresses;
  }

  /** Returns a member's meter. Unknown members share one, because a greeting can claim any ID. */
  PeerMeter meter(long memberId) {
    boolean known = guests.containsKey(memberId) || addresses.urls().containsKey(memberId);
    return known
        ? meters.computeIfAbsent(memberId, id -> new PeerMeter(() -> connectedForNs(id) >= 0))
        : unknownPeersMeter;
  }

  /** Returns a member's name and ID for log messages. */
  String name(long memberId) {
    return events.name(memberId);
  }

  PeerClient newClient(PeerWarnings loopWarnings) {
    return new PeerClient(
        raftLoop.context().owner(),
        self.tls(),
        resolver,
        loopWarnings,
        config.maxFrameBytes(),
        config.connectTimeoutNs());
  }

  GrpcServer newServer() {
    return PeerGrpc.newServer(raftLoop.context().owner(), config.maxFrameBytes());
  }
}
