package io.mooring.it.capacity;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.testing.RawClient;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** One watch stream of a client that repairs nothing. Each watcher has a key of its own. */
final class Watchers implements StreamObserver<WatchResponse> {

  final AtomicInteger cancelled = new AtomicInteger();
  final AtomicInteger events = new AtomicInteger();
  volatile @Nullable Throwable failure;

  private final AtomicInteger created = new AtomicInteger();
  private final AtomicInteger refused = new AtomicInteger();
  private final StreamObserver<WatchRequest> requests;

  Watchers(RawClient client) {
    requests = client.watch(this);
  }

  static String key(int number) {
    return "/watched/" + number;
  }

  /** Asks for watchers of the first keys, and returns how many the member has created. */
  int create(int count) {
    created.set(0);
    refused.set(0);
    for (int i = 0; i < count; i++) {
      requests.onNext(
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key(i))))
              .build());
    }
    Stores.await().until(() -> created.get() + refused.get() == count || failure != null);
    return created.get();
  }

  /** Creates watchers until one is refused, and returns their number. */
  int leak() {
    int total = 0;
    do {
      total += create(5_000);
    } while (refused.get() == 0 && failure == null);
    return total;
  }

  @Override
  public void onNext(WatchResponse response) {
    if (response.getCreated()) {
      (response.getCanceled() ? refused : created).incrementAndGet();
    } else if (response.getCanceled()) {
      cancelled.incrementAndGet();
    }
    events.addAndGet(response.getEventsCount());
  }

  @Override
  public void onError(Throwable cause) {
    failure = cause;
  }

  @Override
  public void onCompleted() {}
}
