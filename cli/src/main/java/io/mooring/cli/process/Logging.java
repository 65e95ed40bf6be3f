package io.mooring.cli.process;

import io.mooring.api.os.CurrentProcess;
import io.mooring.base.Check;
import io.mooring.base.IoReason;
import io.mooring.base.StartupException;
import io.mooring.config.LogRotation;
import io.mooring.config.NodeConfig.Logs;
import io.mooring.net.vertx.VertxLoggers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.Filter;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.StringLayout;
import org.apache.logging.log4j.core.appender.ConsoleAppender;
import org.apache.logging.log4j.core.appender.FileAppender;
import org.apache.logging.log4j.core.appender.RollingFileAppender;
import org.apache.logging.log4j.core.appender.rolling.DefaultRolloverStrategy;
import org.apache.logging.log4j.core.appender.rolling.SizeBasedTriggeringPolicy;
import org.apache.logging.log4j.core.appender.rolling.action.Action;
import org.apache.logging.log4j.core.appender.rolling.action.DeleteAction;
import org.apache.logging.log4j.core.appender.rolling.action.IfAccumulatedFileCount;
import org.apache.logging.log4j.core.appender.rolling.action.IfAny;
import org.apache.logging.log4j.core.appender.rolling.action.IfFileName;
import org.apache.logging.log4j.core.appender.rolling.action.IfLastModified;
import org.apache.logging.log4j.core.appender.rolling.action.PathCondition;
import org.apache.logging.log4j.core.config.AbstractConfiguration;
import org.apache.logging.log4j.core.config.Configuration;
import org.apache.logging.log4j.core.config.ConfigurationSource;
import org.apache.logging.log4j.core.config.Configurator;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.filter.AbstractFilter;
import org.apache.logging.log4j.core.layout.PatternLayout;
import org.apache.logging.log4j.layout.template.json.JsonTemplateLayout;
import org.jspecify.annotations.Nullable;

/**
 * Configures Log4j for the standalone program. An application that embeds a member configures its
 * own logging backend and does not use this class.
 */
public final class Logging {

  /**
   * The pattern for a single-line message. Clients control parts of it, such as host names, so
   * control characters are escaped as in JSON and bidirectional formatting characters are removed.
   * Otherwise a client could forge log lines or change what a terminal shows.
   */
  private static final String MESSAGE =
      "%replace{%encode{%msg}{JSON}}" + "{\\\\([\"\\\\/])|[\\u2028-\\u202e\\u2066-\\u2069]}{$1}";

  /**
   * The pattern for a stack trace. Only frames and causes may start a line, never text from an
   * exception message.
   */
  private static final String TRACE =
      "%replace{%throwable}"
          + "{\\R(?!\\t*(at |\\.\\.\\. |Caused by: |Suppressed: )|\\z)|[\\p{Cc}&&[^\\n\\t]]}{ }";

  private static final String PATTERN =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'}{UTC} %-5level %logger{1} " + MESSAGE + "\n" + TRACE;

  /** Log levels for noisy libraries. They don't apply at DEBUG. */
  private static final Map<String, Level> LIBRARY_LEVELS =
      Map.of(
          // Netty's warnings are meant for developers, not operators.
          "io.netty",
          Level.ERROR,
          // Logs an error for every non-HTTP connection, so any client could flood the log.
          VertxLoggers.CONNECTIONS,
          Level.OFF,
          // Warns, without the cause, if a connection closes immediately. The caller reports why.
          VertxLoggers.CLIENT_CONNECTIONS,
          Level.ERROR,
          // Logs an error if a connection outlives its event loop, which can happen in any
          // shutdown.
          "io.netty.util.concurrent.DefaultPromise.rejectedExecution",
          Level.OFF);

  static final Filter DROP_WARM_UP_LINES =
      new AbstractFilter() {
        @Override
        public Result filter(LogEvent event) {
          // Vert.x reports a blocked event loop from another thread.
          String blockedLoop = "Thread " + RequestWarmUp.THREAD_PREFIX;
          return event.getThreadName().startsWith(RequestWarmUp.THREAD_PREFIX)
                  || event.getMessage().getFormattedMessage().startsWith(blockedLoop)
              ? Result.DENY
              : Result.NEUTRAL;
        }
      };

  private Logging() {}

