package io.mooring.testkit.internal.server;

import io.mooring.api.error.Secrets;
import io.mooring.testkit.internal.bridge.LogLine;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.slf4j.event.Level;

/** The latest lines of all members of a cluster. Any thread. */
final class ClusterLog {

  private static final int MAX_LINES = 5_000;

  private final Deque<LogLine> lines = new ArrayDeque<>();

  /** The part of one member. Its threads carry it as their tag, where {@link LogCapture} looks. */
  record Source(ClusterLog log, String name, Level threshold) {

    /**
     * Returns the source of a member.
     *
     * @param level the value of the flag {@code log-level}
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
                        + Secrets.plainPart(level)
                        + "\": must be debug, info, warn or error");
          };
      return new Source(log, name, threshold);
    }

    boolean takes(Level level) {
      return level.toInt() >= threshold.toInt();
    }

    void add(Level level, String message) {
      log.add(name, level, message);
    }
  }

  /** Records what the test does to the cluster. */
  void note(String action) {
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
