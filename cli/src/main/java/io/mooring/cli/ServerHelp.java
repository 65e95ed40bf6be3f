package io.mooring.cli;

import io.mooring.config.Flag;
import io.mooring.config.Flag.Group;
import io.mooring.config.Flag.Treatment;
import io.mooring.config.FlagCatalogue;

/** The text of {@code mooring help start}, with every flag of the catalogue. */
final class ServerHelp {

  private static final int HELP_COLUMN = 48;
  private static final int WIDTH = 100;

  private ServerHelp() {}

  /** The whole text, with a newline at its end. */
  static String text() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        Usage: mooring [start] [flags]

        Starts one member.

        Each flag is written --flag value, --flag=value, or with one dash. It can also be set by an
        environment variable, MOORING_ or ETCD_ and the name in capitals (MOORING_DATA_DIR), or as a
        key of the file named by --config-file. A flag wins over the environment, the environment
        over the file, the file over the default.

        Flags marked * are accepted for etcd's sake and have no effect.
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
          -h, --help      list the commands; after start, print this text
              --version   print the versions

        Exit codes: 0 clean stop, 1 an invalid argument, setting, address or directory, 2 a
        flag that cannot be parsed, or a defect. SIGTERM, SIGINT and SIGHUP stop it cleanly.
        """);
    return out.toString();
  }

  private static void append(StringBuilder out, Flag flag) {
    char mark =
        switch (flag.treatment()) {
          case HONOURED -> ' ';
          case NOTED -> '*';
        };
    int start = out.length();
    out.append("  ").append(mark).append(" --").append(flag.name());
    out.append(' ').append(flag.kind().label());
    do {
      out.append(' ');
    } while (out.length() - start < HELP_COLUMN);
    append(out, flag.help(), start);
    if (!flag.defaultValue().isEmpty() && flag.treatment() != Treatment.NOTED) {
      append(out, "[" + flag.defaultValue() + "]", start);
    }
    out.append('\n');
  }

  /** Appends words; a line that would be too long continues in the help column. */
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
