package io.mooring.testing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.WatchCancelRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.awaitility.Awaitility;

/**
 * Records the messages of one watch stream, separately for each watch. The result does not depend
 * on how the server groups events into responses.
 */
public final class WatchTape implements StreamObserver<WatchResponse> {

  private static final ByteString EVERYTHING = ByteString.copyFrom(new byte[1]);

  private final List<WatchResponse> responses = new ArrayList<>();
  private final Map<Long, List<String>> lines = new TreeMap<>();
  private final StreamObserver<WatchRequest> requests;
  private int responsesInLines;
  private String end = "";

  public WatchTape(RawClient client) {
    requests = client.watch(this);
  }

  /** Records all events of all keys since a revision. */
  public static WatchTape ofAllKeys(RawClient client, long fromRevision) {
    WatchTape tape = new WatchTape(client);
    tape.create(
        WatchCreateRequest.newBuilder()
            .setKey(EVERYTHING)
            .setRangeEnd(EVERYTHING)
            .setStartRevision(fromRevision)
            .build());
    return tape;
  }

  public void create(WatchCreateRequest request) {
    send(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  /** Sends any request. */
  public void send(WatchRequest request) {
    requests.onNext(request);
  }

  public void cancel(long watchId) {
    send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watchId))
            .build());
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    responses.add(response);
  }

  @Override
  public synchronized void onError(Throwable cause) {
    end = cause.toString();
  }

  @Override
  public synchronized void onCompleted() {
    end = "completed";
  }

  /** Returns the events of all watches so far. */
  public synchronized List<Event> events() {
    return responses.stream().flatMap(response -> response.getEventsList().stream()).toList();
  }

  /** Returns why the stream or one of its watches has ended; empty if none has. */
  public synchronized String fault() {
    return responses.stream()
        .filter(WatchResponse::getCanceled)
        .map(response -> "canceled: " + response)
        .findFirst()
        .filter(canceled -> end.isEmpty())
        .orElse(end);
  }

  /** Waits for the events of a revision, and returns all events so far. */
  public List<Event> awaitRevision(long revision) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> {
          assertThat(fault()).as("the watch before revision %d", revision).isEmpty();
          List<Event> events = events();
          return !events.isEmpty()
              && events.get(events.size() - 1).getKv().getModRevision() >= revision;
        });
    return events();
  }

  /** Returns the lines of each watch so far. If the stream has ended, id -2 contains the reason. */
  public synchronized Map<Long, List<String>> lines() {
    while (responsesInLines < responses.size()) {
      addLines(responses.get(responsesInLines++));
    }
    Map<Long, List<String>> copy = new TreeMap<>();
    lines.forEach((id, tape) -> copy.put(id, List.copyOf(tape)));
    if (!end.isEmpty()) {
      copy.put(-2L, List.of(end));
    }
    return copy;
  }

  private void addLines(WatchResponse response) {
    List<String> tape = lines.computeIfAbsent(response.getWatchId(), id -> new ArrayList<>());
    if (response.getCreated()) {
      tape.add("created at " + response.getHeader().getRevision());
    }
    for (Event event : response.getEventsList()) {
      tape.add(event.toString().replace('\n', ' '));
    }
    if (response.getCanceled()) {
      tape.add(
          "canceled: " + response.getCancelReason() + " compact=" + response.getCompactRevision());
    }
    boolean progress =
        !response.getCreated() && !response.getCanceled() && response.getEventsCount() == 0;
    if (progress && response.getWatchId() == -1) {
      lines.remove(-1L);
    }
  }

  /** Returns whether the stream has received any message for a watch. */
  public synchronized boolean knows(long watchId) {
    return lines().containsKey(watchId);
  }

  /** Returns whether a watch has been canceled. */
  public synchronized boolean canceled(long watchId) {
    return lines().getOrDefault(watchId, List.of()).stream()
        .anyMatch(line -> line.startsWith("canceled"));
  }

  public void close() {
    requests.onCompleted();
  }
}
