package io.mooring.cli;

import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.net.client.MemberConnection;
import io.mooring.net.client.MemberException;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * The command {@code mooring import}. It lets a running store follow another one, until clients
 * switch over. Both may be Mooring or etcd.
 *
 * <p>The target starts from a backup of the source. From then on, each revision of the source
 * becomes one request to the target, which gives it the same number. So the revisions that clients
 * have seen stay valid, and one hash of the whole history proves that nothing is missing.
 */
public final class ImportCommand {

  /** The text of {@code mooring import --help}. */
  public static final String HELP =
      """
      Usage: mooring import --endpoints SOURCE --to TARGET [options]

      Moves a running store, etcd or Mooring, to a new cluster, while its clients go on. The new
      cluster starts from a backup. This command then repeats each change there, with the same
      revision, and keeps its leases alive. For example, from etcd on the machine old:

        mooring snapshot save backup.db --endpoints old:2379
        mooring snapshot restore backup.db --data-dir new.mooring
        mooring import --endpoints old:2379 --to 127.0.0.1:2379

      and in another terminal, while the command waits for it:

        mooring --data-dir new.mooring

      To switch, stop the clients of the source, and press Ctrl-C or send SIGTERM. When both stores
      are proved to be equal, the command says so and ends with exit code 0. Then start the clients
      with the new address. A second Ctrl-C gives up. docs/moving.md has more, and the way back.

        --to URL               the target, which must have no other clients until the switch
        --to-user NAME:PASSWORD, --to-password, --to-cacert FILE, --to-cert FILE, --to-key FILE
                               its options for the connection [--to-user: the user of the source]

      With several URLs, separated by commas, the command goes on with the next when one fails. It
      tries again for as long as a store does not answer. Changes of users, roles and members are
      not repeated.

      Exit codes: 0 equal, 1 the import has failed or an option is wrong, 2 an unknown option,
      130 given up.

      """
          + MemberConnection.HELP;

  /** The answer to the first signal. */
  public static final String SWITCHING =
      "switching as soon as both are equal: the clients of the source must have stopped."
          + " Once more gives up";

  /** The exit code after the second signal, which is that of a shell after Ctrl-C. */
  public static final int GIVEN_UP = 130;

  /** What to do when the target cannot follow any more. */
  static final String BEGIN_AGAIN = "Begin again with a new backup";

  private static final long RETRY_MS = 500;

  private ImportCommand() {}

  /**
   * Runs the command.
   *
   * @param words the arguments after {@code import}
   * @param switching whether the operator wants to switch
   * @param out takes the progress
   * @return the exit code
   * @throws StartException when the target cannot follow the source any longer
   */
  public static int run(
      List<String> words,
      Map<String, String> environment,
      BooleanSupplier switching,
      PrintStream out) {
    Set<String> valued = new HashSet<>(MemberConnection.OPTIONS);
    MemberConnection.OPTIONS.forEach(name -> valued.add(targetFlag(name)));
    CommandWords given = CommandWords.parse("import", words, valued, Set.of());
    Map<String, String> flags = given.flags();
    if (!given.arguments().isEmpty() || !flags.containsKey("to")) {
      throw ConfigException.usage("import needs --to TARGET (see mooring import --help)");
    }
    try (MemberConnection source = MemberConnection.prepare(flags, environment);
        MemberConnection target =
            MemberConnection.prepare(targetOptions(flags, environment), Map.of())) {
      check(source);
      follow(source, target, switching, out);
      return 0;
    }
  }

  private static String targetFlag(String option) {
    return option.equals("endpoints") ? "to" : "to-" + option;
  }

  private static Map<String, String> targetOptions(
      Map<String, String> flags, Map<String, String> environment) {
    Map<String, String> options = new HashMap<>();
    if (!flags.containsKey("to-user")) {
      for (String name : List.of("user", "password")) {
        String set = environment.getOrDefault("ETCDCTL_" + name.toUpperCase(Locale.ROOT), "");
        String value = flags.getOrDefault(name, set);
        if (!value.isEmpty()) {
          options.put(name, value);
        }
      }
    }
    for (String name : MemberConnection.OPTIONS) {
      String value = flags.get(targetFlag(name));
      if (value != null) {
        options.put(name, value);
      }
    }
    return options;
  }

  /**
   * Fails if no member of the source answers: a wrong address or option is an error now. Later, the
   * source may be away for a while.
   */
  private static void check(MemberConnection source) {
    for (int left = source.endpoints(); ; left--) {
      try {
        source.logIn();
        source.newestRevision();
        return;
      } catch (MemberException e) {
        if (left == 1) {
          throw e;
        }
        source.reconnect();
      }
    }
  }

  /**
   * Follows the source until the switch. After each interruption, connects again, and prints each
   * reason once.
   */
  private static void follow(
      MemberConnection source,
      MemberConnection target,
      BooleanSupplier switching,
      PrintStream out) {
    StoreFollower follower = new StoreFollower(source, target, out);
    Set<String> reasons = new HashSet<>();
    while (true) {
      try {
        follower.connect();
        reasons.clear();
        follower.follow(switching);
        return;
      } catch (MemberException e) {
        if (reasons.add(String.valueOf(e.getMessage()))) {
          out.println("waiting: " + e.getMessage());
        }
        source.reconnect();
        target.reconnect();
        source.pause(RETRY_MS);
      }
    }
  }
}
