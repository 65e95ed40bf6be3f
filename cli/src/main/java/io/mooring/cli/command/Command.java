package io.mooring.cli.command;

import io.mooring.base.StartupException;
import java.util.List;
import picocli.CommandLine;

/**
 * A command such as {@code mooring health}. The class declares its name, arguments and help text
 * with picocli annotations. {@link CommandParser} creates and populates a new instance for each
 * run.
 */
public interface Command {

  /**
   * Returned instead of an exit code if the process should keep running after the main thread
   * exits.
   */
  int RUNNING = -1;

  /**
   * Runs the command on the main thread.
   *
   * @return the exit code, or {@link #RUNNING}
   * @throws UsageException if an argument is invalid
   * @throws StartupException if the command fails, in which case the exit code is 1
   */
  int run(Invocation invocation);

  /**
   * Extracts and stores the server flags, which have their own parser.
   *
   * @param words the arguments after the command name
   * @return the remaining arguments, for picocli to parse
   */
  default List<String> takeServerFlags(List<String> words) {
    return words;
  }

  /**
   * Returns the model that {@code --help} describes: either this command, or the subtopic that the
   * arguments select.
   *
   * @param model this command's model
   */
  default CommandLine helpTopic(CommandLine model, List<String> words) {
    return model;
  }
}
