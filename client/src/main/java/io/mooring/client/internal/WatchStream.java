package io.mooring.client.internal;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.MooringError;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.etcdserverpb.WatchCancelRequest;
import io.mooring.api.etcdserverpb.WatchProgressRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.netty.util.collection.LongObjectHashMap;
import io.vertx.grpc.common.GrpcStatus;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One stream shared by many watches. It routes each response, and each failure caused by a
 * particular watch, to that watch alone. Confined to the event loop.
 *
 * <p>A member accepts the watch IDs that the client proposes, and responds to create requests in
 * order. etcd's gRPC proxy does neither. Create requests are therefore sent one at a time until a
 * response carries the proposed ID, and a watch is always identified by the ID in its response.
 */
final class WatchStream implements StreamingCall.Observer<WatchResponse> {

  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4}).*");

  /**
   * The limit on outstanding create requests. After a reconnect, sending thousands together would
   * fill the heap.
   */
  private static final int MAX_PENDING_CREATES = 256;

  /** A watch on this stream, from its create request until it is canceled. */
  private static final class Entry {
    final Subscription watch;
    final int requestBytes;
    long id;

    /** How many progress requests had been sent when the member confirmed the watch. */
    long progressRequestsAtCreate;

    /** The member's revision when it confirmed the watch. */
    long createdAtRevision;

    Entry(Subscription watch, WatchRequest request) {
      this.watch = watch;
      requestBytes = request.getSerializedSize();
      id = request.getCreateRequest().getWatchId();
    }
  }

  private final WatchMultiplexer watches;
  private final Transport transport;
  private final StreamingCall<WatchRequest, WatchResponse> stream;
  private final Queue<Subscription> toCreate = new ArrayDeque<>();
  private final Queue<Entry> creating = new ArrayDeque<>();
  private final Map<Subscription, Entry> entries = new HashMap<>();
  private final LongObjectHashMap<Entry> confirmed = new LongObjectHashMap<>();

  /** Whether the server has accepted a proposed ID, which a member does and a proxy does not. */
  private boolean acceptsProposedIds;

  private long lastId;
  private long progressRequests;
  private long progressResponses;
  private Runnable cancelProgress = () -> {};

  WatchStream(WatchMultiplexer watches) {
    this.watches = watches;
    transport = watches.transport;
    stream = new StreamingCall<>(Rpc.SHARED_WATCH, null, this);
    stream.endsOnFailover = true;
    stream.onOpen = () -> watches.attached().forEach(this::create);
  }

  void open() {
    transport.submit(stream);
  }

  void close() {
    cancelProgress.run();
    stream.end();
  }

  /**
   * Creates a watch. Does nothing before the stream is open, because opening it creates all
   * attached watches.
   */
  void create(Subscription watch) {
    if (stream.exchange == null) {
      return;
    }
    if (watch.mustVerify()) {
      watch.verifyFirst();
    } else {
      toCreate.add(watch);
      sendCreates();
    }
  }

  private void sendCreates() {
    while (creating.size() < (acceptsProposedIds ? MAX_PENDING_CREATES : 1)
        && !toCreate.isEmpty()) {
      Subscription watch = toCreate.remove();
      // The watch may have been detached while it was queued, and possibly queued again.
      if (watch.attached && !entries.containsKey(watch)) {
        WatchRequest request =
            WatchRequest.newBuilder().setCreateRequest(watch.createRequest(++lastId)).build();
        Entry entry = new Entry(watch, request);
        entries.put(watch, entry);
        creating.add(entry);
        stream.sendNow(request);
      }
    }
  }

  /** Cancels a watch, either immediately or when the response with its ID arrives. */
  void cancel(Subscription watch) {
    Entry entry = entries.remove(watch);
    if (entry != null && confirmed.get(entry.id) == entry) {
      confirmed.remove(entry.id);
      sendCancel(entry.id);
    }
  }

  private void sendCancel(long id) {
    stream.sendNow(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  @Override
  public void onMessage(WatchResponse response) {
    Entry entry = confirmed.get(response.getWatchId());
    if (response.getCreated()) {
      Entry responded = creating.poll();
      if (responded != null) {
        onCreated(responded, response);
      }
      sendCreates();
    } else if (response.getWatchId() == -1 && !response.getCanceled()) {
      onProgress(response.getHeader().getRevision());
    } else if (entry != null && response.getCanceled()) {
      onCanceled(entry.watch, response);
    } else if (entry != null) {
      entry.watch.onResponse(response);
    }
  }

  private void onCreated(Entry entry, WatchResponse response) {
    if (!acceptsProposedIds && response.getWatchId() == entry.id) {
      acceptsProposedIds = true;
      startProgressIfSupported(); // the proxy would log a progress request as an error
    }
    if (entries.get(entry.watch) != entry) {
      if (!response.getCanceled()) {
        sendCancel(response.getWatchId());
      }
    } else if (response.getCanceled()) {
      onCanceled(entry.watch, response);
    } else {
      entry.id = response.getWatchId();
      entry.progressRequestsAtCreate = progressRequests;
      entry.createdAtRevision = response.getHeader().getRevision();
      confirmed.put(entry.id, entry);
      watches.onStreamServed();
      entry.watch.onCreated(response.getHeader());
    }
  }

  private void onCanceled(Subscription watch, WatchResponse response) {
    String text = response.getCancelReason().replaceFirst("^rpc error: code = \\w+ desc = ", "");
    if (response.getCompactRevision() != 0) {
      watch.onCompacted(response.getCompactRevision());
      return;
    }
    boolean noCapacity = MooringError.of(text).orElse(null) == MooringError.TOO_MANY_WATCHERS;
    if (text.isEmpty() || noCapacity || stream.exchange == null) {
      watch.retryLater();
      return;
    }
    Endpoint member = stream.exchange.connection.endpoint;
    AttemptFailure failure =
        AttemptFailure.of(member, new StatusException(GrpcStatus.UNKNOWN.code, text), true);
    // Watches use the stream's token. If it has expired, etcd 3.4 reports permission denied.
    boolean tokenMayBeOld =
        failure.remedy() == AttemptFailure.Remedy.NEW_TOKEN
            || (text.equals(EtcdError.PERMISSION_DENIED.text()) && !watch.retriedWithNewToken);
    if (tokenMayBeOld && transport.authenticator.discardToken(stream.token)) {
      watch.retriedWithNewToken = true;
      watches.reopenLater();
    } else if (failure.reason() == Reason.UNAVAILABLE) {
      watch.retryLater(); // the member is temporarily unable to check the token
    } else {
      watch.fail(
          DeniedRequest.explain(failure.exception(), transport.settings, watch.rangeRequest()));
    }
  }

  /**
   * Applies a progress response to the watches that it covers. A member drops the progress requests
   * that it cannot satisfy, so the nth response belongs to the nth request or a later one. The nth
   * response therefore covers every watch that was confirmed before the nth request was sent. Each
   * dropped request makes that rule exclude new watches for longer, so a response also covers every
   * watch that was confirmed at a lower revision than the response's.
   */
  private void onProgress(long revision) {
    progressResponses++;
    for (Entry entry : confirmed.values()) {
      if (entry.progressRequestsAtCreate < progressResponses
          || entry.createdAtRevision < revision) {
        entry.watch.onProgress(revision);
      }
    }
  }

  /**
   * Starts periodic progress requests if the server's version supports them. They keep an idle
   * watch's revision ahead of compaction.
   */
  private void startProgressIfSupported() {
    if (stream.exchange == null) {
      return;
    }
    stream.exchange.connection.start(
        Rpc.STATUS,
        StatusRequest.getDefaultInstance(),
        stream.token,
        new Exchange.Observer<>() {
          @Override
          public void onMessage(StatusResponse status) {
            if (sendsProgressInOrder(status.getVersion())) {
              scheduleProgress();
            }
          }

          @Override
          public void onEnd(@Nullable Throwable failure, boolean sent) {
            // Only versions that send progress in order require a permission for this call.
            if (StatusException.is(failure, EtcdError.PERMISSION_DENIED)) {
              scheduleProgress();
            }
          }
        });
  }

  /** Before 3.4.31 and 3.5.13, etcd may respond to a progress request ahead of earlier events. */
  static boolean sendsProgressInOrder(String version) {
    Matcher parts = VERSION.matcher(version);
    if (!parts.matches()) {
      return false;
    }
    int majorMinor = Integer.parseInt(parts.group(1)) * 10_000 + Integer.parseInt(parts.group(2));
    int patch = Integer.parseInt(parts.group(3));
    return majorMinor > 30_005
        || (majorMinor == 30_005 && patch >= 13)
        || (majorMinor == 30_004 && patch >= 31);
  }

  private void scheduleProgress() {
    if (!stream.done) {
      cancelProgress =
          transport.loop.schedule(
              transport.settings.watchProgressIntervalNs,
              () -> {
                progressRequests++;
                stream.sendNow(
                    WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build());
                scheduleProgress();
              });
    }
  }

  @Override
  public void onEnd(@Nullable MooringException error) {
    watches.onStreamEnded(error);
    if (error == null || isRecoverable(error)) {
      return;
    }
    if (error.reason() == Reason.INVALID_REQUEST && !creating.isEmpty()) {
      // A single oversized request makes the member close the whole stream.
      creating.stream()
          .max(Comparator.comparingInt(entry -> entry.requestBytes))
          .ifPresent(largest -> largest.watch.fail(error));
    } else {
      watches.attached().forEach(watch -> watch.fail(error));
    }
  }

  private boolean isRecoverable(MooringException error) {
    return error.reason() == Reason.UNAVAILABLE
        || error.reason() == Reason.REFUSED
        || (stream.lastFailure != null
            && stream.lastFailure.remedy() == AttemptFailure.Remedy.NEW_TOKEN
            && transport.settings.user != null);
  }
}
