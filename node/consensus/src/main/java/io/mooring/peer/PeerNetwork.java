package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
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
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The network between members, seen from one of them. It keeps a {@link PeerLink} to every other
 * member, and follows the replicated member table, which {@link #update} brings: a new member gets
 * a link, a removed one loses it.
 *
 * <p>A member that joins is an exception. Its leader contacts it before its own table lists the
 * leader, and without a link it could not respond. A member that has greeted correctly therefore
 * gets a link, too: it is a <em>guest</em> until the table lists it as removed. It stays a guest
 * even when the table has members, because the table of a joining member starts with the founders
 * of the cluster, and its current leader may not be one of them.
 */
public final class PeerNetwork {

  /** Handles the requests that arrive on Raft streams. Never blocks. */
  @FunctionalInterface
  public interface StreamHandler {
    /** Runs and completes on {@code loop}. A failure fails the caller's request. */
    Future<ByteString> handle(Loop loop, long memberId, ByteString request);
  }

  /** The term of a snapshot for a repair. No Raft accepts it, so its sender need not lead. */
  static final long REPAIR_TERM = 0;

  /** Batches of messages that may wait for their links; one turn of Raft creates one batch. */
  private static final int MAILBOX_BATCHES = 4_096;

  /** Far above the size of a cluster. */
  private static final int MAX_GUESTS = 32;

  private final VertxLoop loop;
  private final VertxLoop peerLoop;
  private final PeerIdentity self;
  private final DirectoryGuard directories;
  private final PeerConfig config;
  private final PeerEvents events;
  private final HostResolver resolver;
  private final Random random;
  private final Mailbox<List<Message>> outgoing;
  private final PeerWarnings warnings;
  private final PeerEndpoint endpoint;
  private final PeerSessions sessions;

  /** For each loop that has made a gRPC call to another member. */
  private final Map<Loop, PeerCalls> calls = new ConcurrentHashMap<>();

  private final SnapshotSender snapshots;

  /** Changed on the raft loop only; read by any thread. */
  private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();

  private final Map<Long, PeerMeter> meters = new ConcurrentHashMap<>();

  private final PeerMeter strangers = new PeerMeter(() -> false);

  /** Both loops add the members that have greeted them. */
  private final Map<Long, List<URI>> guests = new ConcurrentHashMap<>();

  private volatile PeerAddresses addresses = PeerAddresses.EMPTY;
  private volatile LongPredicate isCut = memberId -> false;
  private volatile StreamHandler streamHandler =
      (on, memberId, request) -> Future.failedFuture("this member is starting");
  private volatile boolean closed;
  private volatile boolean repairing;
  private volatile boolean clientPortsOpen;

  /**
   * Creates a network without any links.
   *
   * @param raftLoop carries the messages of Raft
   * @param peerLoop runs the listeners, answers requests, and carries snapshots
   * @param methods the methods that this member will {@link #serve}. Until then, their calls fail
   *     with {@code UNAVAILABLE}, and calls of other methods always fail with {@code UNIMPLEMENTED}
   */
  public PeerNetwork(
      VertxLoop raftLoop,
      VertxLoop peerLoop,
      PeerIdentity self,
      DirectoryGuard directories,
      PeerConfig config,
      PeerEvents events,
      List<PeerMethod<?, ?>> methods) {
    this(raftLoop, peerLoop, self, directories, config, events, methods, HostResolver.SYSTEM);
  }

  PeerNetwork(
      VertxLoop raftLoop,
      VertxLoop peerLoop,
      PeerIdentity self,
      DirectoryGuard directories,
      PeerConfig config,
      PeerEvents events,
      List<PeerMethod<?, ?>> methods,
      HostResolver resolver) {
    this.resolver = resolver;
    this.loop = raftLoop;
    this.peerLoop = peerLoop;
    this.self = self;
    this.directories = directories;
    this.config = config;
    this.events = events;
    this.random = new Random(self.process());
    this.outgoing = new Mailbox<>(loop, MAILBOX_BATCHES, this::deliver);
    this.warnings = new PeerWarnings(loop);
    this.sessions = new PeerSessions(this);
    this.snapshots = new SnapshotSender(this);
    this.endpoint = new PeerEndpoint(this, methods);
  }

  /** The handler of other members' streams, for listeners on the peer loop. */
  public PeerEndpoint endpoint() {
    return endpoint;
  }

  /**
   * Sends the messages of one turn of Raft, in order. Any thread; never blocks. Messages that
   * cannot be sent are dropped, and {@link PeerEvents#unreachable} reports their recipients.
   */
  public void send(List<Message> messages) {
    if (!messages.isEmpty() && !outgoing.offer(messages)) {
      loop.execute(() -> messages.forEach(dropped -> events.unreachable(dropped.to())));
    }
  }

  /**
   * Sends a snapshot of this member's state to another member. Two transfers run at a time, further
   * ones wait. Any thread; never blocks.
   *
   * @param term term in which this member leads
   * @param ended called on the peer loop when the transfer has ended, successfully or not; never
   *     called when the member is removed or a newer transfer to it replaces this one
   */
  public void sendSnapshot(long memberId, long term, SnapshotSource source, Runnable ended) {
    peerLoop.execute(() -> snapshots.send(memberId, term, source, ended));
  }

  /**
   * Sends a snapshot to a member that repairs itself, unless one is on its way. On the peer loop.
   *
   * @return false if the member is unknown, or a transfer to it has just failed
   */
  public boolean sendForRepair(long memberId, SnapshotSource source) {
    return snapshots.sendForRepair(memberId, source);
  }

  /**
   * Makes this the network of a damaged member: it calls others and receives snapshots, but has no
   * links, so no member counts it as connected. To be called before anything is bound.
   */
  public void restrictToRepair() {
    repairing = true;
  }

  /** Cancels all outgoing snapshots, without calling their {@code ended}. Any thread. */
  public void cancelSnapshots(String reason) {
    peerLoop.execute(() -> snapshots.cancelAll(reason));
  }

  /** Accepts snapshots of other members. To be called before anything is bound or connected. */
  public void receiveSnapshots(SnapshotSink sink) {
    endpoint.receiveSnapshots(sink);
  }

  /** Adapts the links to the current members. Any thread; the last call wins. */
  public void update(PeerAddresses current) {
    addresses = current;
    loop.execute(this::updateLinks);
  }

  /**
   * Tells the others that this member {@linkplain DirectoryGuard#served has served}. Any thread.
   */
  public void served() {
    loop.execute(
        () -> {
          directories.served();
          pingIfChanged();
        });
  }

  /**
   * Sends nothing more to some members, as a test asks for: they lose their link, which also
   * carries a reverse stream, and get no calls. Any thread; to be called again when the set
   * changes.
   */
  public void cut(LongPredicate members) {
    isCut = members;
    loop.execute(this::updateLinks);
  }

  /** The traffic with each member that was known or has connected since the start. Any thread. */
  public Map<Long, PeerMeter> meters() {
    return Collections.unmodifiableMap(meters);
  }

  /** Sets the handler of a method that was passed to the constructor. Any thread. */
  public <Q extends MessageLite, A extends MessageLite> void serve(
      PeerMethod<Q, A> method, PeerMethod.Handler<Q, A> handler) {
    endpoint.serve(method, handler);
  }

  /**
   * Calls a method of another member, once. Any thread.
   *
   * @param caller the event loop that sends the request, and on which the future completes
   * @param request without a greeting
   * @return fails if the member is unknown, rejects this one, or does not respond in time
   */
  public <Q extends MessageLite, A extends MessageLite> Future<A> call(
      Loop caller, long memberId, PeerMethod<Q, A> method, Q request, long timeoutNs) {
    Promise<A> response = caller.promise();
    caller.execute(
        () -> callHere(caller, memberId, method, request, timeoutNs).onComplete(response));
    return response.future();
  }

  private <Q extends MessageLite, A extends MessageLite> Future<A> callHere(
      Loop caller, long memberId, PeerMethod<Q, A> method, Q request, long timeoutNs) {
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

  /** Sets the handler of {@link #callOnStream}. Any thread. */
  public void serveOnStream(StreamHandler handler) {
    streamHandler = handler;
  }

  /**
   * Sends a request on the Raft stream, which takes far less CPU time than {@link #call}. Any
   * thread.
   *
   * @return completes on {@code caller}; empty if nothing was sent because the stream is down or
   *     congested
   */
  public Future<Optional<ByteString>> callOnStream(
      Loop caller, long memberId, ByteString request, long timeoutNs) {
    Promise<Optional<ByteString>> response = caller.promise();
    loop.execute(
        () -> {
          PeerLink link = links.get(memberId);
          if (link == null || !link.tryRequest(request, timeoutNs, response)) {
            response.complete(Optional.empty());
          }
        });
    return response.future();
  }

  /** Returns a member's latest ping, or null if it has no stream to this member. Any thread. */
  public @Nullable PeerFrame lastPing(long memberId) {
    return sessions.lastPing(memberId);
  }

  /**
   * Returns for how long messages have been able to travel to a member and back, in nanoseconds;
   * negative while the stream of either direction is down. Any thread.
   */
  public long connectedForNs(long memberId) {
    PeerLink link = links.get(memberId);
    long sendingSinceNs = link == null ? 0 : link.openSinceNs();
    long receivingSinceNs = sessions.receivingSinceNs(memberId);
    if (sendingSinceNs == 0 || receivingSinceNs == 0) {
      return -1;
    }
    long nowNs = loop.nowNs();
    return Math.max(0, Math.min(nowNs - sendingSinceNs, nowNs - receivingSinceNs));
  }

  /** Tells the other members whether this one's client ports are open. Any thread. */
  public void setClientPortsOpen(boolean open) {
    clientPortsOpen = open;
    loop.execute(this::pingIfChanged);
  }

  boolean clientPortsOpen() {
    return clientPortsOpen;
  }

  /** Returns whether another member is connected and has its client ports open. Any thread. */
  public boolean servesClients(long memberId) {
    PeerFrame ping = lastPing(memberId);
    return connectedForNs(memberId) >= 0 && ping != null && !ping.getClientPortsClosed();
  }

  /** Closes every link. Any thread. */
  public Future<Void> close() {
    Promise<Void> done = loop.promise();
    loop.execute(
        () -> {
          closed = true;
          links.values().forEach(PeerLink::close);
          links.clear();
          calls.forEach((caller, own) -> caller.execute(own::close));
          peerLoop.execute(
              () -> {
                snapshots.close();
                done.complete();
              });
        });
    return done.future();
  }

  private void deliver(List<List<Message>> batches) {
    Set<PeerLink> used = new HashSet<>();
    for (List<Message> batch : batches) {
      for (Message message : batch) {
        PeerLink link = links.get(message.to());
        if (link == null) {
          events.unreachable(message.to());
        } else {
          link.send(message);
          used.add(link);
        }
      }
    }
    used.forEach(PeerLink::flush);
  }

  private void updateLinks() {
    if (closed || repairing) {
      return;
    }
    PeerAddresses current = addresses;
    guests.keySet().removeAll(current.removed());
    Map<Long, List<URI>> wanted = new HashMap<>(guests);
    wanted.putAll(current.urls());
    Set<Long> members = Set.copyOf(wanted.keySet());
    peerLoop.execute(() -> snapshots.retainMembers(members));
    wanted.keySet().removeIf(isCut::test);
    links
        .entrySet()
        .removeIf(
            link -> {
              boolean removed = !wanted.containsKey(link.getKey());
              if (removed) {
                link.getValue().close();
              }
              return removed;
            });
    wanted.forEach(
        (memberId, urls) -> {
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

  // For the classes of this package, on the raft loop.

  /** Begins to read a connection that another process has opened. */
  void accepted(FrameChannel channel, boolean reverse) {
    if (reverse) {
      new ReverseAcceptor(this, channel).start();
    } else {
      new PeerReceiver(this, channel, PeerReceiver.ANY_MEMBER).start();
    }
  }

  /**
   * Passes the directory ids that another member has sent to the {@link DirectoryGuard}.
   *
   * @return the refusal of that member, or null
   */
  @Nullable PeerWelcome meet(long memberId, DirectoryIds shown) {
    long disputed = directories.meet(memberId, shown, events.voters());
    if (disputed != DirectoryGuard.NO_CONFLICT) {
      return otherDirectory(disputed);
    }
    pingIfChanged();
    return null;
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

  // For the classes of this package, on any loop.

  Loop raftLoop() {
    return loop;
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

  /** Links to a member that has greeted this one correctly, whether or not the table lists it. */
  void greeted(PeerGreeting greeting) {
    long memberId = greeting.getFrom();
    List<URI> urls = PeerAddresses.reachable(greeting.getPeerUrlsList());
    boolean accepted = guests.containsKey(memberId) || guests.size() < MAX_GUESTS;
    if (!urls.isEmpty() && accepted && !urls.equals(guests.put(memberId, urls))) {
      loop.execute(this::updateLinks);
    }
  }

  /** What this member knows about data directories now. */
  DirectoryIds directories() {
    return directories.ids();
  }

  /** Creates a greeting with the ids of directories, for all that depends on a common history. */
  PeerGreeting streamGreeting(long to) {
    return self.greeting(to).toBuilder().setDirectories(directories.ids()).build();
  }

  /**
   * Decides about a greeting as {@link PeerIdentity#check} does, and compares its directory ids. A
   * conflict comes before a removal, which counts only within one history.
   */
  PeerWelcome check(PeerGreeting greeting) {
    PeerWelcome welcome = self.check(greeting, addresses.removed());
    if (welcome.getRefusal() != Refusal.NONE && welcome.getRefusal() != Refusal.REMOVED) {
      return welcome;
    }
    long disputed = directories.conflict(greeting.getFrom(), greeting.getDirectories());
    return disputed == DirectoryGuard.NO_CONFLICT ? welcome : otherDirectory(disputed);
  }

  private PeerWelcome otherDirectory(long memberId) {
    String text =
        ("member %s previously ran with a different data directory; it has lost its data and must"
                    + " be")
                .formatted(name(memberId))
            + " replaced";
    return PeerIdentity.refusal(Refusal.OTHER_DIRECTORY, text).toBuilder()
        .setDirectories(directories.ids())
        .build();
  }

  /** Moves a connection that has just been upgraded to the raft loop. */
  Future<FrameChannel> takeOver(Channel channel) {
    return FrameChannel.takeOver(channel, loop, config.maxFrameBytes());
  }

  /**
   * Decodes a Raft message.
   *
   * @return null when it is malformed, for another member, or not from the sender of its stream
   */
  @Nullable Message decode(PeerMessage encoded, long senderId) {
    return encoded.getFrom() == senderId && encoded.getTo() == self.memberId()
        ? MessageCodec.decode(encoded)
        : null;
  }

  /** Returns where calls of gRPC reach a member; null when the table does not list it. */
  @Nullable List<URI> callUrls(long memberId) {
    List<URI> listed = addresses.urls().get(memberId);
    PeerLink link = links.get(memberId);
    if (link == null && isCut.test(memberId)) {
      return null;
    }
    List<URI> movedTo = link == null ? null : link.movedTo();
    return listed == null || movedTo == null ? listed : movedTo;
  }

  /** Returns the URLs at which the other members look for this one. */
  List<URI> ownUrls() {
    return addresses.urls().getOrDefault(self.memberId(), self.peerUrls());
  }

  PeerAddresses addresses() {
    return addresses;
  }

  /** Returns the meter of a member. Anyone may greet as any other one; all of those share one. */
  PeerMeter meter(long memberId) {
    boolean known = guests.containsKey(memberId) || addresses.urls().containsKey(memberId);
    return known
        ? meters.computeIfAbsent(memberId, id -> new PeerMeter(() -> connectedForNs(id) >= 0))
        : strangers;
  }

  /** Returns a member's name and id for log messages. */
  String name(long memberId) {
    return events.name(memberId);
  }

  PeerClient newClient(PeerWarnings ofItsLoop) {
    return new PeerClient(
        loop.context().owner(),
        self.tls(),
        resolver,
        ofItsLoop,
        config.maxFrameBytes(),
        config.connectTimeoutNs());
  }

  GrpcServer newServer() {
    return PeerGrpc.newServer(loop.context().owner(), config.maxFrameBytes());
  }
}
