package io.mooring.bench;

import io.mooring.bench.support.Waits;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Acts when the program is ended by Ctrl-C or {@code kill}: stops what the benchmark has started,
 * says what that was, and writes the results so far. Only {@code kill -9} gives no chance to do so.
 */
final class Interruption implements AutoCloseable {

  /** Writes files, which must be complete or not be there. */
  @FunctionalInterface
  interface Writing {
    void run() throws IOException;
  }

  private final PrintStream out;
  private final Progress progress;
  private final List<Supplier<String>> stops = new ArrayList<>();
  private final Thread hook = new Thread(this::interrupted, "interruption");
  private @Nullable Writing partialReport;
  private boolean reported;
  private boolean ending;

  private Interruption(PrintStream out, Progress progress) {
    this.out = out;
    this.progress = progress;
  }

  /** Starts to watch for the end of the program. */
  static Interruption watch(PrintStream out, Progress progress) {
    Interruption interruption = new Interruption(out, progress);
    Runtime.getRuntime().addShutdownHook(interruption.hook);
    return interruption;
  }

  /**
   * Adds something before it is started; it may be stopped already when its turn comes. Once an
   * interruption is under way this does not return, so that nothing more is started.
   *
   * @param stop returns what it has done, in a few words for the user
   */
  void add(Supplier<String> stop) {
    synchronized (this) {
      if (!ending) {
        stops.add(stop);
        return;
      }
    }
    awaitEnd();
  }

  /** Forgets what was added, because it has been stopped. */
  synchronized void clear() {
    stops.clear();
  }

  /** Sets what an interruption writes, in its own thread. */
  synchronized void keep(Writing files) {
    partialReport = files;
  }

  /** Writes the results. An interruption waits until they are complete, or prevents them. */
  synchronized void write(Writing files) throws IOException {
    if (!ending) {
      reported = true;
      files.run();
    }
  }

  private synchronized void interrupted() {
    ending = true;
    progress.end();
    out.println("Interrupted.");
    List<CompletableFuture<Void>> running = new ArrayList<>();
    for (Supplier<String> stop : stops) {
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
   * Ends the watch. While an interruption is under way this does not return, since the program
   * would then end too early.
   */
  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException interrupted) {
      awaitEnd();
    }
  }

  /** Waits until the process has ended. */
  private void awaitEnd() {
    while (true) {
      LockSupport.park(this);
    }
  }
}
