package io.mooring.cli.command;

import io.mooring.config.NodeConfig;
import io.mooring.config.UnknownSetting;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What a command gets from its process. Tests pass their own.
 *
 * @param out takes the results
 * @param err takes progress and notes
 */
public record Invocation(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    Clock clock,
    Host host) {

  /**
   * Tells the user of an option that the command goes on without. Where that would give a result
   * that was not asked for, a command throws a {@link UsageException} instead.
   *
   * @param option with its dashes, and without a value that may be secret
   */
  public void noteIgnored(String option, String reason) {
    err.println("mooring: " + option + " has no effect: " + reason);
  }

  /** Prints an error after which the command continues, such as that of one member of several. */
  public void printError(String message) {
    err.println("mooring: " + SafeText.message(Hints.withRemedy(message)));
  }

  /** Tells the user of each misspelt setting of a member, which a command goes on without. */
  public void warnOfUnknownSettings(NodeConfig config) {
    for (UnknownSetting setting : config.unknownSettings()) {
      err.println("mooring: " + SafeText.message(setting.warning()));
    }
  }

  /** What concerns the whole process. The defaults suit a command that shares it with others. */
  public interface Host {

    /** Replaces the exit at SIGINT and SIGTERM with an action. */
    default void onStopSignal(Runnable action) {}

    /** Passes SIGINT, SIGTERM and SIGHUP to a handler as INT, TERM and HUP, instead of exiting. */
    default void onTerminationSignal(Consumer<String> handler) {}

    /** Turns off the log. To be called before a library is used. */
    default void silenceLog() {}

    /** The endpoints of a command that is given none, if there are better ones than the default. */
    default Optional<String> defaultEndpoints() {
      return Optional.empty();
    }

    /** Whether a person types the standard input. */
    default boolean readsTerminal() {
      return false;
    }

    /** Asks a person for a password without showing it; empty if there is no terminal for that. */
    default Optional<String> askPassword(String prompt) {
      return Optional.empty();
    }

    /** Whether the standard output is a terminal. */
    default boolean writesTerminal() {
      return false;
    }
  }
}
