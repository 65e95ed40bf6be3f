package io.mooring.testkit.internal;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodBuilder;
import java.lang.classfile.MethodElement;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.LoadableConstantEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodHandleDesc;
import java.util.Map;
import java.util.Set;

/**
 * Rewrites a class file to use the server's private copy of the system properties.
 *
 * <p>System properties are JVM-wide, so a class loader alone cannot isolate the test's {@code
 * io.netty.*} and {@code vertx.*} properties from those of the server's Netty and Vert.x, in either
 * direction. Each of the few static JDK methods that access properties has a counterpart in {@link
 * #TARGET}, to which calls and method references are redirected.
 */
final class PropertyRedirect {

  /** The class that contains the replacement methods. */
  static final String TARGET = "io.mooring.testkit.internal.server.PrivateProperties";

  private static final ClassDesc TARGET_CLASS = ClassDesc.of(TARGET);

  /** The names of the redirected methods, by the internal name of their class. */
  private static final Map<String, Set<String>> REDIRECTED =
      Map.of(
          "java/lang/System",
          Set.of("getProperty", "getProperties", "setProperty", "clearProperty"),
          "java/lang/Boolean",
          Set.of("getBoolean"),
          "java/lang/Integer",
          Set.of("getInteger"),
          "java/lang/Long",
          Set.of("getLong"));

  /**
   * Generating stack maps requires the hierarchy of the server's classes, some of which are
   * optional and missing. No types change, so each method keeps its original stack map instead.
   */
  private static final ClassFile CLASS_FILE =
      ClassFile.of(ClassFile.StackMapsOption.DROP_STACK_MAPS);

  private PropertyRedirect() {}

  /** Returns the rewritten class file, or the given one if it accesses no properties. */
  static byte[] apply(byte[] classFile) {
    ClassModel model = CLASS_FILE.parse(classFile);
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof MethodRefEntry method && isRedirected(method)) {
        return CLASS_FILE.transformClass(
            model, ClassTransform.transformingMethods(PropertyRedirect::rewriteMethod));
      }
    }
    return classFile;
  }

  private static void rewriteMethod(MethodBuilder method, MethodElement element) {
    if (element instanceof CodeModel original) {
      method.withCode(code -> {
        original.forEach(instruction -> rewriteInstruction(code, instruction));
        original.findAttribute(Attributes.stackMapTable()).ifPresent(code::with);
      });
    } else {
      method.with(element);
    }
  }

  private static void rewriteInstruction(CodeBuilder code, CodeElement element) {
    switch (element) {
      case InvokeInstruction call when isRedirected(call.method()) ->
          code.invokestatic(TARGET_CLASS, call.name().stringValue(), call.typeSymbol());
      case InvokeDynamicInstruction call -> {
        InvokeDynamicEntry site = call.invokedynamic();
        ConstantDesc[] arguments =
            site.bootstrap().arguments().stream()
                .map(PropertyRedirect::redirect)
                .toArray(ConstantDesc[]::new);
        code.invokedynamic(site.asSymbol().withArgs(arguments));
      }
      default -> code.with(element);
    }
  }

  /** Redirects a method reference, such as {@code System::getProperty}. */
  private static ConstantDesc redirect(LoadableConstantEntry argument) {
    if (argument instanceof MethodHandleEntry entry && isRedirected(entry.reference())) {
      DirectMethodHandleDesc handle = entry.asSymbol();
      return MethodHandleDesc.ofMethod(
          handle.kind(), TARGET_CLASS, handle.methodName(), handle.invocationType());
    }
    return argument.constantValue();
  }

  private static boolean isRedirected(MemberRefEntry method) {
    Set<String> names = REDIRECTED.get(method.owner().asInternalName());
    return names != null && names.contains(method.name().stringValue());
  }
}
