package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.testing.Covers;
import io.mooring.base.Limits;
import io.mooring.net.http.MemberFixture;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A revision that is sent in parts, from each engine to a real gRPC client. */
@Tag("gate")
class LargeRevisionTest {

  /** Enough for a delete in the background, whose events are read from its preview at first. */
  private static final int KEYS = Limits.LARGE_DELETE_KEYS + 128;

  private static final int VALUE_BYTES = (int) (Limits.WATCH_REVISION_BYTES / KEYS) + 100;
  private static final ByteString FROM = ByteString.copyFromUtf8("k");
  private static final ByteString TO = ByteString.copyFromUtf8("l");

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  @Covers({"P12", "P15"})
  void watchersOfOneStreamGetALargeDeleteWholeOrInFragments(
      String engine, @TempDir Path directory) {
    try (TestNode node = TestNode.start(directory.resolve(engine), engine);
        RawClient client = new RawClient(node.clientPort())) {
      fill(client);
      Responses responses = new Responses();
      StreamObserver<WatchRequest> requests = client.watch(responses);
      WatchCreateRequest.Builder watcher =
          WatchCreateRequest.newBuilder().setKey(FROM).setRangeEnd(TO).setPrevKv(true);
      requests.onNext(WatchRequest.newBuilder().setCreateRequest(watcher).build());
      requests.onNext(
          WatchRequest.newBuilder().setCreateRequest(watcher.setFragment(true)).build());
      MemberFixture.await(() -> responses.all.size() == 2);
      DeleteRangeRequest delete =
          DeleteRangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).build();
      client
          .call("etcdserverpb.KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance())
          .value();
      MemberFixture.await(
          () -> responses.events(0).size() + responses.events(1).size() == 2 * KEYS);

      assertThat(responses.of(0)).singleElement().returns(false, WatchResponse::getFragment);
      assertThat(responses.of(1))
          .map(WatchResponse::getFragment)
          .containsExactly(true, true, false);
      List<Event> events = responses.events(0);
      assertThat(responses.events(1)).isEqualTo(events);
      for (int i = 0; i < KEYS; i++) {
        assertThat(events.get(i).getKv().getKey()).isEqualTo(key(i));
        assertThat(events.get(i).getPrevKv().getValue()).isEqualTo(value(i));
      }
    }
  }

  private static void fill(RawClient client) {
    for (int from = 0; from < KEYS; from += Limits.TXN_OPERATIONS) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = from; i < from + Limits.TXN_OPERATIONS; i++) {
        txn.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key(i)).setValue(value(i))));
      }
      client.call("etcdserverpb.KV/Txn", txn.build(), TxnResponse.getDefaultInstance()).value();
    }
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + (10_000 + number));
  }

  private static ByteString value(int number) {
    return key(number).concat(ByteString.copyFrom(new byte[VALUE_BYTES]));
  }

  private static final class Responses implements StreamObserver<WatchResponse> {
    private final List<WatchResponse> all = new CopyOnWriteArrayList<>();

    List<WatchResponse> of(long watchId) {
      return all.stream().filter(one -> !one.getCreated() && one.getWatchId() == watchId).toList();
    }

    List<Event> events(long watchId) {
      return of(watchId).stream().flatMap(one -> one.getEventsList().stream()).toList();
    }

    @Override
    public void onNext(WatchResponse response) {
      all.add(response);
    }

    @Override
    public void onError(Throwable cause) {} // the test waits in vain for its events

    @Override
    public void onCompleted() {}
  }
}
