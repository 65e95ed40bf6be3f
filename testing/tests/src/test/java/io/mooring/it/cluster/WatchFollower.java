package io.mooring.it.cluster;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.check.Change;
import io.mooring.check.RecordedWatch;
import io.mooring.check.RecordedWatch.Response;
import io.mooring.sim.KeySpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A watcher that survives server failures. When its stream ends, it continues on the next server,
 * right after the last revision that it received. One lock guards all fields, because streams call
 * back on their own threads.
 */
final class WatchFollower implements AutoCloseable {

  private final String name;
  private final String prefix;
  private final long startRevision;
  private final Endpoints endpoints;
  private final List<Response> responses = new ArrayList<>();

  private @Nullable Stream stream;
  private long heardNs = System.nanoTime();
  private long lastRevision;
  private int streams;
  private @Nullable String refusal;

  /**
   * Creates a watcher, which opens its first stream in {@link #keepGoing}.
   *
   * @param prefix the prefix of the keys to watch; empty for all keys
   * @param endpoints the watcher's own connections
   */
  WatchFollower(String name, String prefix, long startRevision, Endpoints endpoints) {
    this.name = name;
    this.prefix = prefix;
    this.startRevision = startRevision;
    this.lastRevision = startRevision - 1;
    this.endpoints = endpoints;
  }

  /** Opens a stream if there is none, or replaces one that has been silent for too long. */
  synchronized void keepGoing(Duration patience) {
    boolean silent = System.nanoTime() - heardNs > patience.toNanos();
    if (stream == null || silent) {
      if (stream != null) {
        stream.cancel();
      }
      heardNs = System.nanoTime();
      streams++;
      stream = new Stream(endpoints);
      stream.create(lastRevision + 1);
    }
  }

  /** Returns the newest revision that it received. */
  synchronized long lastRevision() {
    return lastRevision;
  }

  /** Returns the number of streams opened so far. */
  synchronized int streams() {
    return streams;
  }

  /** Returns the reason why a server canceled the watch, or null if none did. */
  synchronized @Nullable String refusal() {
    return refusal;
  }

  /** Returns everything that the watcher received. */
  synchronized RecordedWatch tape() {
    return new RecordedWatch(name, prefix, startRevision, List.copyOf(responses));
  }

  @Override
  public synchronized void close() {
    if (stream != null) {
      stream.cancel();
      stream = null;
    }
    endpoints.close();
  }

  private synchronized void heard(Stream from, WatchResponse response) {
    if (from != stream) {
      return;
    }
    heardNs = System.nanoTime();
    if (response.getCanceled()) {
      refusal = response.toString();
    }
    if (response.getCreated() || response.getCanceled()) {
      return;
    }
    List<Change> changes = response.getEventsList().stream().map(Change::of).toList();
    responses.add(new Response(heardNs, response.getHeader().getRevision(), changes));
    if (!changes.isEmpty()) {
      lastRevision = changes.get(changes.size() - 1).revision();
    }
  }

  private synchronized void ended(Stream which) {
    if (which == stream) {
      stream = null;
      endpoints.next();
    }
  }

  /** One stream to one server. */
  private final class Stream implements StreamObserver<WatchResponse> {
    private final StreamObserver<WatchRequest> requests;

    Stream(Endpoints endpoints) {
      requests = endpoints.current().watch(this);
    }

    void create(long revision) {
      WatchCreateRequest.Builder create =
          WatchCreateRequest.newBuilder()
              .setKey(prefix.isEmpty() ? KeySpace.bytes("\0") : KeySpace.bytes(prefix))
              .setRangeEnd(KeySpace.prefixEnd(prefix))
              .setStartRevision(revision);
      requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    void cancel() {
      requests.onError(Status.CANCELLED.asException());
    }

    @Override
    public void onNext(WatchResponse response) {
      heard(this, response);
    }

    @Override
    public void onError(Throwable cause) {
      ended(this);
    }

    @Override
    public void onCompleted() {
      ended(this);
    }
  }
}
