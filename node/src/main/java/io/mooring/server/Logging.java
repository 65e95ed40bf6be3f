package io.mooring.server;

import io.mooring.base.Check;
import io.mooring.server.config.LogRotation;
import io.mooring.server.config.NodeConfig.Logs;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.appender.ConsoleAppender;
import org.apache.logging.log4j.core.config.Configuration;
import org.apache.logging.log4j.core.config.Configurator;
import org.apache.logging.log4j.core.config.builder.api.AppenderComponentBuilder;
import org.apache.logging.log4j.core.config.builder.api.ComponentBuilder;
import org.apache.logging.log4j.core.config.builder.api.ConfigurationBuilder;
import org.apache.logging.log4j.core.config.builder.api.ConfigurationBuilderFactory;
import org.apache.logging.log4j.core.config.builder.api.LayoutComponentBuilder;
import org.apache.logging.log4j.core.config.builder.api.RootLoggerComponentBuilder;
import org.apache.logging.log4j.core.config.builder.impl.BuiltConfiguration;
import org.jspecify.annotations.Nullable;

/**
 * Configures Log4j for the program, before the first logger is created. An application that embeds
 * a {@link Node} configures its own log backend, and does not use this class.
 */
final class Logging {

  /**
   * The message on one line. Clients choose parts of it, such as host names, so control characters
   * are escaped as in JSON, and characters that would reorder the text are left out. Otherwise they
   * could forge lines, or change what a terminal shows.
   */
  private static final String MESSAGE =
      "%replace{%encode{%msg}{JSON}}" + "{\\\\([\"\\\\/])|[\\u2028-\\u202e\\u2066-\\u2069]}{$1}";

  /** The stack trace, in which only frames and causes begin a line, and no text of a message. */
  private static final String TRACE =
      "%replace{%throwable}"
          + "{\\R(?!\\t*(at |\\.\\.\\. |Caused by: |Suppressed: )|\\z)|[\\p{Cc}&&[^\\n\\t]]}{ }";

  private static final String PATTERN =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'}{UTC} %-5level %logger{1} " + MESSAGE + "%n" + TRACE;

  private Logging() {}

  /** Installs the configuration. */
  static LoggerContext install(Logs logs) {
    LoggerContext context = Configurator.initialize(configuration(logs));
    limitRate(context, logs);
    return context;
  }

  /** Turns all logging off. */
  static void silence() {
    ConfigurationBuilder<BuiltConfiguration> builder =
        ConfigurationBuilderFactory.newConfigurationBuilder();
    Configurator.initialize(
        builder.setStatusLevel(Level.OFF).add(builder.newRootLogger(Level.OFF)).build());
  }

  /** Replaces the installed configuration. */
  static void replace(Logs logs) {
    Configurator.reconfigure(configuration(logs));
    limitRate(LoggerContext.getContext(false), logs);
  }

  private static void limitRate(LoggerContext context, Logs logs) {
    if (!logs.level().equals("DEBUG")) {
      context.getConfiguration().getRootLogger().addFilter(new LogRateFilter(System::nanoTime));
    }
  }

  /** Returns the configuration with level, format and outputs. */
  static Configuration configuration(Logs logs) {
    ConfigurationBuilder<BuiltConfiguration> builder =
        ConfigurationBuilderFactory.newConfigurationBuilder();
    builder.setStatusLevel(Level.ERROR).setShutdownHook("disable");
    RootLoggerComponentBuilder root = builder.newRootLogger(Level.valueOf(logs.level()));
    int number = 0;
    for (String output : logs.outputs()) {
      String name = "output" + number++;
      builder.add(
          appender(builder, name, output, logs.rotation()).add(layout(builder, logs.json())));
      root.add(builder.newAppenderRef(name));
    }
    builder.add(root);
    if (!logs.level().equals("DEBUG")) {
      // The warnings of Netty are for developers, not for operators.
      builder.add(builder.newLogger("io.netty", Level.ERROR));
      // Logs an error for each connection that is not HTTP, so that any client could fill the log.
      builder.add(builder.newLogger("io.vertx.core.net.impl.ConnectionBase", Level.OFF));
      // Logs an error when a connection ends after its event loop, which any stop can bring about.
      builder.add(
          builder.newLogger(
              "io.netty.util.concurrent.DefaultPromise.rejectedExecution", Level.OFF));
    }
    return builder.build();
  }

