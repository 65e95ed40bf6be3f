package io.mooring.it;

import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.WatchCancelRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchProgressRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.testing.RawClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records the messages of one watch stream, separately for each watch. The result does not depend
 * on how the server groups events into responses.
 */
public final class WatchTape implements StreamObserver<WatchResponse> {

  private final Map<Long, List<String>> lines = new TreeMap<>();
  private final StreamObserver<WatchRequest> requests;
  private long progressRevision;
  private String end = "";

  public WatchTape(RawClient client) {
    requests = client.watch(this);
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

  void askProgress() {
    send(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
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
      progressRevision = Math.max(progressRevision, response.getHeader().getRevision());
    }
    notifyAll();
  }

  @Override
  public synchronized void onError(Throwable cause) {
    end = cause.toString();
  }

  @Override
  public synchronized void onCompleted() {
    end = "completed";
  }

  /** Returns the lines of each watch so far. If the stream has ended, id -2 contains the reason. */
  public synchronized Map<Long, List<String>> lines() {
    Map<Long, List<String>> copy = new TreeMap<>();
    lines.forEach((id, tape) -> copy.put(id, List.copyOf(tape)));
    if (!end.isEmpty()) {
      copy.put(-2L, List.of(end));
    }
    return copy;
  }

  /** Returns whether the stream has received any message for a watch. */
  public synchronized boolean knows(long watchId) {
    return lines.containsKey(watchId);
  }

  /** Returns whether a watch has been canceled. */
  public synchronized boolean canceled(long watchId) {
    return lines.getOrDefault(watchId, List.of()).stream()
        .anyMatch(line -> line.startsWith("canceled"));
  }

  synchronized int lineCount() {
    return lines.values().stream().mapToInt(List::size).sum();
  }

  public void close() {
    requests.onCompleted();
  }
}
