package io.mooring.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The load generator checks each key-value of a reply, in buffers on and off the heap. */
class ReadsTest {

  private static final KeySpace SPACE = KeySpace.of(100, 20, 1);

  private static KeyValue keyValue(int key, int value) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(String.format(Locale.ROOT, "bench/%010d", key)))
        .setModRevision(1_000_000)
        .setValue(ByteString.copyFromUtf8(String.format(Locale.ROOT, "%010d0123456789", value)))
        .setLease(-1)
        .build();
  }

  private static byte[] reply(int lastValue) {
    return RangeResponse.newBuilder()
        .addKvs(keyValue(1, 1))
        .addKvs(keyValue(2, lastValue))
        .setMore(true)
        .setCount(300)
        .build()
        .toByteArray();
  }

  /** Reads a reply that has other bytes before and behind it. */
  private static OperationState read(byte[] reply, boolean direct) {
    ByteBuf all = direct ? Unpooled.directBuffer() : Unpooled.buffer();
    all.writeLong(-1).writeBytes(reply).writeLong(-1);
    OperationState exchange = new OperationState(0);
    new Reads.Range(SPACE, 2, false).read(all.slice(3, 5 + reply.length).skipBytes(5), exchange);
    all.release();
    return exchange;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRightReplyIsCounted(boolean direct) {
    OperationState exchange = read(reply(2), direct);
    assertThat(exchange.error).isNull();
    assertThat(exchange.foundKeys).isEqualTo(2);
    assertThat(exchange.carriedValue).isEqualTo(300);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void wrongRepliesAreNoted(boolean direct) {
    assertThat(read(reply(3), direct).error).isEqualTo("a key has another key's value");
    assertThat(read(Arrays.copyOf(reply(2), 30), direct).error)
        .isEqualTo("cannot decode a response");
  }
}
