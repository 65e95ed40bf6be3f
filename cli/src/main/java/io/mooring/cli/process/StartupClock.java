package io.mooring.cli.process;

import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Measures the time since JVM startup, for the "ready to serve" message. Some of that time passes
 * before any class is loaded, so this class reads the main thread's age from the kernel. Without
 * /proc, the clock starts when this class is loaded. The process's age would be wrong, because the
 * process begins as the launcher script, which may have spent time training the class archive.
 */
public final class StartupClock {

  /** The unit of times in /proc, which is 1/100 s on every supported Linux. */
  private static final long TICK_MS = 10;

  /**
   * A JVM loads its first class much sooner than this, so a longer time means that the two clocks
   * disagree.
   */
  private static final long MAX_BEFORE_LOAD_MS = 5_000;

  private static final int START_TIME_FIELD = 19;

  private static final long LOADED_NS = System.nanoTime();
  private static final long BEFORE_LOAD_MS = threadAgeMs();

  private StartupClock() {}

  /**
   * Starts the clock by initializing this class. Call it on the main thread, as early as possible.
   */
  public static void begin() {}

  /** Returns the milliseconds since JVM startup. May be called on any thread. */
  static long elapsedMs() {
    return BEFORE_LOAD_MS + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - LOADED_NS);
  }

  private static long threadAgeMs() {
    try {
      String stat = ProcFs.read("thread-self/stat");
      // Skip the thread name, which is in parentheses and may contain spaces.
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      long startMs = Long.parseLong(fields[START_TIME_FIELD]) * TICK_MS;
      String uptime = ProcFs.read("uptime");
      long nowMs = (long) (Double.parseDouble(uptime.substring(0, uptime.indexOf(' '))) * 1_000);
      long ageMs = nowMs - startMs;
      return ageMs >= 0 && ageMs <= MAX_BEFORE_LOAD_MS ? ageMs : 0;
    } catch (IOException | RuntimeException e) {
      return 0;
    }
  }
}
