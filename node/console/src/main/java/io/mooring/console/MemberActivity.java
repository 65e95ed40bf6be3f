package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.diagnostics.SlowRequest;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.service.inquiry.PeerQueries;
import io.mooring.watch.LaggingStream;
import io.mooring.watch.WatchHub;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reports a member's most recent slow requests and its lagging watch streams. Both can reveal any
 * user's keys, so they require the root role. Thread-safe.
 */
public final class MemberActivity {

  static final String TOPIC = "activity";

  private static final int MAX_REQUESTS = 50;
  private static final int MAX_STREAMS = 20;

  /** Longer keys are truncated. */
  private static final int MAX_KEY_BYTES = 256;

  private record RecordedRequest(SlowRequest request, long atNs) {}

  private final List<WatchHub> hubs;

  /** A ring buffer that overwrites the oldest request. */
  private final AtomicReferenceArray<@Nullable RecordedRequest> latest =
      new AtomicReferenceArray<>(MAX_REQUESTS);

  private final AtomicLong slowCount = new AtomicLong();

  /**
   * Creates the tracker for a member.
   *
   * @param hubs one per client event loop; the list may grow later
   */
  public MemberActivity(List<WatchHub> hubs) {
    this.hubs = hubs;
  }

  /** Records a slow request, replacing the oldest one if the buffer is full. */
  public void recordSlowRequest(SlowRequest request) {
    latest.set(
        (int) (slowCount.getAndIncrement() % MAX_REQUESTS),
        new RecordedRequest(request, System.nanoTime()));
  }

  /** Registers the peer query handler. */
  void registerQueryHandler(PeerQueries peerQueries) {
    peerQueries.register(
        TOPIC,
        Privilege.ROOT,
        (context, arguments) ->
            laggingStreams(context.loop())
                .map(streams ->
                    new JsonObject()
                        .put("slowRequests", slowRequests())
                        .put("laggingStreams", streams)));
  }

  private JsonArray slowRequests() {
    List<RecordedRequest> newestFirst =
        IntStream.range(0, MAX_REQUESTS)
            .mapToObj(latest::get)
            .filter(Objects::nonNull)
            .sorted(Comparator.comparingLong(RecordedRequest::atNs).reversed())
            .toList();
    long nowNs = System.nanoTime();
    JsonArray requests = new JsonArray();
    for (RecordedRequest recorded : newestFirst) {
      SlowRequest request = recorded.request;
      requests.add(
          new JsonObject()
              .put("ageSeconds", (nowNs - recorded.atNs) / 1e9)
              .put("kind", request.kind())
              .put("subject", request.keys())
              .put("size", request.bytes())
              .put("seconds", request.tookNs() / 1e9)
              .put("cause", request.cause().name())
              .put("stages", request.stages())
              .put("ending", request.result())
              .put("client", request.client()));
    }
    return requests;
  }

  private Future<JsonArray> laggingStreams(Loop caller) {
    List<Future<List<LaggingStream>>> perHub =
        hubs.stream().map(hub -> laggingStreams(caller, hub)).toList();
    return Future.all(perHub)
        .map(done ->
            new JsonArray(
                perHub.stream()
                    .flatMap(hubResult -> hubResult.result().stream())
                    .sorted(LaggingStream.WORST_FIRST)
                    .limit(MAX_STREAMS)
                    .map(MemberActivity::toJson)
                    .toList()));
  }

  private static Future<List<LaggingStream>> laggingStreams(Loop caller, WatchHub hub) {
    if (hub.watcherCount() == hub.syncedCount()) {
      return Future.succeededFuture(List.of());
    }
    Promise<List<LaggingStream>> found = caller.promise();
    hub.loop()
        .execute(() -> {
          List<LaggingStream> streams = LaggingStream.of(hub, MAX_STREAMS);
          caller.execute(() -> found.complete(streams));
        });
    return found.future();
  }

  private static JsonObject toJson(LaggingStream stream) {
    KeyRange range = stream.range();
    byte[] end = range.to();
    boolean prefix = Arrays.equals(end, KeyRange.ofPrefix(ByteString.copyFrom(range.from())).to());
    return new JsonObject()
        .put("shape", range.point() ? "key" : prefix ? "prefix" : "range")
        .put("key", encodeTruncated(range.from()))
        .put("end", end == null ? "" : encodeTruncated(end))
        .put("lagRevisions", stream.lagRevisions())
        .put("watchers", stream.laggingWatchers())
        .put("clientIsSlow", stream.clientIsSlow());
  }

  private static String encodeTruncated(byte[] key) {
    return Base64.getEncoder()
        .encodeToString(Arrays.copyOf(key, Math.min(key.length, MAX_KEY_BYTES)));
  }
}
