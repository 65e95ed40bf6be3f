package io.mooring.it.faults;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.ClassType;
import com.sun.jdi.Method;
import com.sun.jdi.ObjectReference;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.request.BreakpointRequest;
import com.sun.jdi.request.EventRequest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Disturbs the threads of a member through the JDK's debug interface, so that the program needs no
 * switches for such faults.
 */
final class Debugger implements AutoCloseable {

  /** The message of the errors that {@link #throwIn} causes. */
  static final String MESSAGE = "thrown by the debugger";

  private static final long LIMIT_MS = 60_000;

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
   * Waits for the next call of a method, and makes it throw an {@link Error}.
   *
   * @param method class and method without {@code io.mooring}, such as {@code
   *     log.SegmentLog.append}
   */
  void throwIn(String method) throws Exception {
    int dot = method.lastIndexOf('.');
    Method target =
        type("io.mooring." + method.substring(0, dot))
            .methodsByName(method.substring(dot + 1))
            .get(0);
    BreakpointRequest request = vm.eventRequestManager().createBreakpointRequest(target.location());
    request.setSuspendPolicy(EventRequest.SUSPEND_EVENT_THREAD);
    request.addCountFilter(1);
    request.enable();
    EventSet events =
        Objects.requireNonNull(vm.eventQueue().remove(LIMIT_MS), "no call of " + method);
    ThreadReference thread = ((BreakpointEvent) events.iterator().next()).thread();

    // While all threads are suspended, none of them can cause a collection of the new objects.
    List<ThreadReference> others =
        vm.allThreads().stream().filter(each -> !each.equals(thread)).toList();
    others.forEach(ThreadReference::suspend);
    ClassType error = type("java.lang.Error");
    Method constructor = error.concreteMethodByName("<init>", "(Ljava/lang/String;)V");
    ObjectReference thrown =
        error.newInstance(
            thread, constructor, List.of(vm.mirrorOf(MESSAGE)), ClassType.INVOKE_SINGLE_THREADED);
    thread.stop(thrown);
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
