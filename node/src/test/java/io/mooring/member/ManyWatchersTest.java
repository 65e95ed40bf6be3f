package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.WatchCancelRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A service registry's client often has all its watches on one stream. */
@Tag("gate")
class ManyWatchersTest {

  private static final int WATCHERS = 20_000;
  private static final int PUTS = 50;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void oneStreamSupportsThousandsOfWatchers(@TempDir Path directory) {
    try (TestNode node = TestNode.start(directory, "memory");
        RawClient client = new RawClient(node.clientPort())) {
      Count count = new Count();
      StreamObserver<WatchRequest> requests = client.watch(count);
      for (int i = 0; i < WATCHERS; i++) {
        WatchCreateRequest create = WatchCreateRequest.newBuilder().setKey(key(i)).build();
        requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
      }
      await().atMost(LIMIT).until(() -> count.created.get() == WATCHERS);
      assertThat(count.canceled).as("refused").hasValue(0);
      for (int i = 0; i < PUTS; i++) {
        PutRequest put = PutRequest.newBuilder().setKey(key(i * (WATCHERS / PUTS))).build();
        client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
      }
      await().atMost(LIMIT).until(() -> count.events.get() == PUTS);
      for (int id = 0; id < WATCHERS; id++) {
        WatchCancelRequest cancel = WatchCancelRequest.newBuilder().setWatchId(id).build();
        requests.onNext(WatchRequest.newBuilder().setCancelRequest(cancel).build());
      }
      await().atMost(LIMIT).until(() -> count.canceled.get() == WATCHERS);
    }
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("service/" + number);
  }

  /** Counts the responses that the client receives. */
  private static final class Count implements StreamObserver<WatchResponse> {
    private final AtomicInteger created = new AtomicInteger();
    private final AtomicInteger canceled = new AtomicInteger();
    private final AtomicInteger events = new AtomicInteger();

    @Override
    public void onNext(WatchResponse response) {
      created.addAndGet(response.getCreated() ? 1 : 0);
      canceled.addAndGet(response.getCanceled() ? 1 : 0);
      events.addAndGet(response.getEventsCount());
    }

    @Override
    public void onError(Throwable cause) {}

    @Override
    public void onCompleted() {}
  }
}
