package io.mooring.peer;

import io.mooring.api.internalpb.PeerBatch;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
import io.mooring.raft.core.Message;
import io.vertx.grpc.server.GrpcServerRequest;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the Raft messages of one other member. The first frame must be a greeting that {@link
 * PeerEndpoint} accepts. Messages for another member, or from another one than has greeted, are
 * dropped before Raft sees them (R17).
 */
final class PeerReceiver extends IncomingStream<PeerFrame, PeerWelcome> {

  private static final Logger LOG = LoggerFactory.getLogger(PeerReceiver.class);

  private boolean greeted;

  /** The sender; 0 before its greeting. */
  private long memberId;

  PeerReceiver(
      PeerNetwork network,
      PeerEndpoint endpoint,
      GrpcServerRequest<PeerFrame, PeerWelcome> request) {
    super(network, endpoint, request);
  }

  @Override
  void start() {
    super.start();
    request.errorHandler(error -> unreadable());
    loop.timer(network.config().connectTimeoutNs(), this::greetingTimedOut);
  }

  @Override
  void received(PeerFrame frame) {
    switch (frame.getBodyCase()) {
      case GREETING -> greeting(frame.getGreeting());
      case BATCH -> batch(frame.getBatch());
      case BODY_NOT_SET -> malformed("an empty frame");
    }
  }

  private void greetingTimedOut() {
    if (!greeted && !isEnded()) {
      malformed("no greeting");
    }
  }

  @Override
  void unreadable() {
    if (!isEnded()) {
      malformed("a frame that cannot be read");
    }
  }

  @Override
  void broken(String reason) {
    LOG.debug("the stream from member {} broke: {}", network.name(memberId), reason);
    end();
  }

  @Override
  void silent() {
    network
        .warnings()
        .warn("closing the stream from member " + network.name(memberId) + ": it is silent");
    end();
  }

  @Override
  void senderFinished() {
    if (!isEnded()) {
      end();
      PeerGrpc.respond(() -> request.response().end());
    }
  }

  private void greeting(PeerGreeting greeting) {
    if (greeted) {
      malformed("a second greeting");
      return;
    }
    PeerWelcome answer = endpoint.acceptMessages(greeting, this);
    if (answer.getRefusal() != Refusal.NONE) {
      network
          .warnings()
          .warn("refused member " + network.name(greeting.getFrom()) + ": " + answer.getText());
      refuse(answer);
      return;
    }
    greeted = true;
    memberId = greeting.getFrom();
    request.response().write(answer);
    watchLiveness();
  }

  private void batch(PeerBatch batch) {
    if (!greeted) {
      malformed("messages before a greeting");
      return;
    }
    if (endpoint.wasRemoved(memberId)) {
      refuse(PeerEndpoint.refusal(Refusal.REMOVED, "removed from the cluster"));
      return;
    }
    PeerMeter meter = network.meter(memberId);
    List<Message> messages = new ArrayList<>(batch.getMessagesCount());
    long bytes = 0;
    for (PeerMessage encoded : batch.getMessagesList()) {
      Message message = decode(encoded, memberId);
      if (message == null) {
        meter.receivedFailures.increment();
        network
            .warnings()
            .warn(
                "dropped a message of member "
                    + network.name(memberId)
                    + " that is malformed or for another member");
        continue;
      }
      bytes += message.sizeBytes();
      messages.add(message);
    }
    meter.receivedBytes.add(bytes);
    if (!messages.isEmpty() && !network.events().received(messages, bytes)) {
      meter.receivedFailures.add(messages.size());
      // Raft sends again whatever matters; its limits of messages in flight make this rare.
      LOG.debug("inbox full: dropped {} messages of {}", messages.size(), network.name(memberId));
    }
  }

  /** Ends the stream because another process sends as this member from now on. */
  void replaced(String reason) {
    if (!isEnded()) {
      network
          .warnings()
          .warn("closing the stream from member " + network.name(memberId) + ": " + reason);
      boolean dead = seemsDead();
      refuse(PeerEndpoint.refusal(Refusal.TWICE, reason));
      if (dead) {
        request.connection().close();
      }
    }
  }

  private void malformed(String what) {
    network.warnings().warn("refused a peer stream: " + what);
    refuse(PeerEndpoint.refusal(Refusal.MALFORMED, what));
  }

  private void refuse(PeerWelcome refusal) {
    end();
    PeerGrpc.respond(() -> request.response().end(refusal));
  }

  private void end() {
    markEnded();
    if (greeted) {
      endpoint.streamEnded(memberId, this);
    }
  }
}
