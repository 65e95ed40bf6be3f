package io.mooring.api.os;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;

/** What the process does at the signals that stop it. */
public final class Signals {

  private Signals() {}

  /**
   * Lets these signals end the process with status 0. The JVM itself ends with 128 and the number
   * of the signal, such as 143; systemd takes that for a failure, sends its alerts and may start
   * the service again. Shutdown hooks run in both cases.
   */
  public static void exitWithStatusZero() {
    for (String name : List.of("TERM", "INT", "HUP")) {
      handle(name, () -> System.exit(0));
    }
  }

  /**
   * Runs an action at each Ctrl-C, in place of the exit. A shell starts the background jobs of a
   * script without INT, so TERM does that, too.
   */
  public static void onStop(Runnable action) {
    handle("INT", action);
    handle("TERM", action);
  }

  /** Only {@code sun.misc.Signal} can. No option of javac silences its warning about that class. */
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
      // Windows has no HUP. With -Xrs the JVM handles no signals: they end the process at once.
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the module jdk.unsupported is missing", e);
    }
  }
}
