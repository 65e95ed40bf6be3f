package io.mooring.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.internalpb.TransferAnswer;
import io.mooring.api.internalpb.TransferEnd;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferHeader;
import io.mooring.eventloop.Loop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.client.GrpcClientRequest;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots of this member's state to other members: at most one to each, {@link
 * #MAX_RUNNING} at a time, the others wait in a queue. Confined to the peer loop.
 *
 * <p>Raft requests a new snapshot with the next heartbeat after one has ended. The end of a failed
 * transfer is therefore reported after a delay that doubles with each failure; otherwise a member
 * whose disk is full would receive snapshots all the time.
 */
final class SnapshotSender {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

  /** Each transfer keeps an engine snapshot open and uses a share of disk and network. */
  static final int MAX_RUNNING = 2;

  /** Longest delay after failures, as a multiple of the link timeout: 32 s in production. */
  private static final int MAX_DELAY_FACTOR = 16;

  private static final int STREAM_QUEUE_BYTES = 1 << 20;
  private static final int PING_BYTES = 8;

  private final PeerNetwork network;
  private final Loop loop;
  private final PeerConfig config;
  private final PeerWarnings warnings;
  private final ArrayDeque<Request> waiting = new ArrayDeque<>();
  private final Map<Long, Transfer> running = new HashMap<>();

  /** Failed requests whose end has not been reported yet. */
  private final Map<Long, Request> failed = new HashMap<>();

  /** Delays of the members whose last transfer failed. */
  private final Map<Long, Backoff> backoffs = new HashMap<>();

  private boolean closed;

  /** A snapshot that Raft or a repair has requested. There is at most one for each member. */
  private record Request(
      long memberId, long term, List<URI> urls, SnapshotSource source, Runnable ended) {}

  SnapshotSender(PeerNetwork network) {
    this.network = network;
    this.loop = network.peerLoop();
    this.warnings = new PeerWarnings(loop);
    this.config = network.config();
  }

  /** Starts or queues a transfer; see {@link PeerNetwork#sendSnapshot}. */
  void send(long memberId, long term, SnapshotSource source, Runnable ended) {
    List<URI> urls = network.callUrls(memberId);
    if (closed || urls == null) {
      ended.run();
      return;
    }
    // An earlier request belongs to an earlier term, or the member no longer needs its snapshot.
    cancel(memberId, "superseded by a newer snapshot");
    waiting.add(new Request(memberId, term, urls, source, ended));
    startWaiting();
  }

  /**
   * See {@link PeerNetwork#sendForRepair}. It replaces no transfer, since Raft may wait for that.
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

  /** Cancels the transfers to all other members than these. */
  void retainMembers(Set<Long> members) {
    Set<Long> removed = new HashSet<>(running.keySet());
    waiting.forEach(request -> removed.add(request.memberId));
    removed.addAll(failed.keySet());
    removed.removeAll(members);
    backoffs.keySet().retainAll(members);
    removed.forEach(memberId -> cancel(memberId, "the member was removed"));
    startWaiting();
  }

  /** Cancels all transfers without reporting their end: Raft no longer waits for them. */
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

  private void startWaiting() {
    while (!closed && running.size() < MAX_RUNNING && !waiting.isEmpty()) {
      Request request = waiting.remove();
      Transfer transfer = new Transfer(request);
      running.put(request.memberId, transfer);
      transfer.start();
    }
  }

  private void transferEnded(Request request, boolean installed) {
    long memberId = request.memberId;
    running.remove(memberId);
    if (installed) {
      backoffs.remove(memberId);
      request.ended.run();
    } else {
      failed.put(memberId, request);
      long delayNs = backoffs.computeIfAbsent(memberId, id -> newBackoff()).nextDelayNs();
      loop.timer(delayNs, () -> reportFailed(request));
    }
    startWaiting();
  }

  private void reportFailed(Request request) {
    if (failed.remove(request.memberId, request)) {
      request.ended.run();
    }
  }

  private Backoff newBackoff() {
    return new Backoff(
        config.linkTimeoutNs(), MAX_DELAY_FACTOR * config.linkTimeoutNs(), network.random());
  }

