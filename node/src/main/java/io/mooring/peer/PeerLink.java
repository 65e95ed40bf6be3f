package io.mooring.peer;

import io.mooring.api.internalpb.PeerBatch;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.eventloop.Loop;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.mooring.raft.core.Message;
import java.net.ConnectException;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Raft messages to one other member over a stream that reconnects by itself. Confined to the
 * raft loop.
 *
 * <pre>
 *   WAITING --delay--> CONNECTING --welcome--> OPEN
 *      ^                   |                    |
 *      +----- failed ------+---- disconnected --+        any --close--> CLOSED
 * </pre>
 *
 * <p>While the link connects, messages wait in its outbox. When connecting fails or the stream
 * breaks, the outbox is emptied and Raft learns that the member is unreachable. Each attempt has a
 * number; callbacks of an earlier attempt are ignored.
 */
final class PeerLink {

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private enum State {
    WAITING,
    CONNECTING,
    OPEN,
    CLOSED
  }

  private final PeerNetwork network;
  private final Loop loop;
  private final PeerIdentity self;
  private final PeerConfig config;
  private final PeerEvents events;
  private final long memberId;
  private final PeerMeter meter;
  private final PeerClient client;
  private final Outbox outbox;
  private final LivenessTimer liveness;
  private final Backoff backoff;

  private List<URI> urls;
  private int attempt;
  private State state = State.WAITING;
  private @Nullable FrameChannel stream;

  /** Attempts in a row that the machine of the member has refused. */
  private int refusedAttempts;

  /** Whether Raft knows already that the member is unreachable. */
  private boolean unreachableReported;

  /** When the link opened, by the loop's clock; 0 when it is not open. Any thread reads it. */
  private volatile long openSinceNs;

  PeerLink(PeerNetwork network, long memberId, List<URI> urls) {
    this.network = network;
    this.loop = network.raftLoop();
    this.self = network.self();
    this.config = network.config();
    this.events = network.events();
    this.memberId = memberId;
    this.urls = urls;
    this.meter = network.meter(memberId);
    this.outbox = new Outbox(config.maxOutboxBytes());
    this.liveness = new LivenessTimer(config.linkTimeoutNs(), config.pingIntervalNs());
    this.backoff = new Backoff(config.minBackoffNs(), config.maxBackoffNs(), network.random());
    this.client = network.newClient(network.warnings());
  }

  /** Connects, and reconnects until the link is closed. */
  void start() {
    connect();
  }

  /** Replaces the member's URLs, for the next attempt; an open stream stays. */
  void setUrls(List<URI> newUrls) {
    urls = newUrls;
  }

  /** Returns when the link opened, by the loop's clock, or 0 when it is not open. Any thread. */
  long openSinceNs() {
    return openSinceNs;
  }

  /**
   * Puts a message into the outbox. When the outbox is full or the member is down, the message is
   * dropped and Raft learns that the member is unreachable. The caller ends its turn with {@link
   * #flush}.
   */
  void send(Message message) {
    boolean accepted = state != State.WAITING && state != State.CLOSED && outbox.offer(message);
    if (!accepted) {
      meter.sentFailures.increment();
      reportUnreachable();
    }
  }

  /** Writes messages of the outbox to the stream until its queue is full. */
  void flush() {
    FrameChannel open = stream;
    if (state != State.OPEN || open == null) {
      return;
    }
    while (!outbox.isEmpty() && !open.isFull()) {
      PeerFrame frame = PeerFrame.newBuilder().setBatch(outbox.poll(config.batchBytes())).build();
      meter.sentBytes.add(frame.getSerializedSize());
      open.write(frame);
    }
    unreachableReported = false;
  }

  /** Closes the link for good. */
  void close() {
    if (state != State.CLOSED) {
      enter(State.CLOSED);
      dropStream();
      client.close();
    }
  }

  private void connect() {
    if (state == State.CLOSED) {
      return;
    }
    enter(State.CONNECTING);
    attempt++;
    int current = attempt;
    URI url = urls.get(current % urls.size());
    loop.timer(config.connectTimeoutNs(), () -> connectTimedOut(current));
    client
        .upgrade(url)
        .compose(network::takeOver)
        .onSuccess(opened -> greet(current, opened))
        .onFailure(cause -> disconnected(current, cause));
  }

  private void greet(int of, FrameChannel opened) {
    if (of != attempt || state != State.CONNECTING) {
      opened.close();
      return;
    }
    stream = opened;
    opened.open(new Responses(of));
    opened.write(PeerFrame.newBuilder().setGreeting(self.greeting(memberId)).build());
  }

  /** The events of one attempt's stream. */
  private final class Responses implements FrameChannel.Listener {
    private final int of;

    Responses(int of) {
      this.of = of;
    }

    @Override
    public void received(PeerFrame frame) {
      switch (frame.getBodyCase()) {
        case WELCOME -> welcomed(of, frame.getWelcome());
        case PONG -> {
          meter.roundTripsNs().record(Math.max(0, loop.nowNs() - frame.getPong()));
          liveness.reset();
        }
        case RECEIVING -> liveness.reset();
        case GREETING, BATCH, PING, BODY_NOT_SET -> unreadable();
      }
    }

