package io.mooring.net.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.mooring.base.Check;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Makes random messages of any type, with extreme values among them. */
public final class RandomMessages {

  private static final int MAX_DEPTH = 5;
  private static final String CHARS = "ab\"\\/<\n\u0001\u007fäß→😀";

  private final Random random;

  /** A request to the gateway. */
  public record JsonRequest(String path, String json) {}

  public RandomMessages(Random random) {
    this.random = random;
  }

  /** Returns a request to any path of the gateway, except the excluded ones. */
  public JsonRequest nextJson(Set<String> excluded) throws InvalidProtocolBufferException {
    List<String> paths =
        GatewayRoutes.byPath().keySet().stream()
            .filter(path -> !excluded.contains(path))
            .sorted()
            .toList();
    String path = paths.get(random.nextInt(paths.size()));
    MessageType type = Check.present(GatewayRoutes.find(path), "no such path").request();
    return new JsonRequest(path, JsonFormat.printer().print(next(type.descriptor())));
  }

  public DynamicMessage next(Descriptor type) {
    return next(type, 0);
  }

  private DynamicMessage next(Descriptor type, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      boolean tooDeep =
          field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && depth == MAX_DEPTH;
      if (tooDeep || random.nextInt(3) == 0) {
        continue;
      }
      if (field.isRepeated()) {
        for (int i = random.nextInt(4); i > 0; i--) {
          message.addRepeatedField(field, value(field, depth));
        }
      } else {
        message.setField(field, value(field, depth));
      }
    }
    return message.build();
  }

  private Object value(FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case BOOLEAN -> random.nextBoolean();
      case INT -> (int) number();
      case LONG -> number();
      case STRING -> text();
      case BYTE_STRING -> ByteString.copyFrom(bytes());
      case ENUM -> enumValue(field.getEnumType().getValues());
      case MESSAGE -> next(field.getMessageType(), depth + 1);
      default -> throw new IllegalArgumentException(field.toString());
    };
  }

  private EnumValueDescriptor enumValue(List<EnumValueDescriptor> values) {
    return random.nextInt(5) == 0
        ? values.get(0).getType().findValueByNumberCreatingIfUnknown(1000 + random.nextInt(9))
        : values.get(random.nextInt(values.size()));
  }

  private long number() {
    return switch (random.nextInt(6)) {
      case 0 -> 0;
      case 1 -> Long.MIN_VALUE;
      case 2 -> Long.MAX_VALUE;
      case 3 -> -1;
      default -> random.nextLong() >> random.nextInt(64);
    };
  }

  private String text() {
    int[] chars = CHARS.codePoints().toArray();
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(12); i > 0; i--) {
      text.appendCodePoint(chars[random.nextInt(chars.length)]);
    }
    return text.toString();
  }

  private byte[] bytes() {
    byte[] bytes = new byte[random.nextInt(20) == 0 ? random.nextInt(200_000) : random.nextInt(9)];
    random.nextBytes(bytes);
    return bytes;
  }
}
