package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Multiplexes all watches of a client on one stream, and creates them anew on the next when it
 * ends. The stream is never paused: a watch whose listener lags is cancelled alone. On the event
 * loop.
 */
public final class Watches {

  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4}).*");
  private static final int MAX_LISTINGS = 32;

  /** Unanswered requests to create. After a reconnect, thousands at once would fill the heap. */
  private static final int MAX_CREATING = 256;

  final Transport transport;

  /** What waits for all listeners. */
  final AtomicLong bufferedBytes = new AtomicLong();

  private final Set<Subscription> all = new LinkedHashSet<>();

  private final Queue<Subscription> toList = new ArrayDeque<>();
  private int listings;
  private @Nullable Channel channel;
  private boolean backingOff;
  private int failures;
  private @Nullable MooringException lastError;
  private boolean closed;

  public Watches(Transport transport) {
    this.transport = transport;
    transport.onClose(
        () -> {
          closed = true;
          if (channel != null) {
            channel.close(); // instead of a request to cancel each watch
          }
          List.copyOf(all).forEach(watch -> watch.fail(Transport.closedError()));
          return CompletableFuture.completedFuture(null);
        });
  }

  /**
   * Starts a watch. Any thread.
   *
   * @param revision of the first event; 0 for now
   */
  public Subscription subscribe(
      ByteString key,
      ByteString end,
      long revision,
      boolean previous,
      boolean listing,
      Subscription.Sink sink) {
    Subscription watch = new Subscription(this, key, end, revision, previous, listing, sink);
    if (transport.isClosing() || !transport.loop.execute(() -> add(watch))) {
      watch.report(Transport.closedError());
    }
    return watch;
  }

  private void add(Subscription watch) {
    if (closed) {
      watch.report(Transport.closedError());
    } else {
      all.add(watch);
      transport.stats.watches.set(all.size());
      watch.proceed();
    }
  }

  void remove(Subscription watch) {
    all.remove(watch);
    transport.stats.watches.set(all.size());
    detach(watch);
    if (all.isEmpty() && channel != null) {
      channel.close();
    }
  }

  void attach(Subscription watch) {
    if (!watch.attached) {
      watch.attached = true;
      if (channel != null) {
        channel.create(watch);
      } else if (!backingOff) {
        open();
      }
    }
  }

  private List<Subscription> attached() {
    return all.stream().filter(watch -> watch.attached).toList();
  }

  void detach(Subscription watch) {
    watch.attached = false;
    if (channel != null) {
      channel.cancel(watch);
    }
  }

  /** Lets a watch list its range, a few at a time, since after an outage thousands may want to. */
  void requestListing(Subscription watch) {
    toList.add(watch);
    startListings();
  }

  void onListingEnded() {
    listings--;
    transport.loop.execute(this::startListings);
  }

  private void startListings() {
    while (listings < MAX_LISTINGS && !toList.isEmpty()) {
      listings++;
      toList.remove().list();
    }
  }

  /** Says why a watch has not started. */
  MooringException whyNotReady() {
    String prefix = "the watch has not started yet: ";
    return transport.members.connection() != null && lastError != null
        ? new MooringException(Reason.UNAVAILABLE, prefix + lastError.getMessage(), lastError)
        : transport.unreachable(prefix);
  }

  private void open() {
    backingOff = false;
    if (channel == null && all.stream().anyMatch(watch -> watch.attached)) {
      Channel opened = new Channel();
      channel = opened;
      transport.submit(opened.stream);
    }
  }

  private void reopenLater() {
    backingOff = true;
    transport.loop.schedule(Backoff.delayNs(++failures), this::open);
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

  /** One stream, with the ids that it has given to watches. */
  private final class Channel implements Stream.Observer<WatchResponse> {
    final Stream<WatchRequest, WatchResponse> stream = new Stream<>(Rpc.WATCH, null, this);
    final LongObjectHashMap<Subscription> byId = new LongObjectHashMap<>();
    final Queue<Subscription> toCreate = new ArrayDeque<>();

    /** A refusal names no id, but comes in the order of the requests. */
    final Queue<Long> creating = new ArrayDeque<>();

    long lastId;
    long progressRequests;
    long progressAnswers;
    boolean opened;
    boolean answered;
    Runnable cancelProgress = () -> {};

    Channel() {
      stream.followsClient = true;
      stream.onOpen = this::onOpen;
    }

    void onOpen() {
      opened = true;
      attached().forEach(this::create);
    }

    void create(Subscription watch) {
      if (opened) {
        toCreate.add(watch);
        sendCreates();
      }
    }

    private void sendCreates() {
      while (creating.size() < MAX_CREATING && !toCreate.isEmpty()) {
        Subscription watch = toCreate.remove();
        if (!watch.attached || has(watch)) {
          continue; // it was detached while it waited, and perhaps queued again
        }
        watch.id = ++lastId;
        watch.createdAtProgress = Long.MAX_VALUE;
        watch.createdAtRevision = Long.MAX_VALUE;
        byId.put(watch.id, watch);
        creating.add(watch.id);
        stream.sendNow(WatchRequest.newBuilder().setCreateRequest(watch.createRequest()).build());
      }
    }

    private boolean has(Subscription watch) {
      return watch.equals(byId.get(watch.id));
    }

    void cancel(Subscription watch) {
      if (has(watch)) {
        byId.remove(watch.id);
        stream.sendNow(
            WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watch.id))
                .build());
      }
    }

    void close() {
      channel = null;
      cancelProgress.run();
      stream.end();
    }

    @Override
    public void onMessage(WatchResponse response) {
      if (!answered) {
        answered = true;
        askVersion();
      }
      if (response.getCreated()) {
        Long id = creating.poll();
        sendCreates();
        onCreated(id == null ? null : byId.get(id), response);
        return;
      }
      Subscription watch = byId.get(response.getWatchId());
      if (response.getWatchId() == -1 && !response.getCanceled()) {
        onProgress(response.getHeader().getRevision());
      } else if (watch != null && response.getCanceled()) {
        onCanceled(watch, response);
      } else if (watch != null) {
        watch.onResponse(response);
      }
    }

    private void onCreated(@Nullable Subscription watch, WatchResponse response) {
      if (watch != null && response.getCanceled()) {
        onCanceled(watch, response);
      } else if (watch != null) {
        failures = 0;
        lastError = null;
        watch.createdAtProgress = progressRequests;
        watch.createdAtRevision = response.getHeader().getRevision();
        watch.onCreated(response.getHeader());
      }
    }

    private void onCanceled(Subscription watch, WatchResponse response) {
      String text = response.getCancelReason().replaceFirst("^rpc error: code = \\w+ desc = ", "");
      if (response.getCompactRevision() != 0) {
        watch.onCompacted(
            "the history before revision " + response.getCompactRevision() + " is compacted");
        return;
      }
      if (text.isEmpty() || stream.exchange == null) {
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
      if (tokenMayBeOld && transport.discardToken(stream.token)) {
        watch.deniedBefore = true;
        close();
        reopenLater();
      } else {
        watch.fail(failure.exception());
      }
    }

    /**
     * The n-th answer belongs to the n-th request or a later one, since a member drops those that
     * it cannot answer. So it covers the watches that existed before the n-th request. That count
     * falls behind with each dropped request, but an answer also covers the watches that were
     * created at an earlier revision.
     */
    private void onProgress(long revision) {
      progressAnswers++;
      for (Subscription watch : byId.values()) {
        if (watch.createdAtProgress < progressAnswers || watch.createdAtRevision < revision) {
          watch.onProgress(revision);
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

    private void scheduleProgress() {
      if (channel == this) {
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
      close();
      lastError = error;
      boolean newToken =
          stream.lastFailure != null
              && stream.lastFailure.remedy() == Failure.Remedy.NEW_TOKEN
              && transport.settings.user != null;
      if (error == null
          || error.reason() == Reason.UNAVAILABLE
          || error.reason() == Reason.REFUSED
          || newToken) {
        reopenLater();
      } else {
        attached().forEach(watch -> watch.fail(error));
      }
    }
  }
}
