package io.mooring.cli;

import io.mooring.config.Flag;
import io.mooring.config.Flag.Group;
import io.mooring.config.Flag.Treatment;
import io.mooring.config.FlagCatalogue;

/** The text of {@code mooring help start}, which lists every flag in the {@link FlagCatalogue}. */
final class ServerHelp {

  private static final int HELP_COLUMN = 48;
  private static final int WIDTH = 100;

  private ServerHelp() {}

  /** Returns the help text, including a trailing newline. */
  static String text() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        Usage: mooring [start] [flags]

        Start a member.

        Write a flag as --flag value or --flag=value; a single dash also works. Every flag can also
        be set as an environment variable with the prefix MOORING_ or ETCD_ (MOORING_DATA_DIR), or
        as a key in the --config-file. Flags override environment variables, which override the
        configuration file.

        Flags marked * are accepted for etcd compatibility and have no effect.
        """);
    for (Group group : Group.values()) {
      out.append('\n').append(group.title()).append(":\n");
      for (Flag flag : FlagCatalogue.instance().all()) {
        if (flag.group() == group) {
          append(out, flag);
        }
      }
    }
    out.append(
        """

        Other flags:
          -h, --help      List the commands; after start, print this help
              --version   Print version information

        SIGTERM, SIGINT and SIGHUP shut the member down cleanly.

        Exit codes:
          0   Clean shutdown
          1   Invalid argument, setting, address or directory
          2   Unknown or incomplete flag, or a fatal error
        """);
    return out.toString();
  }

  private static void append(StringBuilder out, Flag flag) {
    char mark =
        switch (flag.treatment()) {
          case SUPPORTED -> ' ';
          case IGNORED -> '*';
        };
    int start = out.length();
    out.append("  ").append(mark).append(" --").append(flag.name());
    out.append(' ').append(flag.kind().label());
    do {
      out.append(' ');
    } while (out.length() - start < HELP_COLUMN);
    append(out, flag.help(), start);
    if (!flag.defaultValue().isEmpty() && flag.treatment() != Treatment.IGNORED) {
      append(out, "(default: " + flag.defaultValue() + ")", start);
    }
    out.append('\n');
  }

  /** Appends words, wrapping long lines to the help column. */
  private static void append(StringBuilder out, String words, int lineStart) {
    int begin = lineStart;
    for (String word : words.split(" ", -1)) {
      begin = Math.max(begin, out.lastIndexOf("\n") + 1);
      if (out.length() - begin + word.length() + 1 > WIDTH) {
        out.append('\n').append(" ".repeat(HELP_COLUMN - 1));
      }
      if (out.charAt(out.length() - 1) != ' ' || out.length() - begin != HELP_COLUMN) {
        out.append(' ');
      }
      out.append(word);
    }
  }
}
