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
 * The process environment in which a command runs. Tests supply their own.
 *
 * @param out receives results
 * @param err receives progress messages and notes
 */
public record Invocation(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    Clock clock,
    Host host) {

  /**
   * Tells the user that an option is ignored. If ignoring it would produce a result that the user
   * did not ask for, throw {@link UsageException} instead.
   *
   * @param option the option with its dashes, but without any value that may be secret
   */
  public void noteIgnored(String option, String reason) {
    err.println("mooring: " + option + " has no effect: " + reason);
  }

  /** Prints a non-fatal error, such as the failure of one of several members. */
  public void printError(String message) {
    err.println("mooring: " + SafeText.message(Hints.withRemedy(message)));
  }

  /** Warns about each misspelled member setting, which the command ignores. */
  public void warnAboutUnknownSettings(NodeConfig config) {
    for (UnknownSetting setting : config.unknownSettings()) {
      err.println("mooring: " + SafeText.message(setting.warning()));
    }
  }

  /**
   * Process-wide facilities. The defaults suit a command that shares its process with other code.
   */
  public interface Host {

    /** Prepares the process for a command, runs the command, and returns its result. */
    default int run(Command command, Invocation invocation) {
      return command.run(invocation);
    }

    /** Runs an action on SIGINT or SIGTERM instead of exiting. */
    default void onStopSignal(Runnable action) {}

    /** Passes SIGINT, SIGTERM and SIGHUP to a handler as INT, TERM and HUP, instead of exiting. */
    default void onTerminationSignal(Consumer<String> handler) {}

    /** Disables logging. Must be called before any library is used. */
    default void disableLogging() {}

    /** Returns the endpoints to use if none are specified, or empty to use the built-in default. */
    default Optional<String> defaultEndpoints() {
      return Optional.empty();
    }

    /** Returns whether standard input is a terminal. */
    default boolean isStdinTerminal() {
      return false;
    }

    /** Prompts for a password without echoing it. Returns empty if there is no terminal. */
    default Optional<String> askPassword(String prompt) {
      return Optional.empty();
    }

    /** Returns whether standard output is a terminal. */
    default boolean isStdoutTerminal() {
      return false;
    }
  }
}
