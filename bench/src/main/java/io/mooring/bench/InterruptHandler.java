package io.mooring.bench;

import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles Ctrl-C and {@code kill} with a shutdown hook, which stops everything the benchmark
 * started, prints what it stopped, and writes the results so far. Only {@code kill -9} bypasses it.
 */
final class InterruptHandler implements AutoCloseable {

  /** Writes report files, each of which must be either complete or absent. */
  @FunctionalInterface
  interface ReportWriter {
    void run() throws IOException;
  }

  private final PrintStream out;
  private final ProgressDisplay progress;
  private final List<Supplier<String>> cleanups = new ArrayList<>();
  private final Thread hook = new Thread(this::onInterrupt, "interruption");
  private @Nullable ReportWriter partialReport;
  private boolean reported;
  private boolean shuttingDown;

  private InterruptHandler(PrintStream out, ProgressDisplay progress) {
    this.out = out;
    this.progress = progress;
  }

  /** Installs the shutdown hook. */
  static InterruptHandler install(PrintStream out, ProgressDisplay progress) {
    InterruptHandler handler = new InterruptHandler(out, progress);
    Runtime.getRuntime().addShutdownHook(handler.hook);
    return handler;
  }

  /**
   * Registers a cleanup action. Call this before starting the resource, which may already be
   * stopped when the action runs. During an interruption this method never returns, so that nothing
   * else is started.
   *
   * @param stop stops the resource and returns a short summary for the user
   */
  void addCleanup(Supplier<String> stop) {
    synchronized (this) {
      if (!shuttingDown) {
        cleanups.add(stop);
        return;
      }
    }
    awaitExit();
  }

  /** Removes all cleanup actions, once their resources have been stopped. */
  synchronized void clearCleanups() {
    cleanups.clear();
  }

  /** Sets the partial report that the shutdown hook writes, on the hook's thread. */
  synchronized void setPartialReport(ReportWriter writer) {
    partialReport = writer;
  }

  /**
   * Writes the report, unless an interruption has begun. An interruption that begins later waits
   * for the write to finish.
   */
  synchronized void writeReport(ReportWriter writer) throws IOException {
    if (!shuttingDown) {
      reported = true;
      writer.run();
    }
  }

  private synchronized void onInterrupt() {
    shuttingDown = true;
    progress.end();
    out.println("Interrupted.");
    List<CompletableFuture<Void>> running = new ArrayList<>();
    for (Supplier<String> stop : cleanups) {
      running.add(CompletableFuture.runAsync(() -> out.println("  " + stop.get())));
    }
    Waits.all(running).join();
    if (reported) {
      return;
    }
    if (partialReport == null) {
      out.println("No report was written.");
      return;
    }
    try {
      partialReport.run();
    } catch (IOException e) {
      out.println("No report was written: " + e.getMessage());
    }
  }

  /**
   * Removes the shutdown hook. During an interruption this method never returns, because the
   * process would otherwise exit too early.
   */
  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException interrupted) {
      awaitExit();
    }
  }

  /** Blocks until the process exits. */
  private void awaitExit() {
    while (true) {
      LockSupport.park(this);
    }
  }
}
