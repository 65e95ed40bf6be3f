package io.mooring.bench;

import io.mooring.api.os.CurrentProcess;
import io.mooring.bench.support.Text;
import java.io.PrintStream;

/** Tells the user what happens: on a terminal in one changing line, elsewhere in a line a step. */
final class Progress {

  private static final int WIDTH = 78;

  private final PrintStream out;
  private final boolean terminal;
  private final long startNs = System.nanoTime();
  private volatile boolean ended;
  private String step = "";
  private Runnable beforeStep = () -> {};

  Progress(PrintStream out) {
    this.out = out;
    this.terminal = CurrentProcess.isTerminal(1);
  }

  /** Sets an action for the moments between two steps, when nothing is being timed. */
  void beforeEachStep(Runnable action) {
    beforeStep = action;
  }

  /** Starts a step. */
  void step(String text) {
    beforeStep.run();
    step = text;
    if (terminal) {
      now("");
    } else if (!ended) {
      out.println(elapsed() + step);
    }
  }

  /** Shows a figure of the current step. */
  void now(String figure) {
    if (terminal && !ended) {
      String line = elapsed() + step + (figure.isEmpty() ? "" : ": " + figure);
      out.print("\r" + (line + " ".repeat(WIDTH)).substring(0, WIDTH));
      out.flush();
    }
  }

  /** Prints a message that stays. */
  void tell(String message) {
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

  /** Removes the changing line; nothing more is shown. */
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
