package io.mooring.peer;

import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
import io.mooring.api.internalpb.TransferAnswer;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferHeader;
import io.mooring.eventloop.Loop;
import io.mooring.raft.core.Message;
import io.vertx.grpc.server.GrpcServerRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives a Raft snapshot from another member: a header followed by chunks. It fetches a chunk
 * only after loading the previous one, so a slow disk applies backpressure to the sender instead of
 * filling the heap. It acknowledges every chunk except the last; see {@link ChunkWindow}. Confined
 * to the peer event loop.
 */
final class SnapshotReceiver {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceiver.class);

  private final PeerNetwork network;
  private final Loop loop;
  private final GrpcServerRequest<TransferFrame, TransferAnswer> request;
  private final SnapshotSink sink;

  /** Expires if the sender disappears. A live sender keeps pinging. */
  private final LivenessTimer liveness;

  /** The snapshot and its meter; null before the header. */
  private SnapshotSink.@Nullable Incoming incoming;

  private PeerMeter.@Nullable SnapshotMeter meter;

  /** The sender; 0 before the header. */
  private long memberId;

  private long startedNs;
  private long loadedChunks;
  private boolean complete;
  private boolean ended;

  SnapshotReceiver(
      PeerNetwork network,
      GrpcServerRequest<TransferFrame, TransferAnswer> request,
      SnapshotSink sink) {
    this.network = network;
    this.loop = network.peerLoop();
    this.request = request;
    this.sink = sink;
    this.liveness =
        new LivenessTimer(network.config().streamTimeoutNs(), network.config().pingIntervalNs());
  }

  void start() {
    request.pause();
    request.handler(this::received);
    request.exceptionHandler(cause -> broken(cause.toString()));
    request.errorHandler(error -> broken(error.toString()));
    request.invalidMessageHandler(invalid -> reject(Refusal.MALFORMED, "unreadable frame"));
    request.endHandler(end -> senderFinished());
    request.connection().pingHandler(ping -> liveness.reset());
    loop.timer(network.config().pingIntervalNs(), this::checkLiveness);
    request.fetch(1);
  }

  private void checkLiveness() {
    if (ended) {
      return;
    }
    if (liveness.tick()) {
      broken("the sender is unresponsive");
      request.connection().close();
    } else {
      loop.timer(network.config().pingIntervalNs(), this::checkLiveness);
    }
  }

  private void received(TransferFrame frame) {
    if (ended) {
      return;
    }
    liveness.reset();
    switch (frame.getBodyCase()) {
      case HEADER -> header(frame.getHeader());
      case CHUNK -> chunk(frame.getChunk().toByteArray());
      case END -> senderFinished();
      case BODY_NOT_SET -> reject(Refusal.MALFORMED, "an empty frame");
    }
  }

  private void header(TransferHeader header) {
    if (incoming != null) {
      reject(Refusal.MALFORMED, "a second header");
      return;
    }
    PeerWelcome welcome = network.checkGreeting(header.getGreeting());
    if (welcome.getRefusal() != Refusal.NONE) {
      reject(welcome.getRefusal(), welcome.getText());
      return;
    }
    network.addGuest(header.getGreeting());
    memberId = header.getGreeting().getFrom();
    Message message = network.decode(header.getSnapshot(), memberId);
    if (!(message instanceof Message.InstallSnapshot snapshot) || !isExpected(snapshot)) {
      reject(Refusal.MALFORMED, "the header does not describe a snapshot for this member");
      return;
    }
    loadedChunks = header.getFirstChunk();
    incoming =
        sink.begin(
            loop,
            new SnapshotSink.Header(
                snapshot, header.getLeastBytes(), header.getTransferId(), loadedChunks));
    if (incoming == null) {
      reject(
          Refusal.NONE,
          loadedChunks == 0
              ? "another snapshot is being received or installed"
              : "the snapshot can no longer be resumed");
      return;
    }
    startedNs = loop.nowNs();
    meter = network.meter(memberId).snapshotsReceived;
    meter.started();
    LOG.info(
        "receiving a Raft snapshot from member {} at {}, starting with chunk {}",
        network.name(memberId),
        snapshot.metadata().last(),
        loadedChunks);
    request.fetch(1);
  }

  /**
   * A member in repair mode rejects regular Raft snapshots, because their sender has not compared
   * the two members' histories.
   */
  private boolean isExpected(Message.InstallSnapshot snapshot) {
    return network.isRepairing()
        ? snapshot.term() == PeerNetwork.REPAIR_TERM
        : snapshot.isWellFormed();
  }

  private void chunk(byte[] bytes) {
    SnapshotSink.Incoming target = incoming;
    if (target == null || complete) {
      reject(Refusal.MALFORMED, "a chunk before the header or after the last chunk");
      return;
    }
    if (meter != null) {
      meter.bytes.add(bytes.length);
    }
    target
        .chunk(bytes)
        .onSuccess(last -> loaded(target, last))
        .onFailure(cause -> reject(Refusal.NONE, String.valueOf(cause.getMessage())));
  }

  private void loaded(SnapshotSink.Incoming target, boolean last) {
    if (ended) {
      return;
    }
    complete = last;
    loadedChunks++;
    if (!last) {
      TransferAnswer acknowledgement =
          TransferAnswer.newBuilder().setLoadedChunks(loadedChunks).build();
      PeerGrpc.respond(() -> request.response().write(acknowledgement));
    }
    request.fetch(1);
    if (last) {
      target
          .install()
          .onSuccess(this::installed)
          .onFailure(cause -> reject(Refusal.NONE, String.valueOf(cause.getMessage())));
    }
  }

  private void installed(boolean installed) {
    if (!ended) {
      end(installed);
      String text = installed ? "installed" : "not needed, or installing it failed";
      respond(TransferAnswer.newBuilder().setInstalled(installed).setText(text).build());
    }
  }

  /** Called for the end frame that follows the last chunk, and when the stream ends. */
  private void senderFinished() {
    if (!complete) {
      reject(Refusal.MALFORMED, "the stream ended before the last chunk");
    }
  }

  private void broken(String reason) {
    if (!ended) {
      end(false);
      if (incoming != null) {
        LOG.warn(
            "the Raft snapshot transfer from member {} was interrupted: {}",
            network.name(memberId),
            reason);
        incoming.suspend();
      }
    }
  }

  private void reject(Refusal rejection, String text) {
    if (!ended) {
      LOG.warn("rejected the Raft snapshot from member {}: {}", network.name(memberId), text);
      abandon();
      respond(TransferAnswer.newBuilder().setRefusal(rejection).setText(text).build());
    }
  }

  private void abandon() {
    end(false);
    if (incoming != null) {
      incoming.abandon();
    }
  }

  private void end(boolean installed) {
    ended = true;
    if (meter != null) {
      meter.ended(installed, loop.nowNs() - startedNs);
    }
  }

  private void respond(TransferAnswer response) {
    PeerGrpc.respond(() -> request.response().end(response));
  }
}
