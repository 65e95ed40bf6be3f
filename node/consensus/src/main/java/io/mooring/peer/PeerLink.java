package io.mooring.peer;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.peer.PeerDialer.Target;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.mooring.raft.core.Message;
import io.vertx.core.Promise;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Raft messages to one other member. Only one of the two needs to be able to connect:
 *
 * <pre>
 *   dialed stream   uses a connection opened by the {@link PeerDialer}
 *   reverse stream  uses a connection opened by the peer's {@link ReverseDialer};
 *                   the dialer keeps trying, and a dialed stream replaces this one
 * </pre>
 *
 * <p>A link to a read replica has no URLs, and always uses a reverse stream.
 *
 * <p>While the link is connecting, messages wait in its outbox. If connecting fails or the stream
 * breaks, the outbox is cleared and Raft is told that the member is unreachable. Confined to the
 * Raft event loop.
 */
final class PeerLink implements PeerDialer.Listener, OutgoingStream.Owner {

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private final PeerNetwork network;
  private final long memberId;
  private final PeerMeter meter;
  private final PeerClient client;
  private final PeerDialer dialer;
  private final PeerOutbox outbox;

  private @Nullable OutgoingStream stream;

  /** Non-null only while the link uses a dialed stream. */
  private @Nullable ReverseDialer reverseDialer;

  /** The {@link PeerIdentity#processNonce} in the member's latest greeting, or 0. */
  private long senderProcessNonce;

  private boolean closed;

  /** Whether Raft has already been told that the member is unreachable. */
  private boolean unreachableReported;

  /** When the link opened, on the event loop's clock, or 0 if it is down. Read by any thread. */
  private volatile long openSinceNs;

  /**
   * The dialed stream's URL, if the member table does not list that URL; otherwise null. Read by
   * any thread.
   */
  private volatile @Nullable List<URI> movedTo;

  PeerLink(PeerNetwork network, long memberId, List<URI> urls) {
    this.network = network;
    this.memberId = memberId;
    this.meter = network.meter(memberId);
    this.outbox = new PeerOutbox(network.config().maxOutboxBytes());
    this.client = network.newClient(network.warnings());
    this.dialer = new PeerDialer(network, memberId, urls, client, this);
  }

  /** Connects, and reconnects until the link is closed. */
  void start() {
    dialer.start();
  }

  /** Returns the member's URLs from the member table. */
  List<URI> urls() {
    return dialer.urls();
  }

  /** Sets the URLs for future connection attempts. An open stream is not affected. */
  void setUrls(List<URI> urls) {
    dialer.setUrls(urls);
    List<URI> moved = movedTo;
    if (moved != null && urls.containsAll(moved)) {
      movedTo = null;
    }
  }

  /** Returns when the link opened, on the event loop's clock, or 0 if it is down. Thread-safe. */
  long openSinceNs() {
    return openSinceNs;
  }

  /**
   * If the member responds at a URL that the member table does not list, returns that URL.
   * Otherwise returns null. Thread-safe.
   */
  @Nullable List<URI> movedTo() {
    return movedTo;
  }

  /**
   * Queues a message in the outbox. If the outbox is full or the member is down, drops the message
   * and tells Raft that the member is unreachable. Call {@link #flush} after the last message of a
   * batch.
   */
  void send(Message message) {
    boolean accepted = (stream != null || dialer.isConnecting()) && outbox.offer(message);
    if (!accepted) {
      meter.sendFailures.increment();
      reportUnreachable();
    }
  }

  /** Writes queued messages to the stream until its write queue is full. */
  void flush() {
    OutgoingStream open = stream;
    if (open != null) {
      unreachableReported = false;
      open.write(outbox);
    }
  }

  /** See {@link OutgoingStream#tryRequest}. Returns false if there is no stream. */
  boolean tryRequest(RenewalRequest.Builder request, long timeoutNs, Promise<ByteString> response) {
    return stream != null && stream.tryRequest(request, timeoutNs, response);
  }

