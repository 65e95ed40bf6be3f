package io.mooring.client.spring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

/** Collects what the starter logs while an application runs, with the stack traces. */
final class LogLines extends AppenderBase<ILoggingEvent>
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {

  private final List<String> lines = new CopyOnWriteArrayList<>();

  @Override
  public void initialize(ConfigurableApplicationContext application) {
    Logger logger = (Logger) LoggerFactory.getLogger(LogLines.class.getPackageName());
    logger.setLevel(Level.INFO);
    logger.addAppender(this);
    start();
    application.addApplicationListener(event -> {
      if (event instanceof ContextClosedEvent) {
        logger.detachAppender(this);
        logger.setLevel(null);
      }
    });
  }

  @Override
  protected void append(ILoggingEvent event) {
    String trace = ThrowableProxyUtil.asString(event.getThrowableProxy());
    lines.add(event.getLevel() + " " + event.getFormattedMessage() + trace);
  }

  @Override
  public String toString() {
    return String.join("\n", lines);
  }
}