  /**
   * One transfer. It has a connection of its own, because heartbeats must not wait behind it. When
   * the connection breaks, the transfer opens another one with each ping interval and continues at
   * the first chunk that is not acknowledged. It gives up after the stall timeout.
   */
  private final class Transfer {

    private final Request request;
    private final String name;
    private final PeerMeter.SnapshotMeter meter;
    private final long id = network.random().nextLong();
    private final ChunkWindow window = new ChunkWindow();

    /** Expires when the receiver takes no more of the snapshot, or cannot be reached again. */
    private final LivenessTimer progress =
        new LivenessTimer(config.snapshotStallTimeoutNs(), config.pingIntervalNs());

    private SnapshotSource.@Nullable Opened snapshot;

    /** Null between two connections, and after the end. */
    private @Nullable Connection connection;

    private boolean reading;
    private boolean lastChunkRead;
    private boolean ended;
    private long startedNs;
    private long sentBytes;

    Transfer(Request request) {
      this.request = request;
      this.name = network.name(request.memberId);
      this.meter = network.meter(request.memberId).snapshotsSent;
    }

    void start() {
      startedNs = loop.nowNs();
      meter.started();
      tick();
    }

    /** Stops without reporting the end. */
    void cancel(String reason) {
      if (!ended) {
        LOG.warn("stopped sending a Raft snapshot to member {}: {}", name, reason);
        end(false);
      }
    }

    private void tick() {
      if (ended) {
        return;
      }
      loop.timer(config.pingIntervalNs(), this::tick);
      Connection current = connection;
      if ((current == null || current.isBlocked()) && progress.tick()) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(config.snapshotStallTimeoutNs());
        fail("no progress for " + seconds + " s");
      } else if (current == null) {
        connection = new Connection();
        connection.open();
      } else {
        current.ping();
      }
    }

    /** Takes the snapshot, unless an earlier connection has done so. */
    private Future<SnapshotSource.Opened> openSnapshot() {
      if (snapshot != null) {
        return Future.succeededFuture(snapshot);
      }
      return request
          .source
          .open(loop)
          .onFailure(this::readFailed)
          .onSuccess(
              opened -> {
                if (ended) {
                  opened.close();
                } else {
                  snapshot = opened;
                }
              });
    }

    private void readNext() {
      SnapshotSource.Opened from = snapshot;
      if (reading || from == null || window.isFull()) {
        return;
      }
      reading = true;
      from.next().onFailure(this::readFailed).onSuccess(this::read);
    }