  /** Whether the link has a stream that uses TLS. */
  boolean isSecure() {
    return stream != null && stream.isSecure();
  }

  /** Asks a read replica to fetch the Raft snapshot that is waiting for it. */
  void announceSnapshot() {
    if (stream != null) {
      stream.write(PeerFrame.newBuilder().setSnapshotWaiting(true).build());
    }
  }

  /** See {@link OutgoingStream#pingIfChanged}. */
  void pingIfChanged() {
    if (stream != null) {
      stream.pingIfChanged();
    }
  }

  /** Closes the link permanently. */
  void close() {
    closed = true;
    dialer.stop();
    dropStream();
    client.close();
  }

  /**
   * Called when a process starts sending as this link's member. If it replaces an earlier process,
   * that process's routes (a reverse stream or an announced URL) no longer reach the member.
   */
  void onGreeting(long processNonce) {
    boolean replaced = senderProcessNonce != 0 && processNonce != senderProcessNonce;
    senderProcessNonce = processNonce;
    if (replaced && stream == null) {
      dialer.restart();
    } else if (replaced && (reverseDialer == null || movedTo != null)) {
      onStreamFailed(new PeerUnavailableException("replaced by another process"));
    }
    dialer.skipBackoff();
  }

  /**
   * Opens a reverse stream on a connection from the member, unless a dialed stream exists.
   *
   * @param processNonce the {@link PeerIdentity#processNonce} that opened the connection
   */
  void openReverseStream(FrameChannel channel, long processNonce) {
    if (reverseDialer != null) {
      channel.close();
      return;
    }
    OutgoingStream.greet(network, memberId, "over its inbound connection", channel)
        .onSuccess(welcomed -> {
          if (closed
              || reverseDialer != null
              || !network.sessions().isCurrent(memberId, processNonce)) {
            welcomed.close();
          } else {
            senderProcessNonce = processNonce;
            switchToStream(welcomed);
          }
        });
  }

  @Override
  public void onConnected(OutgoingStream dialed, Target target) {
    reverseDialer = new ReverseDialer(network, memberId, client, target);
    if (!urls().contains(target.url())) {
      movedTo = List.of(target.url());
      LOG.warn(
          "member {} responds at {} instead of its peer URLs {}; correct them with mooring member"
              + " update",
          network.name(memberId),
          target.url(),
          urls());
    }
    switchToStream(dialed);
    if (network.ownUrls().isEmpty()) {
      onPingInterval(); // no member can connect back, so don't wait for that
    }
  }

  @Override
  public void onConnectFailed() {
    if (stream == null) {
      outbox.clear();
      reportUnreachable();
    }
  }

  @Override
  public void onWritable() {
    flush();
  }

  @Override
  public void onPingInterval() {
    if (reverseDialer != null) {
      reverseDialer.tick();
    }
  }

  @Override
  public void onStreamFailed(Throwable cause) {
    OutgoingStream lost = stream;
    if (lost == null) {
      return;
    }
    meter.disconnects.increment();
    LOG.warn(
        "lost the connection to member {} {}: {}",
        network.name(memberId),
        lost.route(),
        ConnectFailure.reason(cause));
    dropStream();
    reportUnreachable();
    dialer.restart();
  }

  private void switchToStream(OutgoingStream welcomed) {
    LOG.info(
        "connected to member {} {}, version {}",
        network.name(memberId),
        welcomed.route(),
        welcomed.peerVersion());
    if (stream == null) {
      openSinceNs = network.raftLoop().nowNs();
    } else {
      stream.closeGracefully();
    }
    stream = welcomed;
    welcomed.start(this);
    flush();
  }

  private void dropStream() {
    OutgoingStream old = stream;
    stream = null;
    reverseDialer = null;
    movedTo = null;
    openSinceNs = 0;
    outbox.clear();
    if (old != null) {
      old.close();
    }
  }

  /** Reports only the first dropped message after a period of successful sending. */
  private void reportUnreachable() {
    if (!unreachableReported) {
      unreachableReported = true;
      network.events().onUnreachable(memberId);
    }
  }
}
