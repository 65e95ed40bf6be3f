package io.mooring.net.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.mooring.base.Check;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the conversion between protobuf and JSON must know of one type of message. It is built once
 * from the descriptor, so that the conversion itself searches nothing by name.
 */
final class MessageType {

  /** Fields are remembered in the bits of a long while a message is read. */
  private static final int MAX_FIELDS = 64;

  private final Descriptor descriptor;
  private final @Nullable Field[] byNumber;
  private final Map<String, Field> byName = new HashMap<>();

  /**
   * A field of the type. Descriptors compute some of this anew each time.
   *
   * @param key the name as etcd writes it in replies, in quotes and with a colon
   * @param message the type of a message field; null for others
   */
  record Field(
      FieldDescriptor descriptor,
      FieldDescriptor.Type type,
      boolean repeated,
      byte[] key,
      @Nullable MessageType message) {

    /** The type of a message field. */
    MessageType nested() {
      return Check.present(message, "a field that is no message");
    }
  }

  private MessageType(Descriptor descriptor) {
    this.descriptor = descriptor;
    int highest =
        descriptor.getFields().stream().mapToInt(FieldDescriptor::getNumber).max().orElse(0);
    this.byNumber = new @Nullable Field[highest + 1];
  }

  /**
   * Returns a type.
   *
   * @param known types that exist already; new ones are added. Types may contain each other, as
   *     transactions do
   */
  static MessageType of(Descriptor descriptor, Map<Descriptor, MessageType> known) {
    MessageType type = known.get(descriptor);
    if (type == null) {
      type = new MessageType(descriptor);
      known.put(descriptor, type);
      type.addFields(known);
    }
    return type;
  }

  private void addFields(Map<Descriptor, MessageType> known) {
    Check.that(descriptor.getFields().size() <= MAX_FIELDS, "a message with too many fields");
    for (FieldDescriptor field : descriptor.getFields()) {
      Check.that(!field.isMapField(), "maps have no JSON form here");
      boolean message = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      byte[] key = ('"' + field.getName() + "\":").getBytes(StandardCharsets.US_ASCII);
      Field added =
          new Field(
              field,
              field.getType(),
              field.isRepeated(),
              key,
              message ? of(field.getMessageType(), known) : null);
      byNumber[field.getNumber()] = added;
      byName.put(field.getName(), added);
      byName.put(field.getJsonName(), added);
    }
  }

  Descriptor descriptor() {
    return descriptor;
  }

  /** Returns the field with a number, or null. */
  @Nullable Field field(int number) {
    return number < byNumber.length ? byNumber[number] : null;
  }

  /** Returns the field with a name as in the proto file, or in lower camel case; or null. */
  @Nullable Field field(String name) {
    return byName.get(name);
  }
}
