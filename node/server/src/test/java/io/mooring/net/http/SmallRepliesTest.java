package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import java.nio.file.Path;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client reads a large reply, and sends a small request on the same connection meanwhile. */
class SmallRepliesTest {

  private static final int KEYS = 400;
  private static final int VALUE_BYTES = 100_000;

  /** The setting of an initial window of 2^31 - 1 bytes. */
  private static final byte[] LARGEST_WINDOW = {0, 4, 0x7f, -1, -1, -1};

  @Test
  void aSmallReplyPassesALargeOne(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory);
        RawHttp2 client = new RawHttp2(member.wire.port(), LARGEST_WINDOW)) {
      for (int i = 0; i < KEYS; i++) {
        member.call("KV/Put", put("k" + i, VALUE_BYTES), PutResponse.getDefaultInstance());
      }
      ByteString all = ByteString.copyFrom(new byte[1]);
      RangeRequest range = RangeRequest.newBuilder().setKey(all).setRangeEnd(all).build();
      client.frame(Http2Bytes.WINDOW_UPDATE, 0, 0, RawHttp2.int32(Integer.MAX_VALUE - 65_535));
      int large = client.open("KV/Range");
      client.message(large, Http2Bytes.END_STREAM, range);
      client.send();
      // Once the reply exists, the socket's buffers fill up, as this client does not read yet.
      Awaitility.await().until(() -> member.budget.usedBytes() > (long) KEYS * VALUE_BYTES);
      long revision = member.consensus.view().revision();
      int small = client.open("KV/Put");
      client.message(small, Http2Bytes.END_STREAM, put("k", 1));
      client.send();
      Awaitility.await().until(() -> member.consensus.view().revision() > revision);
      long before = 0;
      RawHttp2.Frame frame = client.read();
      while (frame.stream() != small || frame.type() != Http2Bytes.DATA) {
        before += frame.payload().length;
        frame = client.read();
      }
      assertThat(before)
          .as("bytes before the small reply, of which some megabytes are in the socket's buffers")
          .isLessThan((long) KEYS * VALUE_BYTES * 3 / 4);
    }
  }

  private static PutRequest put(String key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .build();
  }
}
