package io.mooring.cli.process;

import io.mooring.api.util.Threads;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.Property;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.message.SimpleMessage;
import org.jspecify.annotations.Nullable;

/**
 * Writes to one log output on a dedicated thread, so that a full pipe or a hung disk never blocks
 * an event loop (J1). If the queue is full, lines are dropped and a later line reports how many.
 * Log4j's {@code AsyncAppender} would report that on standard error, which may be the output that
 * is blocked.
 *
 * <p>Only the thread that created the appender waits for its lines to be written. That thread
 * starts the member and also prints directly to the terminal, where the order matters. It stops
 * waiting once the output has hung.
 */
final class QueuedAppender extends AbstractAppender {

  static final int CAPACITY_LINES = 4096;

  /** Extra queue capacity for process-level messages, such as the reason for an exit. */
  private static final int RESERVED_LINES = 16;

  /**
   * Limits each wait for the output, so that the process can start and exit even if the output
   * hangs.
   */
  private static final long MAX_WAIT_SECONDS = 5;

  private final Appender output;
  private volatile @Nullable Thread startupThread = Thread.currentThread();
  private final AtomicLong droppedLines = new AtomicLong();
  private final ThreadPoolExecutor writer =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(CAPACITY_LINES + RESERVED_LINES),
          task -> Threads.daemon("log-output", task));

  QueuedAppender(Appender output) {
    super(output.getName(), null, output.getLayout(), true, Property.EMPTY_ARRAY);
    this.output = output;
  }

  @Override
  public void start() {
    output.start();
    writer.prestartCoreThread();
    super.start();
  }

  @Override
  public void append(LogEvent event) {
    if (writer.getQueue().size() >= CAPACITY_LINES
        && !MemberProcess.LOGGER.equals(event.getLoggerName())) {
      droppedLines.incrementAndGet();
      return;
    }
    // Copy the event, because Log4j reuses it and its message arguments may be mutable or large.
    LogEvent line =
        new Log4jLogEvent.Builder(event)
            .setThreadName(event.getThreadName())
            .setMessage(new SimpleMessage(event.getMessage().getFormattedMessage()))
            .build();
    try {
      Future<?> written = writer.submit(() -> write(line));
      if (Thread.currentThread().equals(startupThread)) {
        await(written);
      }
    } catch (RejectedExecutionException full) {
      droppedLines.incrementAndGet();
    }
  }

  private void await(Future<?> written) {
    try {
      written.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException | ExecutionException brokenOutput) {
      startupThread = null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void write(LogEvent line) {
    try {
      output.append(line);
      long dropped = droppedLines.getAndSet(0);
      if (dropped > 0) {
        String text = dropped + " log messages were dropped because the log output is too slow";
        output.append(
            Log4jLogEvent.newBuilder()
                .setLoggerName(MemberProcess.LOGGER)
                .setLevel(Level.WARN)
                .setMessage(new SimpleMessage(text))
                .build());
      }
    } catch (RuntimeException e) {
      error("cannot write the log", line, e);
    }
  }

  /** Flushes the queue and closes the output. */
  @Override
  public boolean stop(long timeout, TimeUnit unit) {
    writer.shutdown();
    try {
      if (writer.awaitTermination(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
        output.stop();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return super.stop(timeout, unit);
  }
}
