package io.mooring.cli.process;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Filter;
import org.apache.logging.log4j.core.Filter.Result;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.filter.AbstractFilter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rate-limits the server log. A client that triggers a 5 KB stack trace on every call adds
 * megabytes per day with this filter, instead of gigabytes per hour.
 *
 * <p>Lines are counted per origin: the logger, level and message template. An origin may log
 * {@value #MAX_LINES_PER_WINDOW} lines per one-minute window. Additional lines are dropped, and
 * their number is logged at the start of the next window. After each window in which an origin
 * exceeds the limit, its window length doubles, up to an hour. After a window within the limit, the
 * length resets to one minute.
 *
 * <p>Startup lines are exempt, as are lines about the process itself, such as why it exits.
 * Thread-safe.
 */
final class LogRateFilter extends AbstractFilter {

  private static final Logger LOG = LoggerFactory.getLogger(LogRateFilter.class);

  static final int MAX_LINES_PER_WINDOW = 20;
  static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);
  static final long MAX_WINDOW_NS = TimeUnit.HOURS.toNanos(1);

  /**
   * Caps the startup exemption. Startup lasts until there is a quorum, and untrusted connections
   * can trigger log lines in the meantime.
   */
  static final int MAX_STARTUP_LINES = 10_000;

  /**
   * Libraries may put client data in the message template. Beyond this many origins, all new
   * templates from a logger count as one origin.
   */
  private static final int MAX_ORIGINS = 1_000;

  private record Origin(String logger, Level level, String text) {}

  private final ConcurrentMap<Origin, Window> windows = new ConcurrentHashMap<>();
  private final AtomicLong startupLinesLeft = new AtomicLong(MAX_STARTUP_LINES);
  private final LongSupplier clock;

  /**
   * Creates a filter.
   *
   * @param clock a monotonic clock in nanoseconds
   */
  LogRateFilter(LongSupplier clock) {
    super(Filter.Result.NEUTRAL, Filter.Result.DENY);
    this.clock = clock;
  }

  /** Marks the end of startup, which enables rate limiting. */
  void onStartupComplete() {
    startupLinesLeft.set(0);
  }

  @Override
  @SuppressWarnings("deprecation") // only the message template identifies a line's origin
  public Result filter(LogEvent event) {
    String logger = event.getLoggerName();
    if (LogRateFilter.class.getName().equals(logger)
        || MemberProcess.LOGGER.equals(logger)
        || startupLinesLeft.getAndDecrement() > 0) {
      return onMatch;
    }
    String text = event.getMessage().getFormat();
    Origin origin = new Origin(logger, event.getLevel(), text == null ? "" : text);
    if (windows.size() >= MAX_ORIGINS && !windows.containsKey(origin)) {
      origin = new Origin(logger, event.getLevel(), "");
    }
    long nowNs = clock.getAsLong();
    Window window =
        windows.compute(
            origin, (key, last) -> last == null ? Window.first(nowNs) : last.countLine(nowNs));
    if (window.lines() == 1 && window.droppedBefore() > 0) {
      LOG.warn("suppressed {} log messages similar to the next one", window.droppedBefore());
    }
    return window.lines() <= MAX_LINES_PER_WINDOW ? onMatch : onMismatch;
  }

  /**
   * The current rate limit window of one origin.
   *
   * @param startNs the start of the window
   * @param lengthNs the length of the window
   * @param lines the number of lines in the window, including dropped ones; at least 1
   * @param droppedBefore the number of lines dropped in the previous window
   */
  private record Window(long startNs, long lengthNs, long lines, long droppedBefore) {

    static Window first(long nowNs) {
      return new Window(nowNs, WINDOW_NS, 1, 0);
    }

    /** Counts one more line, and returns the updated window or a new one. */
    Window countLine(long nowNs) {
      if (nowNs - startNs < lengthNs) {
        return new Window(startNs, lengthNs, lines + 1, droppedBefore);
      }
      long dropped = Math.max(0, lines - MAX_LINES_PER_WINDOW);
      long nextNs = dropped > 0 ? Math.min(2 * lengthNs, MAX_WINDOW_NS) : WINDOW_NS;
      return new Window(nowNs, nextNs, 1, dropped);
    }
  }
}
