package io.mooring.peer;

import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferHeader;
import io.mooring.api.internalpb.TransferResponse;
import io.mooring.eventloop.Loop;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.raft.core.Message;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.GrpcReadStream;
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
  private final TransferCall<TransferFrame, TransferResponse> call;
  private final GrpcReadStream<TransferFrame> request;
  private final SnapshotSink sink;

  /** Expires if the sender disappears. A live sender keeps sending chunks or pings. */
  private final LivenessTimer liveness;

  /** The snapshot and its meter; null before the header. */
  private SnapshotSink.@Nullable Incoming incoming;

  private PeerMeter.@Nullable SnapshotMeter meter;

  /** The sender; 0 before the header. */
  private long memberId;

  private long startedNs;
  private long loadedChunks;
  private boolean lastChunkLoaded;
  private boolean ended;

  SnapshotReceiver(
      PeerNetwork network,
      TransferCall<TransferFrame, TransferResponse> call,
      GrpcReadStream<TransferFrame> request,
      SnapshotSink sink) {
    this.network = network;
    this.loop = network.peerLoop();
    this.call = call;
    this.request = request;
    this.sink = sink;
    this.liveness =
        new LivenessTimer(network.config().streamTimeoutNs(), network.config().pingIntervalNs());
  }

  void start() {
    request.pause();
    request.handler(this::onFrame);
    request.exceptionHandler(cause -> onInterrupted(cause.toString()));
    request.errorHandler(error -> onInterrupted(error.toString()));
    request.invalidMessageHandler(invalid -> reject(Rejection.MALFORMED, "unreadable frame"));
    request.endHandler(end -> onSenderFinished());
    NettyChannel.onBytesRead(call.connection(), liveness::reset);
    loop.timer(network.config().pingIntervalNs(), this::checkLiveness);
    request.fetch(1);
  }

  private void checkLiveness() {
    if (ended) {
      return;
    }
    if (liveness.tick()) {
      onInterrupted("the sender is unresponsive");
      call.connection().close();
    } else {
      // On a slow link, the sender's own pings are queued behind its chunks, so it gets no pongs.
      call.connection().ping(Buffer.buffer(new byte[SnapshotSender.PING_BYTES]));
      loop.timer(network.config().pingIntervalNs(), this::checkLiveness);
    }
  }

  private void onFrame(TransferFrame frame) {
    if (ended) {
      return;
    }
    switch (frame.getBodyCase()) {
      case HEADER -> handleHeader(frame.getHeader());
      case CHUNK -> handleChunk(frame.getChunk().toByteArray());
      case END -> onSenderFinished();
      case BODY_NOT_SET -> reject(Rejection.MALFORMED, "an empty frame");
    }
  }

  private void handleHeader(TransferHeader header) {
    if (incoming != null) {
      reject(Rejection.MALFORMED, "a second header");
      return;
    }
    GreetingResponse welcome = network.checkGreeting(header.getGreeting());
    if (welcome.getRejection() != Rejection.NONE) {
      reject(welcome.getRejection(), welcome.getText());
      return;
    }
    network.addGuest(header.getGreeting());
    memberId = header.getGreeting().getFrom();
    Message message = network.decode(header.getSnapshot(), memberId);
    if (!(message instanceof Message.InstallSnapshot snapshot) || !isExpected(snapshot)) {
      reject(Rejection.MALFORMED, "the header does not describe a snapshot for this member");
      return;
    }
    loadedChunks = header.getFirstChunk();
    incoming =
        sink.begin(
            loop,
            new SnapshotSink.Header(
                snapshot, header.getMinBytes(), header.getTransferId(), loadedChunks));
    if (incoming == null) {
      reject(
          Rejection.NONE,
          loadedChunks == 0
              ? "another snapshot is being received or installed"
              : "the snapshot can no longer be resumed");
      return;
    }
    startedNs = loop.nowNs();
    meter = network.meter(memberId).snapshotsReceived;
    meter.recordStart();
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

  private void handleChunk(byte[] bytes) {
    SnapshotSink.Incoming target = incoming;
    if (target == null || lastChunkLoaded) {
      reject(Rejection.MALFORMED, "a chunk before the header or after the last chunk");
      return;
    }
    if (meter != null) {
      meter.bytes.add(bytes.length);
    }
    target
        .loadChunk(bytes)
        .onSuccess(last -> onChunkLoaded(target, last))
        .onFailure(cause -> reject(Rejection.NONE, String.valueOf(cause.getMessage())));
  }

  private void onChunkLoaded(SnapshotSink.Incoming target, boolean last) {
    if (ended) {
      return;
    }
    lastChunkLoaded = last;
    loadedChunks++;
    if (!last) {
      TransferResponse acknowledgement =
          TransferResponse.newBuilder().setLoadedChunks(loadedChunks).build();
      PeerGrpc.respond(() -> call.out().write(acknowledgement));
    }
    request.fetch(1);
    if (last) {
      target
          .install()
          .onSuccess(this::onInstallFinished)
          .onFailure(cause -> reject(Rejection.NONE, String.valueOf(cause.getMessage())));
    }
  }

  private void onInstallFinished(boolean installed) {
    if (!ended) {
      end(installed);
      String text = installed ? "installed" : "not needed, or installing it failed";
      respond(TransferResponse.newBuilder().setInstalled(installed).setText(text).build());
    }
  }

  /** Called for the end frame that follows the last chunk, and when the stream ends. */
  private void onSenderFinished() {
    if (!lastChunkLoaded) {
      reject(Rejection.MALFORMED, "the stream ended before the last chunk");
    }
  }

  private void onInterrupted(String reason) {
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

  private void reject(Rejection rejection, String text) {
    if (!ended) {
      LOG.warn("rejected the Raft snapshot from member {}: {}", network.name(memberId), text);
      abandon();
      respond(TransferResponse.newBuilder().setRejection(rejection).setText(text).build());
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
      meter.recordEnd(installed, loop.nowNs() - startedNs);
    }
  }

  private void respond(TransferResponse response) {
    PeerGrpc.respond(() -> call.out().end(response));
  }
}
