package io.mooring.peer;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.eventloop.Loop;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The sending end of a Raft stream, regardless of which member opened the connection. It sends the
 * greeting, followed by messages, requests and pings. {@link PeerReceiver} is the receiving end.
 * Confined to the Raft event loop.
 */
final class OutgoingStream implements FrameChannel.Listener {

  /** Receives a stream's events after the peer has accepted the greeting. */
  interface Owner {

    /** Called when the stream becomes writable again. */
    void onWritable();

    /** Called once per ping interval. */
    void onPingInterval();

    /** Called when the stream closes, unless the owner closed it. */
    void onStreamFailed(Throwable cause);
  }

  /** One of the two members rejected the other. The reason has already been logged. */
  static final class RejectedException extends Exception {

    private static final long serialVersionUID = 1;

    private final GreetingResponse.Rejection rejection;

    RejectedException(GreetingResponse welcome) {
      super("rejected: " + welcome.getText(), null, false, false);
      this.rejection = welcome.getRejection();
    }

    GreetingResponse.Rejection rejection() {
      return rejection;
    }
  }

  /**
   * How many bytes of requests a full connection still accepts. Messages refill a saturated
   * connection as soon as it drains, so requests would otherwise never find room.
   */
  private static final int MAX_OVERFLOW_BYTES = 256 << 10;

  /** Bounds the rate of pings that a peer can request. */
  private static final long MIN_PING_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Smaller differences in the election timeout are harmless, as during a rolling change. */
  private static final int MISMATCH_FACTOR = 4;

  private final PeerNetwork network;
  private final Loop loop;
  private final PeerConfig config;
  private final long memberId;
  private final String route;
  private final FrameChannel channel;
  private final PeerMeter meter;
  private final LivenessTimer liveness;
  private final PendingRequests requests;
  private final Promise<OutgoingStream> welcomed = Promise.promise();

  private @Nullable Owner owner;
  private String peerVersion = "";

  /** How often the peer expects a ping. Positive once the welcome has arrived. */
  private long peerPingIntervalNs;

  private boolean sentPortsOpen;
  private boolean closed;

  /** The size of the requests written since the connection became full. */
  private long overflowBytes;

  /** The directory IDs last sent on this stream. */
  private DirectoryIds sentDirectoryIds = DirectoryIds.getDefaultInstance();

  private OutgoingStream(PeerNetwork network, long memberId, String route, FrameChannel channel) {
    this.network = network;
    this.loop = network.raftLoop();
    this.config = network.config();
    this.memberId = memberId;
    this.route = route;
    this.channel = channel;
    this.meter = network.meter(memberId);
    this.liveness = new LivenessTimer(config.linkTimeoutNs(), config.pingIntervalNs());
    this.requests = new PendingRequests(loop);
  }

  /**
   * Sends the greeting that opens a stream to a member.
   *
   * @param route how the member is reached, for log messages, such as "at URL"
   * @return completes when the welcome arrives; the callback must immediately call {@link #start}
   *     or {@link #close}
   */
  static Future<OutgoingStream> greet(
      PeerNetwork network, long memberId, String route, FrameChannel channel) {
    OutgoingStream stream = new OutgoingStream(network, memberId, route, channel);
    stream.loop.timer(stream.config.connectTimeoutNs(), stream::onWelcomeTimeout);
    channel.open(stream);
    PeerGreeting greeting = network.streamGreeting(memberId);
    stream.sentDirectoryIds = greeting.getDirectories();
    channel.write(PeerFrame.newBuilder().setGreeting(greeting).build());
    return stream.welcomed.future();
  }

  /** Starts sending pings and reporting events to the owner. */
  void start(Owner newOwner) {
    owner = newOwner;
    writePing(); // so that the peer learns this member's capacity before any message
    loop.timer(config.pingIntervalNs(), this::ping);
    warnOfTimeoutMismatch();
    if (peerPingIntervalNs < config.pingIntervalNs()) {
      scheduleExtraPing();
    }
  }

  private void warnOfTimeoutMismatch() {
    long ownNs = config.pingIntervalNs();
    long factor = Math.max(ownNs, peerPingIntervalNs) / Math.min(ownNs, peerPingIntervalNs);
    if (factor >= MISMATCH_FACTOR) {
      network
          .warnings()
          .warn(
              ("the election-timeout of member %s is %s times %s than this one's; use the same"
                      + " election-timeout and heartbeat-interval on all members and read replicas")
                  .formatted(
                      network.name(memberId),
                      factor,
                      peerPingIntervalNs > ownNs ? "longer" : "shorter"));
    }
  }

  /** A peer with a shorter election timeout would otherwise consider this stream dead. */
  private void scheduleExtraPing() {
    loop.timer(
        Math.max(MIN_PING_INTERVAL_NS, peerPingIntervalNs),
        () -> {
          if (!closed) {
            scheduleExtraPing();
            writePing();
          }
        });
  }

  String route() {
    return route;
  }

  /** Returns the peer's Mooring version. */
  String peerVersion() {
    return peerVersion;
  }

