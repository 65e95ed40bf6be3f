package io.mooring.peer;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerBatch;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.api.internalpb.RenewalResponse;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the Raft messages and requests from one peer. The first frame must be a greeting that
 * {@link PeerSessions} accepts. Messages that are addressed to another member, or whose sender
 * doesn't match the greeting, are dropped before Raft sees them (R17). Confined to the Raft event
 * loop.
 */
final class PeerReceiver implements FrameChannel.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(PeerReceiver.class);

  /** The expected sender on an inbound connection, where any member may send the greeting. */
  static final long ANY_MEMBER = 0;

  private final PeerNetwork network;
  private final PeerSessions sessions;
  private final FrameChannel channel;
  private final PeerConfig config;
  private final LivenessTimer liveness;

  /**
   * Starts once the sender is removed from the cluster. A voter learns of its removal when it next
   * sends a message, at the latest when it campaigns. A learner only ever responds, so this timer
   * notifies it after the same delay.
   */
  private final LivenessTimer removalTimer;

  private List<URI> announcedUrls = List.of();
  private boolean greeted;
  private boolean closed;

  /** Read by any thread. */
  private volatile boolean seemsDead;

  /**
   * Null only briefly, because the first ping immediately follows the welcome. Read by any thread.
   */
  private volatile @Nullable PeerFrame lastPing;

  /** Whether a ping has arrived in the current interval. */
  private boolean pingReceived;

  /** The sender; {@link #ANY_MEMBER} while it is unknown. */
  private long memberId;

  /**
   * Creates a receiver.
   *
   * @param memberId the member that this one dialed, or {@link #ANY_MEMBER} for an inbound
   *     connection
   */
  PeerReceiver(PeerNetwork network, FrameChannel channel, long memberId) {
    this.network = network;
    this.sessions = network.sessions();
    this.memberId = memberId;
    this.channel = channel;
    this.config = network.config();
    this.liveness = new LivenessTimer(config.streamTimeoutNs(), config.pingIntervalNs());
    this.removalTimer = new LivenessTimer(config.linkTimeoutNs(), config.pingIntervalNs());
  }

  void start() {
    network.raftLoop().timer(config.connectTimeoutNs(), this::onGreetingTimeout);
    channel.open(this);
  }

  @Override
  public void onFrame(PeerFrame frame) {
    switch (frame.getBodyCase()) {
      case GREETING -> handleGreeting(frame.getGreeting());
      case BATCH -> handleBatch(frame.getBatch());
      case PING -> handlePing(frame);
      case REQUEST -> handleRequest(frame.getRequest());
      case SNAPSHOT_WAITING -> handleSnapshotWaiting();
      case GREETING_RESPONSE, PONG, RECEIVING, RESPONSE ->
          rejectAsMalformed("a response in place of a request");
      case BODY_NOT_SET -> rejectAsMalformed("an empty frame");
    }
  }

  @Override
  public void onUnreadableFrame() {
    rejectAsMalformed("unreadable frame");
  }

  @Override
  public void onClosed(Throwable cause) {
    LOG.debug("the stream from member {} failed: {}", network.name(memberId), cause.toString());
    markClosed();
  }

  private void onGreetingTimeout() {
    if (!greeted && !closed) {
      rejectAsMalformed("missing handshake");
    }
  }

  /**
   * A sender that loses power or is partitioned leaves a connection that looks healthy
   * indefinitely. Every sender pings, so inactivity means that it is gone.
   */
  private void checkLiveness() {
    if (closed) {
      return;
    }
    if (isRemoved() && removalTimer.tick()) {
      rejectAsRemoved();
      return;
    }
    if (channel.takeBytesArrived()) {
      liveness.reset();
      if (!pingReceived) { // on a slow network, the ping is queued behind large entries
        respond(PeerFrame.newBuilder().setReceiving(true));
      }
    } else if (liveness.tick()) {
      network
          .warnings()
          .warn(
              "closing the stream from member " + network.name(memberId) + ": it is unresponsive");
      markClosed();
      channel.close();
      return;
    }
    pingReceived = false;
    seemsDead =
        closed || liveness.missedIntervals() >= config.linkTimeoutNs() / config.pingIntervalNs();
    network.raftLoop().timer(config.pingIntervalNs(), this::checkLiveness);
  }

  /**
   * Returns whether the stream is closed, or has been inactive for so long that a live sender would
   * have reconnected. Thread-safe.
   */
  boolean seemsDead() {
    return seemsDead;
  }

  /** Thread-safe. */
  @Nullable PeerFrame lastPing() {
    return lastPing;
  }

  /** Returns the peer URLs from the sender's greeting. */
  List<URI> announcedUrls() {
    return announcedUrls;
  }

  /** See {@link FrameChannel#tlsSession}. */
  @Nullable SSLSession tlsSession() {
    return channel.tlsSession();
  }

  /** See {@link FrameChannel#isLocal}. */
  boolean isLocal() {
    return channel.isLocal();
  }

  /** Drops the response if the sender has not read the earlier ones. */
  private void respond(PeerFrame.Builder response) {
    if (!channel.isFull()) {
      channel.write(response.build());
    }
  }

  private void handleGreeting(PeerGreeting greeting) {
    if (greeted) {
      rejectAsMalformed("duplicate handshake");
      return;
    }
    if (memberId != ANY_MEMBER && greeting.getFrom() != memberId) {
      rejectAsMalformed("handshake from a member other than " + network.name(memberId));
      return;
    }
    announcedUrls = PeerAddresses.parseReachable(greeting.getPeerUrlsList());
    GreetingResponse result = sessions.accept(greeting, this);
    if (result.getRejection() != Rejection.NONE) {
      rejectMember(greeting.getFrom(), result);
      return;
    }
    greeted = true;
    memberId = greeting.getFrom();
    respond(
        PeerFrame.newBuilder()
            .setGreetingResponse(result.toBuilder().setPingIntervalNs(config.pingIntervalNs())));
    network.raftLoop().timer(config.pingIntervalNs(), this::checkLiveness);
  }

  private void handlePing(PeerFrame frame) {
    pingReceived = true;
    lastPing = frame;
    GreetingResponse rejection = greeted ? network.onPing(memberId, frame) : null;
    if (rejection != null) {
      rejectMember(memberId, rejection);
      return;
    }
    if (greeted) {
      network.events().onPing(memberId, frame);
    }
    respond(PeerFrame.newBuilder().setPong(frame.getPing()));
  }

  /**
   * Returns true if the sender has sent its greeting and has not been removed. Otherwise, closes
   * the stream and returns false.
   */
  private boolean admitSender() {
    if (!greeted) {
      rejectAsMalformed("messages before the handshake");
      return false;
    }
    if (isRemoved()) {
      rejectAsRemoved();
      return false;
    }
    return true;
  }

  private void handleRequest(RenewalRequest request) {
    if (!admitSender()) {
      return;
    }
    RenewalResponse.Builder response = RenewalResponse.newBuilder().setId(request.getId());
    dispatch(request)
        .onComplete(result -> {
          if (result.succeeded()) {
            response.setPayload(result.result());
          }
          if (!closed) {
            respond(PeerFrame.newBuilder().setResponse(response));
          }
        });
  }

  private Future<ByteString> dispatch(RenewalRequest request) {
    if (request.getMethod().isEmpty()) {
      return network.streamHandler().handle(network.raftLoop(), memberId, request.getPayload());
    }
    ReplicaEndpoint endpoint = network.replicaEndpoint();
    return endpoint == null
        ? Future.failedFuture("not supported")
        : endpoint.handleFromStream(request, channel.tlsSession());
  }

  private void handleSnapshotWaiting() {
    ReplicaEndpoint endpoint = network.replicaEndpoint();
    if (admitSender() && endpoint != null) {
      endpoint.fetchSnapshot(memberId);
    }
  }

  private void handleBatch(PeerBatch batch) {
    if (!admitSender()) {
      return;
    }
    PeerMeter meter = network.meter(memberId);
    List<Message> messages = new ArrayList<>(batch.getMessagesCount());
    long bytes = 0;
    for (PeerMessage encoded : batch.getMessagesList()) {
      Message message = network.decode(encoded, memberId);
      if (message == null) {
        meter.receiveFailures.increment();
        network
            .warnings()
            .warn(
                "dropped a malformed or misaddressed message from member "
                    + network.name(memberId));
        continue;
      }
      bytes += message.sizeBytes();
      messages.add(message);
    }
    meter.receivedBytes.add(bytes);
    if (!messages.isEmpty() && !network.events().onMessages(messages, bytes)) {
      meter.receiveFailures.add(messages.size());
      // Raft resends anything that matters, and its in-flight limits make this rare.
      LOG.debug(
          "receive queue full: dropped {} messages from {}",
          messages.size(),
          network.name(memberId));
    }
  }

  /** Closes the stream because another process has taken over as this member. */
  void closeAsReplaced(String reason) {
    if (!closed) {
      network
          .warnings()
          .warn("closing the stream from member " + network.name(memberId) + ": " + reason);
      reject(PeerIdentity.rejection(Rejection.TWICE, reason));
    }
  }

  private void rejectAsMalformed(String reason) {
    network.warnings().warn("rejected a peer stream: " + reason);
    reject(PeerIdentity.rejection(Rejection.MALFORMED, reason));
  }

  private boolean isRemoved() {
    return network.addresses().removed().contains(memberId);
  }

  private void rejectAsRemoved() {
    reject(PeerIdentity.rejection(Rejection.REMOVED, "removed from the cluster"));
  }

  private void rejectMember(long senderId, GreetingResponse rejection) {
    network
        .warnings()
        .warn("rejected member " + network.name(senderId) + ": " + rejection.getText());
    reject(rejection);
  }

  private void reject(GreetingResponse rejection) {
    markClosed();
    channel.write(PeerFrame.newBuilder().setGreetingResponse(rejection).build());
    channel.closeAfter(config.connectTimeoutNs());
  }

  private void markClosed() {
    closed = true;
    seemsDead = true;
    if (greeted) {
      sessions.onStreamClosed(memberId, this);
    }
  }
}
