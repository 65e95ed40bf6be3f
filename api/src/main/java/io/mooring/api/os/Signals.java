package io.mooring.api.os;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Consumer;

/** Installs handlers for termination signals. */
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
}