  boolean isSecure() {
    return channel.tlsSession() != null;
  }

  /** Writes a small frame, even if the connection is full. */
  void write(PeerFrame frame) {
    channel.write(frame);
  }

  /** Writes messages until the outbox is empty or the connection is full. */
  void write(PeerOutbox outbox) {
    while (!outbox.isEmpty() && !channel.isFull()) {
      PeerFrame frame =
          PeerFrame.newBuilder().setBatch(outbox.poll(config.maxBatchBytes())).build();
      meter.sentBytes.add(frame.getSerializedSize());
      channel.write(frame);
    }
  }

  /**
   * Sends a request, unless too many are outstanding.
   *
   * @param response completed later if this method returns true
   */
  boolean tryRequest(RenewalRequest.Builder request, long timeoutNs, Promise<ByteString> response) {
    if (overflowBytes > MAX_OVERFLOW_BYTES || requests.isFull()) {
      return false;
    }
    long id = requests.add(timeoutNs, response);
    PeerFrame frame = PeerFrame.newBuilder().setRequest(request.setId(id)).build();
    if (channel.isFull()) {
      overflowBytes += frame.getSerializedSize();
    }
    channel.write(frame);
    return true;
  }

  /**
   * Pings immediately if the directory IDs have changed, or the client ports have opened or closed,
   * since the last ping.
   */
  void pingIfChanged() {
    if (!sentDirectoryIds.equals(network.directoryIds())
        || sentPortsOpen != network.clientPortsOpen()) {
      writePing();
    }
  }

  void close() {
    closed = true;
    channel.close();
    requests.failAll();
  }

  /** Closes the stream after giving in-flight messages time to arrive. */
  void closeGracefully() {
    closed = true;
    channel.closeAfter(config.connectTimeoutNs());
    requests.failAll();
  }

  @Override
  public void onFrame(PeerFrame frame) {
    switch (frame.getBodyCase()) {
      case GREETING_RESPONSE -> handleWelcome(frame.getGreetingResponse());
      case PONG -> {
        meter.roundTripsNs.record(Math.max(0, loop.nowNs() - frame.getPong()));
        liveness.reset();
      }
      case RECEIVING -> liveness.reset();
      case RESPONSE -> requests.complete(frame.getResponse());
      case GREETING, BATCH, PING, REQUEST, SNAPSHOT_WAITING, BODY_NOT_SET -> onUnreadableFrame();
    }
  }

  @Override
  public void onUnreadableFrame() {
    onClosed(new PeerUnavailableException("its response cannot be read"));
  }

  @Override
  public void onClosed(Throwable cause) {
    if (closed) {
      return;
    }
    close();
    if (!welcomed.tryFail(cause) && owner != null) {
      owner.onStreamFailed(cause);
    }
  }

  @Override
  public void onWritable() {
    overflowBytes = 0;
    if (owner != null) {
      owner.onWritable();
    }
  }

  /** A rejection can also arrive on an open stream, if this member was removed or replaced. */
  private void handleWelcome(GreetingResponse welcome) {
    if (welcome.getRejection() == GreetingResponse.Rejection.NONE) {
      peerVersion = welcome.getVersion();
      peerPingIntervalNs = Math.max(1, welcome.getPingIntervalNs());
      welcomed.tryComplete(this);
      return;
    }
    network
        .warnings()
        .warn(
            "member %s %s rejected this member: %s"
                .formatted(network.name(memberId), route, welcome.getText()));
    onClosed(new RejectedException(welcome));
    if (welcome.getRejection() == GreetingResponse.Rejection.REMOVED) {
      network.events().onRemoved();
    } else if (welcome.getRejection() == GreetingResponse.Rejection.OTHER_DIRECTORY) {
      network.mergeDirectoryIds(memberId, welcome.getDirectories());
    }
  }

  private void onWelcomeTimeout() {
    if (!welcomed.future().isComplete()) {
      onClosed(new PeerUnavailableException("handshake timed out"));
    }
  }

  /**
   * Pings detect a dead connection. Writes still succeed after the peer has disappeared, and after
   * a partition TCP may wait for minutes before retransmitting.
   */
  private void ping() {
    Owner current = owner;
    if (closed || current == null) {
      return;
    }
    if (liveness.tick()) {
      long ms = TimeUnit.NANOSECONDS.toMillis(config.linkTimeoutNs());
      onClosed(new PeerUnavailableException("no response for " + ms + " ms"));
      return;
    }
    loop.timer(config.pingIntervalNs(), this::ping);
    current.onPingInterval();
    writePing();
  }

  private void writePing() {
    PeerFrame.Builder frame = PeerFrame.newBuilder().setPing(loop.nowNs());
    sentPortsOpen = network.clientPortsOpen();
    frame.setClientPortsClosed(!sentPortsOpen);
    if (!sentDirectoryIds.equals(network.directoryIds())) {
      sentDirectoryIds = network.directoryIds();
      frame.setDirectories(sentDirectoryIds);
    }
    network.addToPing(memberId, frame);
    channel.write(frame.build());
  }
}