  private static AppenderComponentBuilder appender(
      ConfigurationBuilder<BuiltConfiguration> builder,
      String name,
      String output,
      @Nullable LogRotation rotation) {
    return switch (output) {
      case "stderr" ->
          builder
              .newAppender(name, "Console")
              .addAttribute("target", ConsoleAppender.Target.SYSTEM_ERR);
      case "stdout" ->
          builder
              .newAppender(name, "Console")
              .addAttribute("target", ConsoleAppender.Target.SYSTEM_OUT);
      default ->
          rotation == null
              ? builder.newAppender(name, "File").addAttribute("fileName", output)
              : rotating(builder, name, Path.of(output).toAbsolutePath(), rotation);
    };
  }

  /** Names old files as etcd does: {@code etcd-2026-01-31T10-20-30.000.log} for etcd.log. */
  private static AppenderComponentBuilder rotating(
      ConfigurationBuilder<BuiltConfiguration> builder,
      String name,
      Path file,
      LogRotation rotation) {
    String fileName = file.getFileName().toString();
    int dot = fileName.lastIndexOf('.');
    String stem = dot > 0 ? fileName.substring(0, dot) : fileName;
    String extension = dot > 0 ? fileName.substring(dot) : "";
    String ending = extension + (rotation.compress() ? ".gz" : "");
    String zone = rotation.localTime() ? "" : "{UTC}";
    ComponentBuilder<?> strategy = builder.newComponent("DefaultRolloverStrategy");
    if (rotation.maxAgeDays() > 0 || rotation.maxBackups() > 0) {
      ComponentBuilder<?> either = builder.newComponent("IfAny");
      if (rotation.maxAgeDays() > 0) {
        either.addComponent(
            builder
                .newComponent("IfLastModified")
                .addAttribute("age", "P" + rotation.maxAgeDays() + "D"));
      }
      if (rotation.maxBackups() > 0) {
        either.addComponent(
            builder
                .newComponent("IfAccumulatedFileCount")
                .addAttribute("exceeds", rotation.maxBackups()));
      }
      strategy.addComponent(
          builder
              .newComponent("Delete")
              .addAttribute(
                  "basePath",
                  Check.present(file.getParent(), "an absolute path of a file").toString())
              .addComponent(
                  builder
                      .newComponent("IfFileName")
                      .addAttribute("regex", Pattern.quote(stem) + "-\\d{4}-.*")
                      .addComponent(either)));
    }
    return builder
        .newAppender(name, "RollingFile")
        .addAttribute("fileName", file.toString())
        .addAttribute(
            "filePattern",
            file.resolveSibling(stem) + "-%d{yyyy-MM-dd'T'HH-mm-ss.SSS}" + zone + ending)
        .addComponent(
            builder
                .newComponent("SizeBasedTriggeringPolicy")
                .addAttribute("size", rotation.maxMegabytes() + " MB"))
        .addComponent(strategy);
  }

  private static LayoutComponentBuilder layout(
      ConfigurationBuilder<BuiltConfiguration> builder, boolean json) {
    return json
        ? builder
            .newLayout("JsonTemplateLayout")
            .addAttribute("eventTemplateUri", "classpath:io/mooring/server/log-template.json")
        : builder
            .newLayout("PatternLayout")
            .addAttribute("pattern", PATTERN)
            .addAttribute("alwaysWriteExceptions", false);
  }
}
