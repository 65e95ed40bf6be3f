package io.mooring.base;

import io.mooring.net.vertx.VertxLoggers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.Logger;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.Property;

/** Collects lines of the log, each with its level, until it is closed. Any thread. */
public final class CapturedLog extends AbstractAppender implements AutoCloseable {

  private static final String SWITCHED_OFF = VertxLoggers.CONNECTIONS;

  /** Netty reports here what ends after its event loop, even a loop of an earlier test. */
  private static final String AFTER_SHUTDOWN =
      "io.netty.util.concurrent.DefaultPromise.rejectedExecution";

  private static final AtomicLong CREATED = new AtomicLong();

  private final ConcurrentLinkedQueue<String> lines = new ConcurrentLinkedQueue<>();
  private final Logger root = (Logger) LogManager.getRootLogger();
  private final String source;
  private final Level level;
  private final boolean defects;

  private CapturedLog(String source, Level level, boolean defects) {
    // Log4j ignores a second appender of the same name.
    super("captured log " + CREATED.incrementAndGet(), null, null, true, Property.EMPTY_ARRAY);
    this.source = source;
    this.level = level;
    this.defects = defects;
    start();
    root.addAppender(this);
  }

  /** Collects what one class logs, from level INFO. */
  public static CapturedLog of(Class<?> source) {
    return new CapturedLog(source.getName(), Level.INFO, false);
  }

  /** Collects the errors that the project and its libraries log. */
  public static CapturedLog errors() {
    return new CapturedLog("", Level.ERROR, false);
  }

  /**
   * Collects the errors with a stack trace, and the trace with them. Leaves out the logger that the
   * program switches off.
   */
  public static CapturedLog defects() {
    return new CapturedLog("", Level.ERROR, true);
  }

  @Override
  public void append(LogEvent event) {
    if (!event.getLoggerName().startsWith(source)
        || !event.getLevel().isMoreSpecificThan(level)
        || event.getLoggerName().equals(AFTER_SHUTDOWN)
        || defects && (event.getThrown() == null || event.getLoggerName().equals(SWITCHED_OFF))) {
      return;
    }
    String line = event.getLevel() + " " + event.getMessage().getFormattedMessage();
    lines.add(defects ? line + "\n" + trace(event.getThrown()) : line);
  }

  private static String trace(Throwable thrown) {
    StringBuilder text = new StringBuilder();
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      text.append(cause).append('\n');
      for (StackTraceElement frame : cause.getStackTrace()) {
        text.append("  at ").append(frame).append('\n');
      }
    }
    return text.toString();
  }

  /** Returns the lines since the last call. */
  public List<String> take() {
    List<String> taken = new ArrayList<>();
    for (String line = lines.poll(); line != null; line = lines.poll()) {
      taken.add(line);
    }
    return taken;
  }

  @Override
  public void close() {
    root.removeAppender(this);
    stop();
  }
}
