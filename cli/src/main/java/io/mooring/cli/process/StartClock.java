package io.mooring.cli.process;

import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Measures the time since the start of the JVM, for the line "ready to serve". The JVM starts
 * before its first class is loaded, so the kernel is asked for the age of the main thread; where
 * /proc is missing, the time counts from the loading of this class. The age of the process would be
 * wrong: it was the launcher script before, which may have trained the class archive.
 */
public final class StartClock {

  /** Unit of the times in /proc: hundredths of a second on every supported Linux. */
  private static final long TICK_MS = 10;

  /** A JVM loads its first class far earlier; a longer time means that the two clocks differ. */
  private static final long MAX_BEFORE_MS = 5_000;

  private static final int START_TIME_FIELD = 19;

  private static final long LOADED_NS = System.nanoTime();
  private static final long BEFORE_MS = beforeMs();

  private StartClock() {}

  /** Starts the clock. Must be the first call of the main thread. */
  public static void begin() {}

  /** Milliseconds since the start. Any thread. */
  static long elapsedMs() {
    return BEFORE_MS + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - LOADED_NS);
  }

  private static long beforeMs() {
    try {
      String stat = ProcFs.read("thread-self/stat");
      // Skips the name of the thread, which is in parentheses and may contain spaces.
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      long startMs = Long.parseLong(fields[START_TIME_FIELD]) * TICK_MS;
      String uptime = ProcFs.read("uptime");
      long nowMs = (long) (Double.parseDouble(uptime.substring(0, uptime.indexOf(' '))) * 1_000);
      long before = nowMs - startMs;
      return before >= 0 && before <= MAX_BEFORE_MS ? before : 0;
    } catch (IOException | RuntimeException e) {
      return 0;
    }
  }
}
