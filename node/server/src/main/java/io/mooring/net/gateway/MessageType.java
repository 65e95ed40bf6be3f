package io.mooring.net.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.mooring.base.Check;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The information needed to convert one message type between protobuf and JSON. It is built once
 * from the descriptor, so that conversion needs no descriptor lookups by name.
 */
final class MessageType {

  /** The decoder tracks the fields that it has seen in the bits of a long. */
  private static final int MAX_FIELDS = 64;

  private final Descriptor descriptor;
  private final @Nullable Field[] byNumber;
  private final Map<String, Field> byName = new HashMap<>();

  /**
   * A field of the message type. Caches properties that descriptors recompute on every call.
   *
   * @param key the name as etcd writes it in responses, quoted and followed by a colon
   * @param message the type of a message field; null for other fields
   */
  record Field(
      FieldDescriptor descriptor,
      FieldDescriptor.Type type,
      boolean repeated,
      byte[] key,
      @Nullable MessageType message) {

    /** Returns the type of a message field. */
    MessageType nested() {
      return Check.present(message, "not a message field");
    }
  }

  private MessageType(Descriptor descriptor) {
    this.descriptor = descriptor;
    int highest =
        descriptor.getFields().stream().mapToInt(FieldDescriptor::getNumber).max().orElse(0);
    this.byNumber = new @Nullable Field[highest + 1];
  }

  /**
   * Returns the type for a descriptor.
   *
   * @param typeCache the types built so far, to which new ones are added. Types may be recursive,
   *     as transactions are
   */
  static MessageType of(Descriptor descriptor, Map<Descriptor, MessageType> typeCache) {
    MessageType type = typeCache.get(descriptor);
    if (type == null) {
      type = new MessageType(descriptor);
      typeCache.put(descriptor, type);
      type.addFields(typeCache);
    }
    return type;
  }

  private void addFields(Map<Descriptor, MessageType> typeCache) {
    Check.that(descriptor.getFields().size() <= MAX_FIELDS, "the message type has too many fields");
    for (FieldDescriptor field : descriptor.getFields()) {
      Check.that(!field.isMapField(), "map fields are not supported");
      boolean message = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      byte[] key = ('"' + field.getName() + "\":").getBytes(StandardCharsets.US_ASCII);
      Field added =
          new Field(
              field,
              field.getType(),
              field.isRepeated(),
              key,
              message ? of(field.getMessageType(), typeCache) : null);
      byNumber[field.getNumber()] = added;
      byName.put(field.getName(), added);
      byName.put(field.getJsonName(), added);
    }
  }

  Descriptor descriptor() {
    return descriptor;
  }

  /** Returns the field with the given number, or null. */
  @Nullable Field field(int number) {
    return number < byNumber.length ? byNumber[number] : null;
  }

  /** Returns the field with the given proto name or lower camel case name, or null. */
  @Nullable Field field(String name) {
    return byName.get(name);
  }
}
