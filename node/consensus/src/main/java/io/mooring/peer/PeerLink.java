package io.mooring.peer;

import com.google.protobuf.ByteString;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.peer.PeerDialer.Target;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.mooring.raft.core.Message;
import io.vertx.core.Promise;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Raft messages to one other member. It is enough that either of the two can connect:
 *
 * <pre>
 *   dialed stream    on a connection that the {@link PeerDialer} has opened
 *   reverse stream   on a connection that the member has opened for this purpose, see {@link
 *                    ReverseOffer}; the dialer goes on, and its stream replaces this one
 * </pre>
 *
 * <p>While the link connects, messages wait in its outbox. When connecting fails or the stream
 * breaks, the outbox is emptied and Raft learns that the member is unreachable. Confined to the
 * raft loop.
 */
final class PeerLink implements PeerDialer.Listener, OutgoingStream.Owner {

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private final PeerNetwork network;
  private final long memberId;
  private final PeerMeter meter;
  private final PeerClient client;
  private final PeerDialer dialer;
  private final Outbox outbox;

  private @Nullable OutgoingStream stream;

  /** Null unless the stream is a dialed one. */
  private @Nullable ReverseOffer offer;

  /** The process that has greeted as the member last, see {@link PeerIdentity#process}; or 0. */
  private long sender;

  private boolean closed;

  /** Whether Raft knows already that the member is unreachable. */
  private boolean unreachableReported;

  /** When the link opened, by the loop's clock; 0 when it is not open. Any thread reads it. */
  private volatile long openSinceNs;

  /** The URL of a dialed stream, unless the member table has it. Any thread reads it. */
  private volatile @Nullable List<URI> movedTo;

  PeerLink(PeerNetwork network, long memberId, List<URI> urls) {
    this.network = network;
    this.memberId = memberId;
    this.meter = network.meter(memberId);
    this.outbox = new Outbox(network.config().maxOutboxBytes());
    this.client = network.newClient(network.warnings());
    this.dialer = new PeerDialer(network, memberId, urls, client, this);
  }

  /** Connects, and reconnects until the link is closed. */
  void start() {
    dialer.start();
  }

  /** The member's URLs according to the table. */
  List<URI> urls() {
    return dialer.urls();
  }

  /** Replaces the member's URLs, for the next attempt; an open stream stays. */
  void setUrls(List<URI> urls) {
    dialer.setUrls(urls);
    List<URI> moved = movedTo;
    if (moved != null && urls.containsAll(moved)) {
      movedTo = null;
    }
  }

  /** Returns when the link opened, by the loop's clock, or 0 when it is not open. Any thread. */
  long openSinceNs() {
    return openSinceNs;
  }

  /** Returns the URL at which the member answers instead of its own, or null. Any thread. */
  @Nullable List<URI> movedTo() {
    return movedTo;
  }

  /**
   * Puts a message into the outbox. When the outbox is full or the member is down, the message is
   * dropped and Raft learns that the member is unreachable. The caller ends its turn with {@link
   * #flush}.
   */
  void send(Message message) {
    boolean accepted = (stream != null || dialer.isConnecting()) && outbox.offer(message);
    if (!accepted) {
      meter.sentFailures.increment();
      reportUnreachable();
    }
  }

  /** Writes messages of the outbox to the stream until its queue is full. */
  void flush() {
    OutgoingStream open = stream;
    if (open != null) {
      unreachableReported = false;
      open.write(outbox);
    }
  }

  /**
   * Sends a request on the stream, or returns false if the caller should use another connection. A
   * reverse stream is used even when it is congested, because this member cannot connect.
   */
  boolean tryRequest(ByteString payload, long timeoutNs, Promise<Optional<ByteString>> response) {
    boolean isReverse = offer == null;
    return stream != null
        && (isReverse || !stream.isCongested())
        && stream.tryRequest(payload, timeoutNs, response);
  }

  /** See {@link OutgoingStream#pingIfChanged}. */
  void pingIfChanged() {
    if (stream != null) {
      stream.pingIfChanged();
    }
  }

  /** Closes the link for good. */
  void close() {
    closed = true;
    dialer.stop();
    dropStream();
    client.close();
  }

  /**
   * Learns that a process has begun to send as the member. The routes that an earlier one has
   * chosen, a reverse stream or a URL of its own, do not lead to the member any more.
   */
  void greeted(long process) {
    boolean replaced = sender != 0 && process != sender;
    sender = process;
    if (replaced && stream == null) {
      dialer.restart();
    } else if (replaced && (offer == null || movedTo != null)) {
      broken(new PeerUnavailableException("replaced by another process"));
    }
    dialer.hurry();
  }

  /**
   * Uses a connection of the member for a reverse stream, unless there is a dialed one.
   *
   * @param process the one that has opened the connection, see {@link PeerIdentity#process}
   */
  void reverse(FrameChannel channel, long process) {
    if (offer != null) {
      channel.close();
      return;
    }
    OutgoingStream.greet(network, memberId, "over its inbound connection", channel)
        .onSuccess(
            welcomed -> {
              if (closed || offer != null || !network.sessions().isCurrent(memberId, process)) {
                welcomed.close();
              } else {
                sender = process;
                use(welcomed);
              }
            });
  }

  @Override
  public void connected(OutgoingStream dialed, Target target) {
    offer = new ReverseOffer(network, memberId, client, target);
    if (!urls().contains(target.url())) {
      movedTo = List.of(target.url());
      LOG.warn(
          "member {} responds at {} instead of its peer URLs {}; correct them with mooring member"
              + " update",
          network.name(memberId),
          target.url(),
          urls());
    }
    use(dialed);
  }

  @Override
  public void failed() {
    if (stream == null) {
      outbox.clear();
      reportUnreachable();
    }
  }

  @Override
  public void drained() {
    flush();
  }

  @Override
  public void pinged() {
    if (offer != null) {
      offer.tick();
    }
  }

  @Override
  public void broken(Throwable cause) {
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

  private void use(OutgoingStream welcomed) {
    LOG.info(
        "connected to member {} {}, version {}",
        network.name(memberId),
        welcomed.route(),
        welcomed.version());
    if (stream == null) {
      openSinceNs = network.raftLoop().nowNs();
    } else {
      stream.retire();
    }
    stream = welcomed;
    welcomed.start(this);
    flush();
  }

  private void dropStream() {
    OutgoingStream old = stream;
    stream = null;
    offer = null;
    movedTo = null;
    openSinceNs = 0;
    outbox.clear();
    if (old != null) {
      old.close();
    }
  }

  /** Reports the first loss after a time in which all messages were sent. */
  private void reportUnreachable() {
    if (!unreachableReported) {
      unreachableReported = true;
      network.events().unreachable(memberId);
    }
  }
}