    @Override
    public void unreadable() {
      closed(new PeerUnavailableException("its response cannot be read"));
    }

    @Override
    public void closed(Throwable cause) {
      disconnected(of, cause);
    }

    @Override
    public void drained() {
      flush();
    }
  }

  private void welcomed(int of, PeerWelcome welcome) {
    if (welcome.getRefusal() != PeerWelcome.Refusal.NONE) {
      refused(of, welcome); // an open stream, too, when this member has been removed or replaced
      return;
    }
    if (state != State.CONNECTING) {
      return;
    }
    LOG.info("connected to member {}, version {}", events.name(memberId), welcome.getVersion());
    backoff.reset();
    unreachableReported = false;
    liveness.reset();
    openSinceNs = loop.nowNs();
    enter(State.OPEN);
    schedulePing(of);
    flush();
  }

  private void refused(int of, PeerWelcome welcome) {
    network
        .warnings()
        .warn("member " + events.name(memberId) + " refuses this member: " + welcome.getText());
    disconnected(of, new PeerUnavailableException("refused: " + welcome.getText()));
    if (welcome.getRefusal() == PeerWelcome.Refusal.REMOVED) {
      events.removed();
    }
  }

  private void connectTimedOut(int of) {
    if (of == attempt && state == State.CONNECTING) {
      disconnected(of, new PeerUnavailableException("no welcome in time"));
    }
  }

  /**
   * A connection whose other end vanished still accepts what is written to it, and after a
   * partition TCP may wait for minutes before it retransmits. Pings detect this: without a response
   * the link reconnects.
   */
  private void schedulePing(int of) {
    loop.timer(config.pingIntervalNs(), () -> ping(of));
  }

  private void ping(int of) {
    FrameChannel open = stream;
    if (of != attempt || state != State.OPEN || open == null) {
      return;
    }
    if (liveness.tick()) {
      disconnected(
          of,
          new PeerUnavailableException(
              "no response for " + TimeUnit.NANOSECONDS.toMillis(config.linkTimeoutNs()) + " ms"));
      return;
    }
    open.write(PeerFrame.newBuilder().setPing(loop.nowNs()).build());
    schedulePing(of);
  }

  private void disconnected(int of, Throwable cause) {
    if (of != attempt || state == State.WAITING || state == State.CLOSED) {
      return;
    }
    if (state == State.OPEN) {
      meter.disconnects.increment();
      LOG.warn("lost the connection to member {}: {}", events.name(memberId), cause.getMessage());
    } else {
      LOG.debug("cannot connect to member {}: {}", events.name(memberId), cause.getMessage());
    }
    enter(State.WAITING);
    dropStream();
    reportUnreachable();
    refusedAttempts = isRefusedByMachine(cause) ? refusedAttempts + 1 : 0;
    if (refusedAttempts >= urls.size() && !network.receivesFrom(memberId)) {
      events.seemsDown(memberId);
    }
    loop.timer(backoff.nextDelayNs(), this::connect);
  }

  /** Whether a machine has answered that no process listens on the port. */
  private static boolean isRefusedByMachine(Throwable cause) {
    String text = cause.getMessage();
    return cause instanceof ConnectException
        && text != null
        && text.toLowerCase(Locale.ROOT).contains("connection refused");
  }

  private void enter(State next) {
    state = next;
    meter.active = next == State.OPEN;
    if (next != State.OPEN) {
      openSinceNs = 0;
    }
  }

  private void dropStream() {
    FrameChannel old = stream;
    stream = null;
    outbox.clear();
    if (old != null) {
      old.close();
    }
  }

  /** Reports the first loss after a time in which all messages were sent. */
  private void reportUnreachable() {
    if (!unreachableReported) {
      unreachableReported = true;
      events.unreachable(memberId);
    }
  }

  /** Messages that wait for the stream, limited in bytes. */
  private static final class Outbox {

    private final long maxBytes;
    private final ArrayDeque<Message> messages = new ArrayDeque<>();
    private long bytes;

    Outbox(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    /**
     * Adds a message. A single message may exceed the limit.
     *
     * @return false when the outbox is full
     */
    boolean offer(Message message) {
      long size = message.sizeBytes();
      if (bytes + size > maxBytes && !messages.isEmpty()) {
        return false;
      }
      bytes += size;
      messages.add(message);
      return true;
    }

    boolean isEmpty() {
      return messages.isEmpty();
    }

    void clear() {
      messages.clear();
      bytes = 0;
    }

    /**
     * Removes the oldest messages, as many as belong in one frame.
     *
     * @param batchBytes size that the frame keeps to, unless its first message is larger
     */
    PeerBatch poll(long batchBytes) {
      PeerBatch.Builder batch = PeerBatch.newBuilder();
      long polledBytes = 0;
      while (!messages.isEmpty()) {
        long size = messages.getFirst().sizeBytes();
        if (polledBytes > 0 && polledBytes + size > batchBytes) {
          break;
        }
        polledBytes += size;
        batch.addMessages(MessageCodec.encode(messages.removeFirst()));
      }
      bytes -= polledBytes;
      return batch.build();
    }
  }
}
