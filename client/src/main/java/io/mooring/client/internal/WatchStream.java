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
 * One stream that watches share. It routes each response, and each failure that one watch has
 * caused, to that watch alone. On the event loop.
 *
 * <p>A member accepts the ids that the client proposes, and answers requests to create in order.
 * etcd's gRPC proxy does neither. So requests go one at a time until an answer has the proposed id,
 * and a watch is always known by the id in its answer.
 */
final class WatchStream implements Stream.Observer<WatchResponse> {

  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4}).*");

  /** Unanswered requests to create. After a reconnect, thousands at once would fill the heap. */
  private static final int MAX_CREATING = 256;

  /** A watch on this stream, from the request to create it until it is cancelled. */
  private static final class Entry {
    final Subscription watch;
    final int requestBytes;
    long id;

    /** How many progress requests had been sent when the member confirmed the watch. */
    long createdAtProgress;

    /** The revision of the member at that moment. */
    long createdAtRevision;

    Entry(Subscription watch, WatchRequest request) {
      this.watch = watch;
      requestBytes = request.getSerializedSize();
      id = request.getCreateRequest().getWatchId();
    }
  }

  private final Watches watches;
  private final Transport transport;
  private final Stream<WatchRequest, WatchResponse> stream;
  private final Queue<Subscription> toCreate = new ArrayDeque<>();
  private final Queue<Entry> creating = new ArrayDeque<>();
  private final Map<Subscription, Entry> entries = new HashMap<>();
  private final LongObjectHashMap<Entry> confirmed = new LongObjectHashMap<>();

  /** Whether the peer has accepted a proposed id, as a member does and a proxy does not. */
  private boolean direct;

  private long lastId;
  private long progressRequests;
  private long progressAnswers;
  private Runnable cancelProgress = () -> {};

  WatchStream(Watches watches) {
    this.watches = watches;
    transport = watches.transport;
    stream = new Stream<>(Rpc.SHARED_WATCH, null, this);
    stream.followsClient = true;
    stream.onOpen = () -> watches.attached().forEach(this::create);
  }

  void open() {
    transport.submit(stream);
  }

  void close() {
    cancelProgress.run();
    stream.end();
  }

  /** Creates a watch. Before the stream is open it does nothing, since opening creates them all. */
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
    while (creating.size() < (direct ? MAX_CREATING : 1) && !toCreate.isEmpty()) {
      Subscription watch = toCreate.remove();
      // It may have been detached while it waited, and queued again.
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

  /** Cancels a watch: at once, or when the answer that tells its id arrives. */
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
      Entry answered = creating.poll();
      if (answered != null) {
        onCreated(answered, response);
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
    if (!direct && response.getWatchId() == entry.id) {
      direct = true;
      askVersion(); // the proxy would only log a progress request as an error
    }
    if (entries.get(entry.watch) != entry) {
      if (!response.getCanceled()) {
        sendCancel(response.getWatchId());
      }
    } else if (response.getCanceled()) {
      onCanceled(entry.watch, response);
    } else {
      entry.id = response.getWatchId();
      entry.createdAtProgress = progressRequests;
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
    Failure failure =
        Failure.of(
            member, new StatusException(member.toString(), GrpcStatus.UNKNOWN.code, text), true);
    // The token is that of the stream. For an expired one, etcd 3.4 denies the permission.
    boolean tokenMayBeOld =
        failure.remedy() == Failure.Remedy.NEW_TOKEN
            || (text.equals(EtcdError.PERMISSION_DENIED.text()) && !watch.deniedBefore);
    if (tokenMayBeOld && transport.authenticator.discardToken(stream.token)) {
      watch.deniedBefore = true;
      watches.reopenLater();
    } else if (failure.reason() == Reason.UNAVAILABLE) {
      watch.retryLater(); // the member could not check the token for now
    } else {
      watch.fail(failure.exception());
    }
  }

  /**
   * The n-th answer belongs to the n-th request or a later one, since a member drops those that it
   * cannot answer. So it covers the watches that existed before the n-th request. That count lags
   * further with each dropped request, but an answer also covers the watches that were created at
   * an earlier revision.
   */
  private void onProgress(long revision) {
    progressAnswers++;
    for (Entry entry : confirmed.values()) {
      if (entry.createdAtProgress < progressAnswers || entry.createdAtRevision < revision) {
        entry.watch.onProgress(revision);
      }
    }
  }

  /** Progress keeps the revision of a quiet watch ahead of compactions. */
  private void askVersion() {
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
            if (ordersProgress(status.getVersion())) {
              scheduleProgress();
            }
          }

          @Override
          public void onEnd(@Nullable Throwable failure, boolean sent) {
            // Only versions that are new enough ask for a permission here.
            if (StatusException.is(failure, EtcdError.PERMISSION_DENIED)) {
              scheduleProgress();
            }
          }
        });
  }

  /** Before 3.4.31 and 3.5.13, etcd may answer a progress request ahead of earlier events. */
  static boolean ordersProgress(String version) {
    Matcher parts = VERSION.matcher(version);
    if (!parts.matches()) {
      return false;
    }
    int minor = Integer.parseInt(parts.group(1)) * 10_000 + Integer.parseInt(parts.group(2));
    int patch = Integer.parseInt(parts.group(3));
    return minor > 30_005 || (minor == 30_005 && patch >= 13) || (minor == 30_004 && patch >= 31);
  }

  private void scheduleProgress() {
    if (!stream.done) {
      cancelProgress =
          transport.loop.schedule(
              transport.settings.watchProgressNs,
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
    if (error == null || isCurable(error)) {
      return;
    }
    if (error.reason() == Reason.INVALID_REQUEST && !creating.isEmpty()) {
      // A member ends the whole stream for one request that is too large.
      creating.stream()
          .max(Comparator.comparingInt(entry -> entry.requestBytes))
          .ifPresent(largest -> largest.watch.fail(error));
    } else {
      watches.attached().forEach(watch -> watch.fail(error));
    }
  }

  private boolean isCurable(MooringException error) {
    return error.reason() == Reason.UNAVAILABLE
        || error.reason() == Reason.REFUSED
        || (stream.lastFailure != null
            && stream.lastFailure.remedy() == Failure.Remedy.NEW_TOKEN
            && transport.settings.user != null);
  }
}
