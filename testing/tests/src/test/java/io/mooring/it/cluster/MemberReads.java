package io.mooring.it.cluster;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.time.Duration;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/**
 * Reads all keys through one member of a cluster. The member may still be starting or catching up.
 */
public final class MemberReads {

  private static final ByteString OPEN = ByteString.copyFrom(new byte[1]);

  private MemberReads() {}

  /** Creates a request for all keys, to which the caller can add options. */
  public static RangeRequest.Builder all() {
    return RangeRequest.newBuilder().setKey(OPEN).setRangeEnd(OPEN);
  }

  /** Returns the first acceptable answer of a member. */
  public static RangeResponse ask(
      int clientPort,
      long callTimeoutMs,
      Duration limit,
      RangeRequest.Builder request,
      Predicate<Reply<RangeResponse>> good) {
    try (RawClient client = new RawClient(clientPort, callTimeoutMs)) {
      return Awaitility.await()
          .atMost(limit)
          .until(
              () -> {
                client.connectSoon();
                return client.call(
                    "etcdserverpb.KV/Range", request.build(), RangeResponse.getDefaultInstance());
              },
              good)
          .value();
    }
  }
}
