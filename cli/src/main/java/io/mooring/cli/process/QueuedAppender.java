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
 * Writes to one output of the log on a thread of its own, so that a full pipe or a hung disk stops
 * no event loop (J1). Lines that do not fit the queue are dropped, and a later line says how many.
 * Log4j's own {@code AsyncAppender} would report that on the standard error, which may be the very
 * output that hangs.
 *
 * <p>Only the thread that has created the appender waits for its lines. It starts the member, and
 * also prints to the terminal, where the order matters. Once the output has hung, it waits no more.
 */
final class QueuedAppender extends AbstractAppender {

  static final int CAPACITY_LINES = 4096;

  /** For the lines about the process itself, such as why it exits. */
  private static final int RESERVED_LINES = 16;

  /** A process must be able to start and to exit while its output hangs. */
  private static final long WAIT_SECONDS = 5;

  private final Appender output;
  private volatile @Nullable Thread starter = Thread.currentThread();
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
    // Log4j reuses the event, and the arguments of its message may change or be large.
    LogEvent line =
        new Log4jLogEvent.Builder(event)
            .setThreadName(event.getThreadName())
            .setMessage(new SimpleMessage(event.getMessage().getFormattedMessage()))
            .build();
    try {
      Future<?> written = writer.submit(() -> write(line));
      if (Thread.currentThread().equals(starter)) {
        await(written);
      }
    } catch (RejectedExecutionException full) {
      droppedLines.incrementAndGet();
    }
  }

  private void await(Future<?> written) {
    try {
      written.get(WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException | ExecutionException brokenOutput) {
      starter = null;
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

  /** Writes what is queued, and closes the output. */
  @Override
  public boolean stop(long timeout, TimeUnit unit) {
    writer.shutdown();
    try {
      if (writer.awaitTermination(WAIT_SECONDS, TimeUnit.SECONDS)) {
        output.stop();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return super.stop(timeout, unit);
  }
}
