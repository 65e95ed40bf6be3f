package io.mooring.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.TransferEnd;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferHeader;
import io.mooring.api.internalpb.TransferResponse;
import io.mooring.api.util.ReplicaIds;
import io.mooring.eventloop.Loop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.server.GrpcServerRequest;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Raft snapshots to other members: at most one per member and {@link
 * #MAX_CONCURRENT_TRANSFERS} concurrently, with the rest queued. Confined to the peer event loop.
 *
 * <p>Members go first. Transfers to read replicas start over once no member needs a snapshot, so
 * that they take none of its bandwidth (R39). A retry runs alongside them instead, in addition to
 * the limit, or a member that keeps rejecting its snapshot would never let them finish.
 *
 * <p>When a transfer ends, Raft requests a new snapshot on the next heartbeat. A failure is
 * therefore reported to Raft only after a delay, which doubles each time. Otherwise a member with a
 * full disk would be sent snapshots continuously.
 */
final class SnapshotSender {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

  /** Each transfer keeps a read view of the engine open and consumes disk and network bandwidth. */
  static final int MAX_CONCURRENT_TRANSFERS = 2;

  /** The maximum backoff, as a multiple of the link timeout: 32 s with the default settings. */
  private static final int MAX_DELAY_FACTOR = 16;

  private static final int STREAM_QUEUE_BYTES = 1 << 20;
  static final int PING_BYTES = 8;

  private final PeerNetwork network;
  private final Loop loop;
  private final PeerConfig config;
  private final PeerWarnings warnings;
  private final ArrayDeque<Request> waiting = new ArrayDeque<>();
  private final Map<Long, Transfer> running = new HashMap<>();

  /** Failed requests whose completion callback has not run yet. */
  private final Map<Long, Request> failed = new HashMap<>();

  /** The backoff for each member whose last transfer failed. */
  private final Map<Long, Backoff> backoffs = new HashMap<>();

  private boolean closed;

  /** A snapshot requested by Raft or for a repair. There is at most one per member. */
  private record Request(
      long memberId, long term, List<URI> urls, SnapshotSource source, Runnable onFinished) {
    boolean isForReplica() {
      return ReplicaIds.isReplica(memberId);
    }
  }

  SnapshotSender(PeerNetwork network) {
    this.network = network;
    this.loop = network.peerLoop();
    this.warnings = new PeerWarnings(loop);
    this.config = network.config();
  }

  /** Starts or queues a transfer; see {@link PeerNetwork#sendSnapshot}. */
  void send(long memberId, long term, SnapshotSource source, Runnable onFinished) {
    List<URI> urls = ReplicaIds.isReplica(memberId) ? List.of() : network.callUrls(memberId);
    if (closed || urls == null) {
      onFinished.run();
      return;
    }
    // Any earlier request is from an earlier term, or the member no longer needs that snapshot.
    cancel(memberId, "superseded by a newer snapshot");
    waiting.add(new Request(memberId, term, urls, source, onFinished));
    startQueuedTransfers();
  }

  /**
   * See {@link PeerNetwork#sendForRepair}. Never supersedes a transfer, because Raft may be waiting
   * for it.
   */
  boolean sendForRepair(long memberId, SnapshotSource source) {
    if (!isSending(memberId) && !failed.containsKey(memberId)) {
      send(memberId, PeerNetwork.REPAIR_TERM, source, () -> {});
    }
    return isSending(memberId);
  }

  private boolean isSending(long memberId) {
    return running.containsKey(memberId)
        || waiting.stream().anyMatch(request -> request.memberId == memberId);
  }

  /** Cancels the transfers to all members except the given ones. */
  void retainMembers(Set<Long> members) {
    Set<Long> removed = new HashSet<>(running.keySet());
    waiting.forEach(request -> removed.add(request.memberId));
    removed.addAll(failed.keySet());
    removed.removeAll(members);
    backoffs.keySet().retainAll(members);
    // Raft forgets a removed member, but may not notice that a read replica has reconnected.
    List<Request> ofReplicas =
        Stream.of(
                running.values().stream().map(it -> it.request),
                waiting.stream(),
                failed.values().stream())
            .flatMap(requests -> requests)
            .filter(request -> request.isForReplica() && removed.contains(request.memberId))
            .toList();
    removed.forEach(memberId -> cancel(memberId, "it has left the cluster"));
    ofReplicas.forEach(request -> request.onFinished.run());
    startQueuedTransfers();
  }

  /** Cancels all transfers without running their callbacks, since Raft no longer waits for them. */
  void cancelAll(String reason) {
    waiting.clear();
    failed.clear();
    backoffs.clear();
    running.values().forEach(transfer -> transfer.cancel(reason));
    running.clear();
  }

  void close() {
    closed = true;
    cancelAll("this member is shutting down");
  }

  private void cancel(long memberId, String reason) {
    waiting.removeIf(request -> request.memberId == memberId);
    failed.remove(memberId);
    Transfer transfer = running.remove(memberId);
    if (transfer != null) {
      transfer.cancel(reason);
    }
  }

  private void startQueuedTransfers() {
    boolean memberNeedsOne =
        Stream.concat(waiting.stream(), running.values().stream().map(it -> it.request))
            .anyMatch(
                request -> !request.isForReplica() && !backoffs.containsKey(request.memberId));
    for (Transfer transfer : List.copyOf(running.values())) {
      if (memberNeedsOne && transfer.request.isForReplica()) {
        cancel(transfer.request.memberId, "a member needs one first");
        waiting.addFirst(transfer.request);
      }
    }
    for (Request request : List.copyOf(waiting)) {
      boolean mayStart =
          request.isForReplica()
              ? !memberNeedsOne && running.size() < MAX_CONCURRENT_TRANSFERS
              : runningToMembers() < MAX_CONCURRENT_TRANSFERS;
      if (!closed && mayStart && waiting.remove(request)) {
        Transfer transfer = new Transfer(request);
        running.put(request.memberId, transfer);
        transfer.start();
      }
    }
  }

  private long runningToMembers() {
    return running.values().stream().filter(transfer -> !transfer.request.isForReplica()).count();
  }

  /** Passes a read replica's call to the transfer that is waiting for it, or closes it. */
  void onFetch(GrpcServerRequest<TransferResponse, TransferFrame> call) {
    call.exceptionHandler(cause -> call.connection().close());
    call.handler(first -> {
      PeerGreeting greeting = first.getGreeting();
      Transfer transfer = running.get(greeting.getFrom());
      Transfer.Connection waitingForCall = transfer == null ? null : transfer.connection;
      if (waitingForCall != null
          && waitingForCall.stream == null
          && network.isAcceptedReplica(greeting)) {
        waitingForCall.onConnected(TransferCall.accepted(call));
      } else {
        call.connection().close();
      }
    });
  }

  private void onTransferEnded(Request request, boolean installed) {
    long memberId = request.memberId;
    running.remove(memberId);
    if (installed) {
      backoffs.remove(memberId);
      request.onFinished.run();
    } else {
      failed.put(memberId, request);
      long delayNs = backoffs.computeIfAbsent(memberId, id -> newBackoff()).nextDelayNs();
      loop.timer(delayNs, () -> reportFailed(request));
    }
    startQueuedTransfers();
  }

  private void reportFailed(Request request) {
    if (failed.remove(request.memberId, request)) {
      request.onFinished.run();
    }
  }

  private Backoff newBackoff() {
    return new Backoff(
        config.linkTimeoutNs(), MAX_DELAY_FACTOR * config.linkTimeoutNs(), network.random());
  }

  /**
   * One snapshot transfer. It uses its own connection, so that heartbeats never wait behind it. If
   * the connection breaks, the transfer reconnects once per ping interval and resumes at the first
   * unacknowledged chunk. It gives up after the stall timeout.
   */
  private final class Transfer {

    private final Request request;
    private final String memberName;
    private final PeerMeter.SnapshotMeter meter;
    private final long id = network.random().nextLong();
    private final ChunkWindow window = new ChunkWindow();

    /** Expires when the receiver stops accepting chunks, or reconnecting keeps failing. */
    private final LivenessTimer stallTimer =
        new LivenessTimer(config.snapshotStallTimeoutNs(), config.pingIntervalNs());

    private SnapshotSource.@Nullable Outgoing snapshot;

    /** Null between connections and after the transfer ends. */
    private @Nullable Connection connection;

    private boolean reading;
    private boolean lastChunkRead;
    private boolean ended;
    private long startedNs;
    private long sentBytes;

    Transfer(Request request) {
      this.request = request;
      this.memberName = network.name(request.memberId);
      this.meter = network.meter(request.memberId).snapshotsSent;
    }

    void start() {
      startedNs = loop.nowNs();
      meter.recordStart();
      tick();
    }

    /** Stops the transfer without running its completion callback. */
    void cancel(String reason) {
      if (!ended) {
        LOG.warn("stopped sending a Raft snapshot to member {}: {}", memberName, reason);
        end(false);
      }
    }

    private void tick() {
      if (ended) {
        return;
      }
      loop.timer(config.pingIntervalNs(), this::tick);
      Connection current = connection;
      if ((current == null || current.isBlocked()) && stallTimer.tick()) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(config.snapshotStallTimeoutNs());
        fail("no progress for " + seconds + " s");
      } else if (current == null) {
        connection = new Connection();
        connection.open();
      } else {
        current.ping();
      }
    }

    /** Opens the snapshot, unless it was already opened for an earlier connection. */
    private Future<SnapshotSource.Outgoing> openSnapshot() {
      if (snapshot != null) {
        return Future.succeededFuture(snapshot);
      }
      return request
          .source
          .open(loop)
          .onFailure(this::onReadFailed)
          .onSuccess(opened -> {
            if (ended) {
              opened.close();
            } else {
              snapshot = opened;
            }
          });
    }

    private void readNext() {
      SnapshotSource.Outgoing from = snapshot;
      if (reading || from == null || window.isFull()) {
        return;
      }
      reading = true;
      from.next().onFailure(this::onReadFailed).onSuccess(this::onChunkRead);
    }

    private void onChunkRead(byte @Nullable [] chunk) {
      reading = false;
      stallTimer.reset();
      if (chunk == null) {
        lastChunkRead = true;
        closeSnapshot();
      } else {
        window.add(chunk);
      }
      if (connection != null) {
        connection.sendChunks();
      }
    }

    private void onReadFailed(Throwable cause) {
      fail("failed to read this member's state: " + cause.getMessage());
    }

    private void onInstalled() {
      LOG.info("member {} installed the Raft snapshot ({} bytes)", memberName, sentBytes);
      end(true);
      onTransferEnded(request, true);
    }

    private void fail(@Nullable String reason) {
      if (!ended) {
        LOG.warn("member {} did not install the Raft snapshot: {}", memberName, reason);
        end(false);
        onTransferEnded(request, false);
      }
    }

    private void end(boolean installed) {
      ended = true;
      meter.recordEnd(installed, loop.nowNs() - startedNs);
      closeSnapshot();
      if (connection != null) {
        connection.close();
      }
    }

    private void closeSnapshot() {
      if (snapshot != null) {
        snapshot.close();
      }
    }

    /** One connection of the transfer, carrying a single stream. Ignores all events once closed. */
    private final class Connection {

      private final PeerClient client = network.newClient(warnings);

      /** Expires when nothing arrives from the receiver. */
      private final LivenessTimer liveness =
          new LivenessTimer(config.streamTimeoutNs(), config.pingIntervalNs());

      private @Nullable TransferCall<TransferResponse, TransferFrame> stream;
      private boolean headerSent;
      private boolean endSent;
      private boolean delivered;

      void open() {
        if (request.isForReplica()) {
          network.announceSnapshot(request.memberId);
          loop.timer(config.streamTimeoutNs(), this::onFetchOverdue);
          return;
        }
        // The member may have moved since the last connection.
        List<URI> urls =
            Objects.requireNonNullElse(network.callUrls(request.memberId), request.urls);
        client
            .request(urls, PeerGrpc.clientMethod(PeerGrpc.TRANSFER))
            .onFailure(cause ->
                onConnectionFailed(
                    "it cannot be reached at " + urls + ": " + ConnectFailure.reason(cause)))
            .onSuccess(call -> onConnected(TransferCall.dialed(call)));
      }

      private void onFetchOverdue() {
        if (stream == null) {
          onConnectionFailed("it did not connect to fetch the snapshot");
        }
      }

      private void onConnected(TransferCall<TransferResponse, TransferFrame> call) {
        if (isClosed()) {
          call.out().cancel();
          return;
        }
        stream = call;
        NettyChannel.onBytesRead(call.connection(), liveness::reset);
        call.out().setWriteQueueMaxSize(STREAM_QUEUE_BYTES);
        call.out().exceptionHandler(cause -> onConnectionFailed(cause.getMessage()));
        openSnapshot().onSuccess(opened -> sendHeader(call, opened));
      }

      private void sendHeader(
          TransferCall<TransferResponse, TransferFrame> call, SnapshotSource.Outgoing opened) {
        if (isClosed()) {
          return;
        }
        long firstChunk = window.rewind();
        LOG.info(
            "sending the Raft snapshot at {} to member {}, starting with chunk {}",
            opened.metadata().last(),
            memberName,
            firstChunk);
        call.in()
            .onFailure(cause -> onConnectionFailed(cause.getMessage()))
            .onSuccess(response -> {
              response.handler(this::onResponse);
              response.exceptionHandler(cause -> onConnectionFailed(cause.getMessage()));
              response.endHandler(end -> onConnectionFailed("it closed the stream"));
            });
        PeerIdentity self = network.self();
        Message message =
            new Message.InstallSnapshot(
                self.memberId(), request.memberId, request.term, opened.metadata());
        TransferHeader.Builder header =
            TransferHeader.newBuilder()
                .setGreeting(network.streamGreeting(request.memberId))
                .setSnapshot(MessageCodec.encode(message))
                .setMinBytes(opened.minBytes())
                .setTransferId(id)
                .setFirstChunk(firstChunk);
        write(call, TransferFrame.newBuilder().setHeader(header));
        headerSent = true;
        // A write can invoke this handler before its own frame is sent. Use a separate task, or the
        // next chunk would overtake that frame.
        call.out().drainHandler(ready -> loop.execute(this::sendChunks));
        sendChunks();
      }

      /**
       * Sends the window's chunks until the connection is full, or reads another if none is left.
       */
      void sendChunks() {
        TransferCall<TransferResponse, TransferFrame> call = stream;
        while (call != null
            && headerSent
            && !endSent
            && !isClosed()
            && !call.out().writeQueueFull()) {
          byte[] chunk = window.poll();
          if (chunk != null) {
            sentBytes += chunk.length;
            meter.bytes.add(chunk.length);
            write(
                call, TransferFrame.newBuilder().setChunk(UnsafeByteOperations.unsafeWrap(chunk)));
          } else if (lastChunkRead) {
            endSent = true;
            // The stream itself stays open until the response arrives.
            write(call, TransferFrame.newBuilder().setEnd(TransferEnd.getDefaultInstance()))
                .onSuccess(written -> delivered = true);
          } else {
            readNext();
            return;
          }
        }
      }

      private Future<Void> write(
          TransferCall<TransferResponse, TransferFrame> call, TransferFrame.Builder frame) {
        return call.out()
            .write(frame.build())
            .onFailure(cause -> onConnectionFailed(cause.getMessage()));
      }

      private void onResponse(TransferResponse answer) {
        if (isClosed()) {
          return;
        }
        if (answer.getLoadedChunks() > 0) {
          window.acknowledge(answer.getLoadedChunks());
          stallTimer.reset();
          sendChunks();
        } else if (answer.getInstalled()) {
          onInstalled();
        } else {
          request.source.onRejected();
          fail("it responded: " + answer.getText());
        }
      }

      /**
       * Whether the transfer is waiting for the network or the receiver. Time spent reading the
       * local disk, or waiting for the receiver to install the snapshot, is not limited.
       */
      boolean isBlocked() {
        if (stream == null) {
          return window.isResumable(); // the connect timeout limits the first attempt
        }
        return endSent ? !delivered : stream.out().writeQueueFull() || window.isFull();
      }

      /** Pings detect a receiver that has disappeared, as they do on a {@link PeerLink}. */
      void ping() {
        if (stream == null) {
          return;
        }
        if (liveness.tick()) {
          onConnectionFailed("it is not responding");
        } else {
          stream.connection().ping(Buffer.buffer(new byte[PING_BYTES]));
        }
      }

      private void onConnectionFailed(@Nullable String reason) {
        if (isClosed()) {
          return;
        }
        if (!window.isResumable()) {
          fail(reason);
          return;
        }
        if (headerSent) {
          LOG.warn(
              "the Raft snapshot transfer to member {} was interrupted and will be resumed: {}",
              memberName,
              reason);
        }
        close();
      }

      private boolean isClosed() {
        return connection != this;
      }

      void close() {
        connection = null;
        if (stream != null) {
          stream.connection().close();
        }
        client.close();
      }
    }
  }
}