  /**
   * Installs the configuration.
   *
   * @throws StartupException if a log file cannot be written
   */
  @SuppressWarnings("ReferenceEquality") // checks that Log4j uses this instance
  public static LoggerContext install(Logs logs) {
    logs.outputs().forEach(Logging::checkWritable);
    Configuration configuration;
    try {
      configuration = configuration(logs, CurrentProcess::isTerminal);
    } catch (IllegalStateException e) {
      // Log4j has already printed the reason. This happens with special files, such as sockets.
      throw new StartupException("cannot write the log to " + logs.outputs() + " (--log-outputs)");
    }
    LoggerContext context = Configurator.initialize(configuration);
    if (context.getConfiguration() != configuration) {
      // A logger created earlier, such as by a plug-in, has triggered Log4j's default
      // configuration.
      context.setConfiguration(configuration);
    }
    setLevel(context, logs.level());
    return context;
  }

  /**
   * Checks a log file in advance, because Log4j prints several stack traces if it cannot open one.
   */
  private static void checkWritable(String output) {
    if (console(output) != null) {
      return;
    }
    Path file = Path.of(output).toAbsolutePath();
    try {
      Path directory = file.getParent();
      if (directory != null && !Files.isDirectory(directory)) {
        Files.createDirectories(directory);
      }
      // Don't open special files: closing a pipe would signal end-of-file to its reader.
      if (!Files.exists(file) || Files.isRegularFile(file) || Files.isDirectory(file)) {
        Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND).close();
      }
    } catch (IOException e) {
      throw new StartupException(
          "cannot write the log to " + file + " (--log-outputs): " + IoReason.of(e));
    }
  }

  /** Changes the level of the installed configuration. Its outputs stay open. */
  public static void setLevel(Logs logs) {
    LoggerContext context = LoggerContext.getContext(false);
    setLevel(context, logs.level());
    onStartupComplete(context);
  }

  /** Marks the end of startup. Log lines are rate-limited from now on. */
  static void onStartupComplete(LoggerContext context) {
    if (context.getConfiguration().getRootLogger().getFilter() instanceof LogRateFilter filter) {
      filter.onStartupComplete();
    }
  }

  /** Sets the log level. Rate limiting applies at every level except DEBUG. */
  static void setLevel(LoggerContext context, String name) {
    Level level = Level.valueOf(name);
    boolean debug = level.equals(Level.DEBUG);
    Configuration config = context.getConfiguration();
    LoggerConfig root = config.getRootLogger();
    root.setLevel(level);
    config
        .getLoggers()
        .forEach((logger, loggerConfig) ->
            loggerConfig.setLevel(debug ? level : LIBRARY_LEVELS.getOrDefault(logger, level)));
    if (debug) {
      root.removeFilter(root.getFilter());
    } else if (!root.hasFilter()) {
      root.addFilter(new LogRateFilter(System::nanoTime));
    }
    context.updateLoggers();
  }

  /**
   * Builds the configuration for the given level, format and outputs.
   *
   * @param isTerminal whether a file descriptor (1 or 2) refers to a terminal
   */
  static Configuration configuration(Logs logs, IntPredicate isTerminal) {
    FixedConfiguration config = new FixedConfiguration(Level.valueOf(logs.level()));
    int number = 0;
    for (String output : logs.outputs()) {
      Appender appender =
          new QueuedAppender(appender(config, "output" + number++, output, logs, isTerminal));
      config.addAppender(appender);
      config.getRootLogger().addAppender(appender, null, DROP_WARM_UP_LINES);
    }
    LIBRARY_LEVELS.forEach((logger, level) ->
        config.addLogger(logger, new LoggerConfig(logger, level, /* additive= */ true)));
    return config;
  }

  /** Returns the standard stream that an output refers to, or null if it is a file. */
  private static ConsoleAppender.@Nullable Target console(String output) {
    return switch (output) {
      case "stderr" -> ConsoleAppender.Target.SYSTEM_ERR;
      case "stdout" -> ConsoleAppender.Target.SYSTEM_OUT;
      default -> null;
    };
  }

  private static Appender appender(
      Configuration config, String name, String output, Logs logs, IntPredicate isTerminal) {
    ConsoleAppender.Target console = console(output);
    boolean json =
        switch (logs.format()) {
          case JSON -> true;
          case CONSOLE -> false;
          case AUTO ->
              console == null
                  || !isTerminal.test(console == ConsoleAppender.Target.SYSTEM_OUT ? 1 : 2);
        };
    StringLayout layout = layout(config, json);
    if (console != null) {
      return ConsoleAppender.newBuilder()
          .setTarget(console)
          .setName(name)
          .setLayout(layout)
          .setConfiguration(config)
          .build();
    }
    LogRotation rotation = logs.rotation();
    if (rotation == null) {
      return FileAppender.newBuilder()
          .setFileName(output)
          .setName(name)
          .setLayout(layout)
          .setConfiguration(config)
          .build();
    }
    return rotatingAppender(config, Path.of(output).toAbsolutePath(), rotation)
        .setName(name)
        .setLayout(layout)
        .setConfiguration(config)
        .build();
  }

  /**
   * Builds a rotating appender that names old files as etcd does: etcd.log becomes {@code
   * etcd-2026-01-31T10-20-30.000.log}.
   */
  private static RollingFileAppender.Builder<?> rotatingAppender(
      Configuration config, Path file, LogRotation rotation) {
    String fileName = file.getFileName().toString();
    int dot = fileName.lastIndexOf('.');
    String stem = dot > 0 ? fileName.substring(0, dot) : fileName;
    String extension = dot > 0 ? fileName.substring(dot) : "";
    String ending = extension + (rotation.compress() ? ".gz" : "");
    String zone = rotation.localTime() ? "" : "{UTC}";
    Path directory = Check.present(file.getParent(), "the log file has no parent directory");
    return RollingFileAppender.newBuilder()
        .setFileName(file.toString())
        .setFilePattern(directory.resolve(stem) + "-%d{yyyy-MM-dd'T'HH-mm-ss.SSS}" + zone + ending)
        .setPolicy(SizeBasedTriggeringPolicy.createPolicy(rotation.maxMegabytes() + " MB"))
        .setStrategy(
            DefaultRolloverStrategy.newBuilder()
                .setCustomActions(deletionActions(config, directory, stem, rotation))
                .setConfig(config)
                .build());
  }

  /** Returns the action that deletes old log files, or an empty array if all are kept. */
  private static Action[] deletionActions(
      Configuration config, Path directory, String stem, LogRotation rotation) {
    List<PathCondition> conditions = new ArrayList<>();
    if (rotation.maxAgeDays() > 0) {
      conditions.add(
          IfLastModified.newBuilder().setAge(Duration.ofDays(rotation.maxAgeDays())).build());
    }
    if (rotation.maxBackups() > 0) {
      conditions.add(IfAccumulatedFileCount.createFileCountCondition(rotation.maxBackups()));
    }
    if (conditions.isEmpty()) {
      return new Action[0];
    }
    PathCondition[] obsolete = {
      IfFileName.createNameCondition(
          null,
          Pattern.quote(stem) + "-\\d{4}-.*",
          IfAny.createOrCondition(conditions.toArray(PathCondition[]::new)))
    };
    return new Action[] {
      DeleteAction.createDeleteAction(
          directory.toString(),
          /* followLinks= */ false,
          /* maxDepth= */ 1,
          /* testMode= */ false,
          /* sorterParameter= */ null,
          obsolete,
          /* scriptCondition= */ null,
          config)
    };
  }

  private static StringLayout layout(Configuration config, boolean json) {
    return json
        ? JsonTemplateLayout.newBuilder()
            .setConfiguration(config)
            .setEventTemplateUri("classpath:io/mooring/cli/process/log-template.json")
            .build()
        : PatternLayout.newBuilder()
            .setConfiguration(config)
            .setPattern(PATTERN)
            .setAlwaysWriteExceptions(false)
            .build();
  }

  /**
   * A configuration that is assembled directly. Log4j's own builder uses reflection, which would
   * slow down startup.
   */
  private static final class FixedConfiguration extends AbstractConfiguration {

    FixedConfiguration(Level level) {
      super(null, ConfigurationSource.NULL_SOURCE);
      getRootLogger().setLevel(level);
      // The host name is never logged. Setting it avoids a DNS lookup by Log4j during startup.
      getProperties().put("hostName", "unused");
    }

    @Override
    protected void doConfigure() {
      // There is no configuration file to read.
    }
  }
}
