package io.mooring.cli.plugin;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks that an engine's classes are compatible with this JVM and this release of the storage SPI.
 *
 * <p>The JVM links references lazily, so an engine built against a different SPI could serve for
 * days and then fail during a compaction. This class resolves all of the engine's SPI references
 * eagerly, and checks for unimplemented SPI methods. The SPI therefore needs no version number, and
 * an engine built for a later release still loads if it uses nothing new.
 */
final class LinkCheck {

  /**
   * Thrown for an incompatible class. The message continues a sentence whose subject is the jar.
   */
  static final class Mismatch extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Mismatch(String message) {
      super(message, null, false, false);
    }
  }

  private static final String SPI_PREFIX = "io/mooring/api/storage/";
  private static final Pattern SPI = Pattern.compile(SPI_PREFIX + "(?!tck/).*");

  private static final int MAJOR_VERSION_OFFSET = 6;
  private static final int MAJOR_VERSION_MINUS_RELEASE = 44;

  private final ClassLoader pluginLoader;

  LinkCheck(ClassLoader pluginLoader) {
    this.pluginLoader = pluginLoader;
  }

  /**
   * Checks a class file.
   *
   * @throws Mismatch for the first incompatibility found
   */
  void check(byte[] file) {
    ByteBuffer header = ByteBuffer.wrap(file);
    if (file.length < Long.BYTES || header.getInt(0) != ClassFile.MAGIC_NUMBER) {
      throw new Mismatch("is corrupt: it contains an invalid class file");
    }
    // Skip classes that don't use the SPI. A bundled library may include classes for a newer Java
    // version that it never loads on this one.
    if (!new String(file, StandardCharsets.ISO_8859_1).contains(SPI_PREFIX)) {
      return;
    }
    int release = header.getChar(MAJOR_VERSION_OFFSET) - MAJOR_VERSION_MINUS_RELEASE;
    if (release > Runtime.version().feature()) {
      throw new Mismatch(
          "was built for Java %s, but is running on Java %s"
              .formatted(release, Runtime.version().feature()));
    }
    ClassModel model = ClassFile.of().parse(file);
    var _ = model.attributes(); // parsed lazily, and last in the file: fails if that is truncated
    // A copy of the SPI inside the jar is shadowed by Mooring's own.
    if (!model.thisClass().asInternalName().startsWith(SPI_PREFIX)) {
      checkReferences(model);
      checkImplementation(model);
    }
  }

  private static void checkReferences(ClassModel model) {
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof ClassEntry type && SPI.matcher(type.asInternalName()).matches()) {
        loadSpiClass(type.asInternalName());
      } else if (entry instanceof MemberRefEntry member) {
        checkMember(
            member.owner().asInternalName(),
            member.name().stringValue(),
            member.type().stringValue());
      }
    }
  }

  private static void checkMember(String owner, String name, String descriptor) {
    if (SPI.matcher(owner).matches() && !hasMember(loadSpiClass(owner), name + descriptor)) {
      String member = name.equals("<init>") ? "a constructor of " : name + " of ";
      throw spiMismatch(
          "it uses "
              + member
              + toClassName(owner)
              + " with a signature that this release does not have");
    }
  }

  private static Class<?> loadSpiClass(String name) {
    try {
      return Class.forName(toClassName(name), false, LinkCheck.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw spiMismatch("it uses " + toClassName(name) + ", which this release does not have");
    }
  }

  /** Returns whether a type declares or inherits a member with this name and descriptor. */
  private static boolean hasMember(Class<?> type, String member) {
    return Stream.of(
                Stream.of(type.getDeclaredFields())
                    .map(field -> field.getName() + field.getType().descriptorString()),
                Stream.of(type.getDeclaredMethods())
                    .map(method -> method.getName() + descriptor(method)),
                Stream.of(type.getDeclaredConstructors())
                    .map(constructor -> "<init>" + descriptor(constructor)))
            .flatMap(members -> members)
            .anyMatch(member::equals)
        || (!member.startsWith("<init>")
            && supertypes(type).anyMatch(supertype -> hasMember(supertype, member)));
  }

  private static String descriptor(Executable member) {
    Class<?> result = member instanceof Method method ? method.getReturnType() : void.class;
    return MethodType.methodType(result, member.getParameterTypes()).descriptorString();
  }

  private static Stream<Class<?>> supertypes(Class<?> type) {
    Class<?> superclass = type.isInterface() ? Object.class : type.getSuperclass();
    return Stream.concat(Stream.ofNullable(superclass), Stream.of(type.getInterfaces()));
  }

  private void checkImplementation(ClassModel model) {
    if (model.flags().has(AccessFlag.ABSTRACT)
        || model.interfaces().stream()
            .map(ClassEntry::asInternalName)
            .noneMatch(SPI.asMatchPredicate())) {
      return;
    }
    Class<?> type;
    try {
      type = Class.forName(toClassName(model.thisClass().asInternalName()), false, pluginLoader);
    } catch (ClassNotFoundException e) {
      return; // not on a path that class loaders search, such as under META-INF
    }
    for (Method method : type.getMethods()) {
      if (Modifier.isAbstract(method.getModifiers())) {
        throw spiMismatch(
            "%s does not implement %s of %s"
                .formatted(type.getName(), method.getName(), method.getDeclaringClass().getName()));
      }
    }
  }

  private static Mismatch spiMismatch(String difference) {
    return new Mismatch("was built for a different version of the storage SPI: " + difference);
  }

  private static String toClassName(String internalName) {
    return internalName.replace('/', '.');
  }
}
