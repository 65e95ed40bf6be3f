package io.mooring.testkit.internal.server;

import io.mooring.member.control.ControlledMember;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * The server's logging backend inside the test kit. It prints nothing; each line goes to the {@link
 * ClusterLog} of the member whose thread logged it.
 */
public final class LogCapture implements SLF4JServiceProvider {

  private final IMarkerFactory markers = new BasicMarkerFactory();
  private final MDCAdapter context = new NOPMDCAdapter();

  @Override
  public ILoggerFactory getLoggerFactory() {
    return MemberLogger::new;
  }

  @Override
  public IMarkerFactory getMarkerFactory() {
    return markers;
  }

  @Override
  public MDCAdapter getMDCAdapter() {
    return context;
  }

  @Override
  public String getRequestedApiVersion() {
    return "2.0.99";
  }

  @Override
  public void initialize() {
    // There is nothing to configure.
  }

  /** Appends the cause's stack trace, if any, to a message. */
  static String withStackTrace(String message, @Nullable Throwable cause) {
    if (cause == null) {
      return message;
    }
    StringWriter trace = new StringWriter();
    cause.printStackTrace(new PrintWriter(trace));
    return message + System.lineSeparator() + trace.toString().stripTrailing();
  }

  private static final class MemberLogger extends LegacyAbstractLogger {

    /** Whether this is a Mooring logger. Library loggers report only warnings and errors. */
    private final boolean isMooringLogger;

    MemberLogger(String name) {
      this.name = name;
      this.isMooringLogger = name.startsWith("io.mooring.");
    }

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return isMooringLogger && isEnabled(Level.DEBUG);
    }

    @Override
    public boolean isInfoEnabled() {
      return isMooringLogger && isEnabled(Level.INFO);
    }

    @Override
    public boolean isWarnEnabled() {
      return isEnabled(Level.WARN);
    }

    @Override
    public boolean isErrorEnabled() {
      return isEnabled(Level.ERROR);
    }

    @Override
    protected @Nullable String getFullyQualifiedCallerName() {
      return null;
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level,
        @Nullable Marker marker,
        String pattern,
        Object @Nullable [] arguments,
        @Nullable Throwable cause) {
      if (ControlledMember.currentTag() instanceof ClusterLog.Source source) {
        String message = MessageFormatter.basicArrayFormat(pattern, arguments);
        source.add(level, withStackTrace(message, cause));
      }
    }

    private static boolean isEnabled(Level level) {
      return ControlledMember.currentTag() instanceof ClusterLog.Source source
          && source.isEnabled(level);
    }
  }
}
