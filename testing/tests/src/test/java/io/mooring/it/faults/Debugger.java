package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.ClassType;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Disturbs the threads of a member through the JDK's debug interface, so that the program needs no
 * switches for such faults.
 */
final class Debugger implements AutoCloseable {

  /** The message of the errors that {@link #throwIn} causes. */
  static final String MESSAGE = "thrown by the debugger";

  private final VirtualMachine vm;

  /** Connects to a member that was started with {@link #flag}. */
  Debugger(int port) throws IOException, IllegalConnectorArgumentsException {
    AttachingConnector connector =
        Bootstrap.virtualMachineManager().attachingConnectors().stream()
            .filter(each -> each.name().equals("com.sun.jdi.SocketAttach"))
            .findFirst()
            .orElseThrow();
    Map<String, Connector.Argument> arguments = connector.defaultArguments();
    Objects.requireNonNull(arguments.get("hostname")).setValue("127.0.0.1");
    Objects.requireNonNull(arguments.get("port")).setValue(Integer.toString(port));
    vm = connector.attach(arguments);
  }

  /** Returns the flag with which a JVM accepts a debugger. */
  static String flag(int port) {
    return "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:" + port;
  }

  /** Interrupts the thread of a name, which must exist. */
  void interrupt(String thread) {
    thread(thread).interrupt();
  }

  /** Stops the thread of a name until this debugger is closed. */
  void suspend(String thread) {
    thread(thread).suspend();
  }

  private ThreadReference thread(String name) {
    return vm.allThreads().stream()
        .filter(each -> each.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no thread is named " + name));
  }

  /**
   * Makes the next call of a method throw an {@link Error}, by changing its code. Stopping a thread
   * would also interrupt it, which is a different fault.
   *
   * @param method class and method without {@code io.mooring}, such as {@code
   *     log.SegmentLog.append}
   */
  void throwIn(String method) throws IOException {
    int dot = method.lastIndexOf('.');
    String className = "io.mooring." + method.substring(0, dot);
    String methodName = method.substring(dot + 1);
    ClassType type = type(className);
    assertThat(type.methodsByName(methodName)).as(method).isNotEmpty();
    ClassWriter changed = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    ClassVisitor editor =
        new ClassVisitor(Opcodes.ASM9, changed) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] thrown) {
            MethodVisitor code = super.visitMethod(access, name, descriptor, signature, thrown);
            return name.equals(methodName) ? new ThrowOnce(code) : code;
          }
        };
    new ClassReader(className).accept(editor, 0);
    vm.redefineClasses(Map.of(type, changed.toByteArray()));
  }

  /** Adds {@code if (System.setProperty(MESSAGE, "") == null) throw new Error(MESSAGE);}. */
  private static final class ThrowOnce extends MethodVisitor {
    ThrowOnce(MethodVisitor code) {
      super(Opcodes.ASM9, code);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      Label original = new Label();
      visitLdcInsn(MESSAGE);
      visitLdcInsn("");
      visitMethodInsn(
          Opcodes.INVOKESTATIC,
          "java/lang/System",
          "setProperty",
          "(Ljava/lang/String;Ljava/lang/String;)Ljava/lang/String;",
          false);
      visitJumpInsn(Opcodes.IFNONNULL, original);
      visitTypeInsn(Opcodes.NEW, "java/lang/Error");
      visitInsn(Opcodes.DUP);
      visitLdcInsn(MESSAGE);
      visitMethodInsn(
          Opcodes.INVOKESPECIAL, "java/lang/Error", "<init>", "(Ljava/lang/String;)V", false);
      visitInsn(Opcodes.ATHROW);
      visitLabel(original);
      visitFrame(Opcodes.F_SAME, 0, null, 0, null);
      visitInsn(Opcodes.NOP); // the original code may begin with a frame of its own
    }
  }

  private ClassType type(String name) {
    return (ClassType) vm.classesByName(name).get(0);
  }

  /** Disconnects, which lets all threads continue. */
  @Override
  public void close() {
    try {
      vm.dispose();
    } catch (VMDisconnectedException expected) {
      // The member has ended already.
    }
  }
}
