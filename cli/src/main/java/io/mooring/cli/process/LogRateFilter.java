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
 * Limits the growth of the log. A client that causes a stack trace of 5 KB with every call adds
 * megabytes a day with this filter, instead of gigabytes an hour.
 *
 * <p>The filter counts lines by origin: logger, level, and message text without its arguments. An
 * origin may write {@value #LINES} lines in a window of one minute. Further lines are dropped, and
 * the next window begins with a line that says how many. While an origin exceeds its limit, each
 * window is twice as long as the one before, up to an hour; after a window within the limit the
 * length is a minute again.
 *
 * <p>The lines of a start are not counted, nor those about the process itself, such as why it
 * exits. Any thread may log.
 */
final class LogRateFilter extends AbstractFilter {

  private static final Logger LOG = LoggerFactory.getLogger(LogRateFilter.class);

  static final int LINES = 20;
  static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);
  static final long MAX_WINDOW_NS = TimeUnit.HOURS.toNanos(1);

  /** A start lasts until there is a quorum, and strangers can cause lines meanwhile. */
  static final int MAX_START_LINES = 10_000;

  /**
   * Libraries may put data of clients into the message text. When there are more origins than this,
   * all further texts of a logger are one origin.
   */
  private static final int MAX_ORIGINS = 1_000;

  private record Origin(String logger, Level level, String text) {}

  private final ConcurrentMap<Origin, Window> windows = new ConcurrentHashMap<>();
  private final AtomicLong startLinesLeft = new AtomicLong(MAX_START_LINES);
  private final LongSupplier clock;

  /**
   * Creates a filter without history.
   *
   * @param clock a monotonic clock in nanoseconds
   */
  LogRateFilter(LongSupplier clock) {
    super(Filter.Result.NEUTRAL, Filter.Result.DENY);
    this.clock = clock;
  }

  /** Reports that the start is over: from here on lines are counted. */
  void started() {
    startLinesLeft.set(0);
  }

  @Override
  @SuppressWarnings("deprecation") // only the format tells the origin of a line
  public Result filter(LogEvent event) {
    String logger = event.getLoggerName();
    if (LogRateFilter.class.getName().equals(logger)
        || MemberProcess.LOGGER.equals(logger)
        || startLinesLeft.getAndDecrement() > 0) {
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
            origin, (key, last) -> last == null ? Window.first(nowNs) : last.line(nowNs));
    if (window.lines() == 1 && window.droppedBefore() > 0) {
      LOG.warn("suppressed {} log messages similar to the next one", window.droppedBefore());
    }
    return window.lines() <= LINES ? onMatch : onMismatch;
  }

  /**
   * The lines of one origin.
   *
   * @param beganNs start of the window
   * @param lengthNs length of the window
   * @param lines lines in the window, dropped ones included; 1 or more
   * @param droppedBefore lines that were dropped in the previous window
   */
  private record Window(long beganNs, long lengthNs, long lines, long droppedBefore) {

    static Window first(long nowNs) {
      return new Window(nowNs, WINDOW_NS, 1, 0);
    }

    /** Returns the window after one more line. */
    Window line(long nowNs) {
      if (nowNs - beganNs < lengthNs) {
        return new Window(beganNs, lengthNs, lines + 1, droppedBefore);
      }
      long dropped = Math.max(0, lines - LINES);
      long nextNs = dropped > 0 ? Math.min(2 * lengthNs, MAX_WINDOW_NS) : WINDOW_NS;
      return new Window(nowNs, nextNs, 1, dropped);
    }
  }
}
