package io.mooring.bench;

import io.mooring.api.os.CurrentProcess;
import io.mooring.bench.support.Text;
import java.io.PrintStream;

/** Shows progress: as a single status line on a terminal, and otherwise as one line per step. */
final class ProgressDisplay {

  private static final int WIDTH = 78;

  private final PrintStream out;
  private final boolean terminal;
  private final long startNs = System.nanoTime();
  private volatile boolean ended;
  private String step = "";
  private Runnable beforeStep = () -> {};

  ProgressDisplay(PrintStream out) {
    this.out = out;
    this.terminal = CurrentProcess.isTerminal(1);
  }

  /** Sets an action to run between steps, when nothing is being timed. */
  void beforeEachStep(Runnable action) {
    beforeStep = action;
  }

  /** Starts a step. */
  void startStep(String text) {
    beforeStep.run();
    step = text;
    if (terminal) {
      showStatus("");
    } else if (!ended) {
      out.println(elapsed() + step);
    }
  }

  /** Shows a live figure for the current step, on a terminal only. */
  void showStatus(String figure) {
    if (terminal && !ended) {
      String line = elapsed() + step + (figure.isEmpty() ? "" : ": " + figure);
      out.print("\r" + (line + " ".repeat(WIDTH)).substring(0, WIDTH));
      out.flush();
    }
  }

  /** Prints a permanent line, which the status line does not overwrite. */
  void printLine(String message) {
    if (!ended) {
      clearLine();
      out.println(message);
    }
  }

  long elapsedSeconds() {
    return (System.nanoTime() - startNs) / 1_000_000_000;
  }

  private String elapsed() {
    long seconds = elapsedSeconds();
    return Text.format("%2d:%02d  ", seconds / 60, seconds % 60);
  }

  /** Clears the status line and suppresses all further output. */
  void end() {
    ended = true;
    clearLine();
  }

  private void clearLine() {
    if (terminal) {
      out.print("\r" + " ".repeat(WIDTH) + "\r");
    }
  }
}
