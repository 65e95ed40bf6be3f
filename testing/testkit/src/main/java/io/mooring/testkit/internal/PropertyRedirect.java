package io.mooring.testkit.internal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Rewrites a class file to use the server's private copy of the system properties.
 *
 * <p>System properties are JVM-wide, so a class loader alone cannot isolate the test's {@code
 * io.netty.*} and {@code vertx.*} properties from those of the server's Netty and Vert.x, in either
 * direction. Each of the few static JDK methods that access properties has a counterpart in {@link
 * #TARGET}. The rewrite appends the name of {@code TARGET} to the constant pool and redirects the
 * method references to it. No instructions change, so no bytecode library is needed. See JVMS §4.4
 * for the format.
 */
final class PropertyRedirect {

  /** The class that contains the replacement methods. */
  static final String TARGET = "io.mooring.testkit.internal.server.PrivateProperties";

  private static final List<Method> REDIRECTED =
      List.of(
          new Method("java/lang/System", "getProperty"),
          new Method("java/lang/System", "getProperties"),
          new Method("java/lang/System", "setProperty"),
          new Method("java/lang/System", "clearProperty"),
          new Method("java/lang/Boolean", "getBoolean"),
          new Method("java/lang/Integer", "getInteger"),
          new Method("java/lang/Long", "getLong"));

  private static final int POOL_COUNT_OFFSET = 8;
  private static final byte UTF8 = 1;
  private static final byte LONG = 5;
  private static final byte DOUBLE = 6;
  private static final byte CLASS = 7;
  private static final byte METHOD_REF = 10;

  private record Method(String owner, String name) {}

  private final ByteBuffer file;

  /** The offset of each constant pool entry, or 0 for unused indexes. */
  private final int[] offsets;

  private final int poolEnd;

  private PropertyRedirect(byte[] classFile) {
    file = ByteBuffer.wrap(classFile);
    offsets = new int[file.getChar(POOL_COUNT_OFFSET)];
    int at = POOL_COUNT_OFFSET + 2;
    int index = 1;
    while (index < offsets.length) {
      offsets[index] = at;
      byte tag = file.get(at);
      index += tag == LONG || tag == DOUBLE ? 2 : 1;
      at += entryBytes(at);
    }
    poolEnd = at;
  }

  /** Returns the rewritten class file. May modify the given array. */
  static byte[] apply(byte[] classFile) {
    return new PropertyRedirect(classFile).rewrite();
  }

  private byte[] rewrite() {
    int nameIndex = offsets.length;
    int classIndex = nameIndex + 1;
    boolean changed = false;
    for (int at : offsets) {
      if (at != 0 && file.get(at) == METHOD_REF && isRedirected(at)) {
        file.putChar(at + 1, (char) classIndex);
        changed = true;
      }
    }
    byte[] old = file.array();
    if (!changed) {
      return old;
    }
    byte[] name = TARGET.replace('.', '/').getBytes(StandardCharsets.US_ASCII);
    return ByteBuffer.wrap(Arrays.copyOf(old, old.length + 3 + name.length + 3))
        .putChar(POOL_COUNT_OFFSET, (char) (classIndex + 1))
        .position(poolEnd)
        .put(UTF8)
        .putChar((char) name.length)
        .put(name)
        .put(CLASS)
        .putChar((char) nameIndex)
        .put(old, poolEnd, old.length - poolEnd)
        .array();
  }

  private boolean isRedirected(int methodRef) {
    int owner = referencedEntryOffset(referencedEntryOffset(methodRef + 1) + 1);
    int name = referencedEntryOffset(referencedEntryOffset(methodRef + 3) + 1);
    for (Method method : REDIRECTED) {
      if (utf8Equals(owner, method.owner) && utf8Equals(name, method.name)) {
        return true;
      }
    }
    return false;
  }

  /** Reads the constant pool index at {@code at}, and returns the offset of that entry. */
  private int referencedEntryOffset(int at) {
    return offsets[file.getChar(at)];
  }

  private boolean utf8Equals(int utf8, String text) {
    int length = file.getChar(utf8 + 1);
    return length == text.length()
        && text.equals(new String(file.array(), utf8 + 3, length, StandardCharsets.ISO_8859_1));
  }

  private int entryBytes(int at) {
    return switch (file.get(at)) {
      case UTF8 -> 3 + file.getChar(at + 1);
      case CLASS, 8, 16, 19, 20 -> 3; // String, MethodType, Module, Package
      case 15 -> 4; // MethodHandle
      case 3, 4, 9, METHOD_REF, 11, 12, 17, 18 -> 5; // Integer, Float, references, Dynamic
      case LONG, DOUBLE -> 9;
      default -> throw new ClassFormatError("unknown tag in the constant pool: " + file.get(at));
    };
  }
}
