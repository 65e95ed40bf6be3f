package io.mooring.testing;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * Records all events of all keys since a revision, in the order in which one watch delivers them.
 */
public final class EventTape implements StreamObserver<WatchResponse> {

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final ByteString EVERYTHING = ByteString.copyFrom(new byte[1]);

  private final List<Event> events = new ArrayList<>();
  private String fault = "";

  public EventTape(RawClient client, long fromRevision) {
    client
        .watch(this)
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(EVERYTHING)
                        .setRangeEnd(EVERYTHING)
                        .setStartRevision(fromRevision))
                .build());
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    if (response.getCanceled()) {
      fault = "canceled: " + response;
    }
    events.addAll(response.getEventsList());
  }

  @Override
  public synchronized void onError(Throwable cause) {
    fault = "ended: " + cause;
  }

  @Override
  public synchronized void onCompleted() {
    fault = "completed";
  }

  /** Returns the events received so far. */
  public synchronized List<Event> events() {
    return List.copyOf(events);
  }

  /** Returns the error that ended the watch, or an empty text while the watch is open. */
  public synchronized String fault() {
    return fault;
  }

  private synchronized boolean hasReached(long revision) {
    if (!fault.isEmpty()) {
      throw new AssertionError("the watch " + fault + " before revision " + revision);
    }
    return !events.isEmpty() && events.get(events.size() - 1).getKv().getModRevision() >= revision;
  }

  /** Waits for the events of a revision and returns all events up to it. */
  public List<Event> awaitRevision(long revision) {
    Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> hasReached(revision));
    return events();
  }
}
