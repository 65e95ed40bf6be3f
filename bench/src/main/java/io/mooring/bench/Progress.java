package io.mooring.bench;

import io.mooring.api.os.CurrentProcess;
import java.io.PrintStream;

/**
 * Tells the user what happens now: one line that changes on a terminal, a line a step elsewhere.
 */
final class Progress {

  private static final int WIDTH = 78;

  private final PrintStream out;
  private final boolean terminal;
  private volatile boolean ended;
  private String step = "";
  private Runnable beforeStep = () -> {};

  // In expected seconds, which only weigh the steps against each other.
  private double expectedSeconds = 1;
  private double done;
  private double stepWeight;
  private double runningWeight;
  private double partEnd;

  Progress(PrintStream out) {
    this.out = out;
    this.terminal = CurrentProcess.isTerminal(1);
  }

  /** Sets the length of the whole run. */
  void expect(double seconds) {
    expectedSeconds = seconds;
  }

  /** Sets an action for the moments between two steps, when nothing is being timed. */
  void beforeEachStep(Runnable action) {
    beforeStep = action;
  }

  /** Starts a part of the run, which is expected to have so many steps of equal length. */
  void part(double seconds, int steps) {
    done = partEnd;
    partEnd += seconds;
    stepWeight = seconds / steps;
    runningWeight = 0;
  }

  /** Starts a step, and counts the one before as done. */
  void step(String text) {
    beforeStep.run();
    done = Math.min(partEnd, done + runningWeight);
    runningWeight = stepWeight;
    step = text;
    if (ended) {
      return;
    }
    if (terminal) {
      now("");
    } else {
      out.println(percent() + step);
    }
  }

  /** Shows a figure of the current step. */
  void now(String figure) {
    if (terminal && !ended) {
      String line = percent() + step + (figure.isEmpty() ? "" : ": " + figure);
      String cut = line.length() > WIDTH ? line.substring(0, WIDTH) : line;
      out.print("\r" + cut + " ".repeat(WIDTH - cut.length()));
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

  private String percent() {
    return "%3s %%  ".formatted(Math.round(Math.min(99, 100 * done / expectedSeconds)));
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
