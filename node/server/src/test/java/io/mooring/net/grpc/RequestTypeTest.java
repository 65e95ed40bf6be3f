package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.base.WireBuffer;
import io.mooring.fuzz.Allocation;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measuring a message allocates nothing, and tells what decoding it will. */
class RequestTypeTest {
  /** Builders and outgrown lists are garbage at once. */
  private static final int ALLOCATED_PER_KEPT_BYTE = 4;

  private final Random random = Allocation.random();

  private static RequestType<?> typeOf(Message sample) {
    return new RequestType<>(sample.getDescriptorForType(), sample.getParserForType());
  }

  @ParameterizedTest
  @ValueSource(strings = {"7b7c", "7b7b7b7c7c7c", "7800", "7a00", "7d00000000", "0800"})
  void unknownFieldsTakeNothing(String hex) {
    byte[] bytes = HexFormat.of().parseHex(hex.repeat(20_000));
    for (Message empty :
        List.of(RangeRequest.getDefaultInstance(), TxnRequest.getDefaultInstance())) {
      RequestType<?> type = typeOf(empty);
      assertThat(type.measure(bytes, "").heapBytes()).isLessThan(100);
      Allocation.assertAtMost(
          0, hex, () -> assertThat(type.decode(bytes, "").equals(empty)).isTrue());
    }
  }

  @Test
  void repeatedFieldsAreMeasured() {
    for (Message empty :
        List.of(
            TxnRequest.getDefaultInstance(),
            WatchRequest.getDefaultInstance(),
            MemberAddRequest.getDefaultInstance(),
            AuthUserAddRequest.getDefaultInstance())) {
      RequestType<?> type = typeOf(empty);
      for (int round = 0; round < 25; round++) {
        String hex =
            HexFormat.of().formatHex(randomField(empty.getDescriptorForType().getFields()));
        byte[] bytes = HexFormat.of().parseHex(hex.repeat(2_000));
        Allocation.assertAtMost(0, hex, () -> type.measure(bytes, ""));
        Allocation.assertAtMost(
            ALLOCATED_PER_KEPT_BYTE * type.measure(bytes, "").heapBytes(),
            hex,
            () -> type.decode(bytes, ""));
      }
    }
  }

  /** Returns a field that is as short as its type allows, with one such field in each message. */
  private byte[] randomField(List<FieldDescriptor> fields) {
    if (fields.isEmpty()) {
      return new byte[0];
    }
    FieldDescriptor field = fields.get(random.nextInt(fields.size()));
    byte[] content =
        field.getType() == FieldDescriptor.Type.MESSAGE
            ? randomField(field.getMessageType().getFields())
            : new byte[random.nextInt(3)];
    WireBuffer out = new WireBuffer(16);
    out.beginDelimitedField(field.getNumber(), content.length);
    out.writeBytes(content, 0, content.length);
    return out.toByteArray();
  }
}