    private void read(byte @Nullable [] chunk) {
      reading = false;
      progress.reset();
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

    private void readFailed(Throwable cause) {
      fail("failed to read this member's state: " + cause.getMessage());
    }

    private void installed() {
      LOG.info("member {} installed the Raft snapshot ({} bytes)", name, sentBytes);
      end(true);
      transferEnded(request, true);
    }

    private void fail(@Nullable String reason) {
      if (!ended) {
        LOG.warn("member {} did not install the Raft snapshot: {}", name, reason);
        end(false);
        transferEnded(request, false);
      }
    }

    private void end(boolean installed) {
      ended = true;
      meter.ended(installed, loop.nowNs() - startedNs);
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

    /** One connection of the transfer, with one stream. It ignores all events once it is closed. */
    private final class Connection {

      private final PeerClient client = network.newClient(warnings);

      /** Expires when the receiver no longer answers pings. */
      private final LivenessTimer liveness =
          new LivenessTimer(config.streamTimeoutNs(), config.pingIntervalNs());

      private @Nullable GrpcClientRequest<TransferFrame, TransferAnswer> stream;
      private boolean headerSent;
      private boolean endSent;
      private boolean delivered;

      void open() {
        // The member may have moved since the last connection.
        List<URI> urls =
            Objects.requireNonNullElse(network.callUrls(request.memberId), request.urls);
        connect(urls, 0)
            .onFailure(
                cause ->
                    broken("it cannot be reached at " + urls + ": " + ConnectFailure.reason(cause)))
            .onSuccess(this::connected);
      }

      /** Connects to the first URL that accepts the connection. */
      private Future<GrpcClientRequest<TransferFrame, TransferAnswer>> connect(
          List<URI> urls, int urlIndex) {
        Future<GrpcClientRequest<TransferFrame, TransferAnswer>> connecting =
            client.request(urls.get(urlIndex), PeerGrpc.client(PeerGrpc.TRANSFER));
        return urlIndex + 1 < urls.size()
            ? connecting.recover(cause -> connect(urls, urlIndex + 1))
            : connecting;
      }

      private void connected(GrpcClientRequest<TransferFrame, TransferAnswer> to) {
        if (isClosed()) {
          to.cancel();
          return;
        }
        stream = to;
        to.setWriteQueueMaxSize(STREAM_QUEUE_BYTES);
        to.exceptionHandler(cause -> broken(cause.getMessage()));
        openSnapshot().onSuccess(opened -> sendHeader(to, opened));
      }

      private void sendHeader(
          GrpcClientRequest<TransferFrame, TransferAnswer> to, SnapshotSource.Opened opened) {
        if (isClosed()) {
          return;
        }
        long firstChunk = window.rewind();
        LOG.info(
            "sending the Raft snapshot at {} to member {}, starting with chunk {}",
            opened.metadata().last(),
            name,
            firstChunk);
        to.response()
            .onFailure(cause -> broken(cause.getMessage()))
            .onSuccess(
                response -> {
                  response.handler(this::answered);
                  response.exceptionHandler(cause -> broken(cause.getMessage()));
                  response.endHandler(end -> broken("it closed the stream"));
                });
        PeerIdentity self = network.self();
        Message message =
            new Message.InstallSnapshot(
                self.memberId(), request.memberId, request.term, opened.metadata());
        TransferHeader.Builder header =
            TransferHeader.newBuilder()
                .setGreeting(network.streamGreeting(request.memberId))
                .setSnapshot(MessageCodec.encode(message))
                .setLeastBytes(opened.leastBytes())
                .setTransferId(id)
                .setFirstChunk(firstChunk);
        write(to, TransferFrame.newBuilder().setHeader(header));
        headerSent = true;
        // A write may call this handler before its own frame is sent. Without a task of its own,
        // the next chunk would then precede that frame.
        to.drainHandler(ready -> loop.execute(this::sendChunks));
        sendChunks();
      }

      /** Sends what the window has and the connection takes, then reads one more chunk. */
      void sendChunks() {
        GrpcClientRequest<TransferFrame, TransferAnswer> to = stream;
        while (to != null && headerSent && !endSent && !isClosed() && !to.writeQueueFull()) {
          byte[] chunk = window.poll();
          if (chunk != null) {
            sentBytes += chunk.length;
            meter.bytes.add(chunk.length);
            write(to, TransferFrame.newBuilder().setChunk(UnsafeByteOperations.unsafeWrap(chunk)));
          } else if (lastChunkRead) {
            endSent = true;
            // The stream itself stays open until the answer is here.
            write(to, TransferFrame.newBuilder().setEnd(TransferEnd.getDefaultInstance()))
                .onSuccess(written -> delivered = true);
          } else {
            readNext();
            return;
          }
        }
      }

      private Future<Void> write(
          GrpcClientRequest<TransferFrame, TransferAnswer> to, TransferFrame.Builder frame) {
        return to.write(frame.build()).onFailure(cause -> broken(cause.getMessage()));
      }

      private void answered(TransferAnswer answer) {
        if (isClosed()) {
          return;
        }
        if (answer.getLoadedChunks() > 0) {
          window.acknowledge(answer.getLoadedChunks());
          progress.reset();
          sendChunks();
        } else if (answer.getInstalled()) {
          installed();
        } else {
          request.source.refused();
          fail("it responded: " + answer.getText());
        }
      }

      /**
       * There is no limit on the time that this member reads its disk, or the receiver installs.
       */
      boolean isBlocked() {
        if (stream == null) {
          return window.isResumable(); // the first attempt ends with the connect timeout
        }
        return endSent ? !delivered : stream.writeQueueFull() || window.isFull();
      }

      /** Pings detect a vanished receiver, as they do on a {@link PeerLink}. */
      void ping() {
        if (stream == null) {
          return;
        }
        if (liveness.tick()) {
          broken("it is not responding");
        } else {
          Buffer payload = Buffer.buffer(new byte[PING_BYTES]);
          stream.connection().ping(payload).onSuccess(pong -> liveness.reset());
        }
      }

      private void broken(@Nullable String reason) {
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
              name,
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
