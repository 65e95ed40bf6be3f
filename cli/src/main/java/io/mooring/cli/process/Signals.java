package io.mooring.cli.process;

import java.util.List;
import sun.misc.Signal;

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

  @SuppressWarnings("sunapi") // jdk.unsupported has the only way to handle a signal
  private static void handle(String name, Runnable action) {
    try {
      Signal.handle(new Signal(name), signal -> action.run());
    } catch (IllegalArgumentException e) {
      // With -Xrs the JVM handles no signals: they end the process at once.
    }
  }
}
