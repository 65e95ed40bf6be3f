package io.mooring.cli.command;

import io.mooring.base.StartException;
import java.util.List;
import picocli.CommandLine;

/**
 * A command such as {@code mooring health}. picocli's annotations on the class declare its name,
 * its arguments and its help; the {@link Parser} makes one instance for each run and fills it.
 */
public interface Command {

  /** In place of an exit code: the process goes on when the main thread has ended. */
  int RUNNING = -1;

  /**
   * Runs the command on the main thread.
   *
   * @return the exit code, or {@link #RUNNING}
   * @throws UsageException when an argument is wrong
   * @throws StartException when the command fails; the exit code is 1
   */
  int run(Invocation invocation);

  /**
   * Keeps the words that are flags of the server, which has a parser of its own.
   *
   * @param words those after the name of the command
   * @return the words before them
   */
  default List<String> takeServerFlags(List<String> words) {
    return words;
  }

  /**
   * Returns what {@code --help} explains: the command, or a part of it that the words name.
   *
   * @param model of this command
   */
  default CommandLine helpTopic(CommandLine model, List<String> words) {
    return model;
  }
}
