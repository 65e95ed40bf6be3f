package io.mooring.api.os;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends signals, and installs handlers for termination signals. */
public final class Signals {

  private Signals() {}

  /**
   * Makes SIGTERM, SIGINT and SIGHUP exit the process with status 0. By default the JVM exits with
   * 128 plus the signal number, such as 143, which systemd treats as a failure: it sends alerts and
   * may restart the service. Shutdown hooks run either way.
   */
  public static void exitWithStatusZero() {
    onTermination(name -> System.exit(0));
  }

  /** Passes SIGTERM, SIGINT and SIGHUP to a handler as TERM, INT and HUP, instead of exiting. */
  public static void onTermination(Consumer<String> handler) {
    for (String name : List.of("TERM", "INT", "HUP")) {
      handle(name, () -> handler.accept(name));
    }
  }

  /**
   * Runs {@code action} on every Ctrl-C instead of exiting. SIGTERM is handled the same way,
   * because a shell starts a script's background jobs with SIGINT ignored.
   */
  public static void onStop(Runnable action) {
    handle("INT", action);
    handle("TERM", action);
  }

  /**
   * Signal handling requires {@code sun.misc.Signal}. This uses reflection because no javac option
   * suppresses the warning about that class.
   */
  private static void handle(String name, Runnable action) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      InvocationHandler run =
          (proxy, method, arguments) -> {
            action.run();
            return null;
          };
      signal
          .getMethod("handle", signal, handler)
          .invoke(
              null,
              signal.getConstructor(String.class).newInstance(name),
              Proxy.newProxyInstance(
                  Signals.class.getClassLoader(), new Class<?>[] {handler}, run));
    } catch (InvocationTargetException e) {
      // Windows has no SIGHUP. With -Xrs the JVM handles no signals, and they terminate the process
      // immediately.
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the module jdk.unsupported is missing", e);
    }
  }

  /**
   * Sends a signal, such as {@code INT}, to processes. {@link ProcessHandle} can only send SIGTERM
   * and SIGKILL. Skips processes that have exited or that this user may not signal.
   *
   * @param name the signal's name, or the number of a real-time signal
   * @return false if the system cannot send this signal, as on Windows
   */
  public static boolean send(String name, List<ProcessHandle> processes) {
    MethodHandle kill = Kill.FUNCTION;
    int number = number(name);
    if (kill == null || number < 0) {
      return false;
    }
    for (ProcessHandle process : processes) {
      int pid = Math.toIntExact(process.pid());
      try {
        int _ = (int) kill.invokeExact(pid, number);
      } catch (Throwable e) {
        throw new LinkageError("cannot call kill(2)", e);
      }
    }
    return true;
  }

  /** Does the slow part of the first {@link #send} in advance, which takes tens of milliseconds. */
  public static void prepareToSend() {
    var _ = send("URG", List.of());
  }

  /** Returns a signal's number, which differs between systems, or -1 if there is no such signal. */
  private static int number(String name) {
    if (Character.isDigit(name.charAt(0))) {
      return Integer.parseInt(name);
    }
    try {
      Class<?> type = Class.forName("sun.misc.Signal");
      Object signal = type.getConstructor(String.class).newInstance(name);
      return (int) type.getMethod("getNumber").invoke(signal);
    } catch (InvocationTargetException e) {
      return -1;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the module jdk.unsupported is missing", e);
    }
  }

  /** Links kill(2) on first use, so that a process that sends no signal does not pay for it. */
  private static final class Kill {

    /** Null if the C library has no such function. */
    static final @Nullable MethodHandle FUNCTION = link();

    @SuppressWarnings("restricted") // the jar's manifest and the launcher enable native access
    private static @Nullable MethodHandle link() {
      Linker linker = Linker.nativeLinker();
      FunctionDescriptor signature =
          FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT);
      return linker
          .defaultLookup()
          .find("kill")
          .map(address -> linker.downcallHandle(address, signature))
          .orElse(null);
    }
  }
}
