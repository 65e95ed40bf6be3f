package io.mooring.testkit.internal.server;

import io.mooring.api.error.Secrets;
import io.mooring.testkit.internal.bridge.LogLine;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.slf4j.event.Level;

/** The latest log lines from all members of a cluster. Thread-safe. */
final class ClusterLog {

  private static final int MAX_LINES = 5_000;

  private final Deque<LogLine> lines = new ArrayDeque<>();

  /**
   * One member's log source. The member's threads carry it as their tag, which {@link LogCapture}
   * reads.
   */
  record Source(ClusterLog log, String name, Level threshold) {

    /**
     * Creates a member's log source.
     *
     * @param level the value of the {@code log-level} flag
     */
    static Source of(ClusterLog log, String name, String level) {
      Level threshold =
          switch (level) {
            case "debug" -> Level.DEBUG;
            case "info" -> Level.INFO;
            case "warn" -> Level.WARN;
            case "error", "dpanic", "panic", "fatal" -> Level.ERROR;
            default ->
                throw new IllegalArgumentException(
                    "log-level: \""
                        + Secrets.safePrefix(level)
                        + "\": must be debug, info, warn or error");
          };
      return new Source(log, name, threshold);
    }

    boolean isEnabled(Level level) {
      return level.toInt() >= threshold.toInt();
    }

    void add(Level level, String message) {
      log.add(name, level, message);
    }
  }

  /** Records what the test does to the cluster. */
  void logAction(String action) {
    add(LogLine.KIT, Level.INFO, action);
  }

  synchronized List<LogLine> lines() {
    return List.copyOf(lines);
  }

  private synchronized void add(String source, Level level, String message) {
    if (lines.size() == MAX_LINES) {
      lines.removeFirst();
    }
    lines.addLast(new LogLine(Instant.now(), source, level.name(), message));
  }
}
