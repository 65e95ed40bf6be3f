package io.mooring.client.vertx.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.shareddata.ClusterSerializable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputFilter.Status;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serializes map keys and values as a type letter followed by the object.
 *
 * <ul>
 *   <li>{@code S}: a UTF-8 string
 *   <li>{@code C}: the name of a {@link ClusterSerializable} class, a space, and the bytes that the
 *       object wrote
 *   <li>{@code J}: Java serialization
 * </ul>
 */
public final class Serializer {
  private static final ObjectInputFilter LIMITS =
      ObjectInputFilter.Config.createFilter("maxdepth=32;maxarray=16777216");
  private static final ObjectInputFilter VALUE_TYPES =
      ObjectInputFilter.Config.createFilter("java.lang.*;java.math.*;java.time.*;java.util.*;!*");

  private final ClassLoader loader;
  private final @Nullable ObjectInputFilter filter;

  /**
   * Creates a serializer whose Java deserialization accepts the JDK's value types and whatever
   * {@code filter} allows.
   */
  public Serializer(@Nullable ClassLoader loader, @Nullable ObjectInputFilter filter) {
    this.loader = loader != null ? loader : Serializer.class.getClassLoader();
    this.filter = filter;
  }

  Buffer encode(Object object) {
    Buffer out = Buffer.buffer();
    // UTF-8 cannot represent an unpaired surrogate.
    if (object instanceof String text && UTF_8.newEncoder().canEncode(text)) {
      return out.appendString("S").appendString(text);
    }
    if (object instanceof ClusterSerializable serializable) {
      Buffer body = Buffer.buffer();
      serializable.writeToBuffer(body);
      return out.appendString("C" + object.getClass().getName() + " ").appendBuffer(body);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream stream = new ObjectOutputStream(bytes)) {
      stream.writeObject(object);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "cannot serialize a " + object.getClass().getName() + ": " + e, e);
    }
    try {
      // Deserialize now, so that a disallowed class fails the writer rather than the readers.
      readJava(bytes.toByteArray(), 0);
    } catch (IOException | ClassNotFoundException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return out.appendString("J").appendBytes(bytes.toByteArray());
  }

  /** Decodes the object that starts at {@code offset} and extends to the end of {@code bytes}. */
  Object decode(byte[] bytes, int offset) {
    int start = offset + 1;
    try {
      return switch (offset < bytes.length ? bytes[offset] : 0) {
        case 'S' -> new String(bytes, start, bytes.length - start, UTF_8);
        case 'C' -> readClusterSerializable(bytes, start);
        case 'J' -> readJava(bytes, start);
        default -> throw new IOException("the entry was not written by a cluster manager");
      };
    } catch (IOException | ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read an entry of a shared map: " + e, e);
    } catch (RuntimeException e) {
      // Not chained: a parser's message may quote the entry.
      throw new IllegalStateException(
          "cannot read an entry of a shared map: " + e.getClass().getName());
    }
  }

  private Object readClusterSerializable(byte[] bytes, int start)
      throws ReflectiveOperationException {
    int space = start;
    while (bytes[space] != ' ') {
      space++;
    }
    // Don't initialize the class, so that none of its code runs before its type is checked.
    Constructor<? extends ClusterSerializable> constructor =
        Class.forName(new String(bytes, start, space - start, UTF_8), false, loader)
            .asSubclass(ClusterSerializable.class)
            .getDeclaredConstructor();
    constructor.trySetAccessible();
    ClusterSerializable object = constructor.newInstance();
    object.readFromBuffer(
        0, Buffer.buffer().appendBytes(bytes, space + 1, bytes.length - space - 1));
    return object;
  }

  private Object readJava(byte[] bytes, int start) throws IOException, ClassNotFoundException {
    List<String> rejected = new ArrayList<>();
    try (ObjectInputStream stream =
        new ObjectInputStream(new ByteArrayInputStream(bytes, start, bytes.length - start)) {
          @Override
          protected Class<?> resolveClass(ObjectStreamClass type)
              throws IOException, ClassNotFoundException {
            try {
              return Class.forName(type.getName(), false, loader);
            } catch (ClassNotFoundException perhapsPrimitive) {
              return super.resolveClass(type);
            }
          }
        }) {
      ObjectInputFilter classes =
          info -> {
            Status status = filter == null ? Status.UNDECIDED : filter.checkInput(info);
            if (status == Status.UNDECIDED) {
              status = VALUE_TYPES.checkInput(info);
            }
            if (status == Status.REJECTED && info.serialClass() != null) {
              rejected.add(info.serialClass().getTypeName());
            }
            return status;
          };
      ObjectInputFilter limits = ObjectInputFilter.merge(LIMITS, stream.getObjectInputFilter());
      stream.setObjectInputFilter(ObjectInputFilter.merge(limits, classes));
      return stream.readObject();
    } catch (InvalidClassException e) {
      if (rejected.isEmpty()) {
        throw e;
      }
      throw new IOException(
          rejected.get(0) + " is not allowed in shared maps by the manager's serialFilter", e);
    }
  }
}
