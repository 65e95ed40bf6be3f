package io.mooring.cli.importing;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.ConnectionOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.TlsOptions;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.member.bootstrap.RemoteCluster.UnavailableException;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code mooring import}. It lets a running store follow another one, until clients
 * switch over. Both may be Mooring or etcd.
 *
 * <p>The target starts from a backup of the source. From then on, each revision of the source
 * becomes one request to the target, which gives it the same number. So the revisions that clients
 * have seen stay valid, and one hash of the whole history proves that nothing is missing.
 */
@CommandLine.Command(
    name = "import",
    customSynopsis = "mooring import --endpoints SOURCE --to TARGET [OPTIONS]",
    description = {
      "Moves a running store, etcd or Mooring, to a new cluster.",
      "",
      """
        Its clients go on meanwhile. The new cluster starts from a backup. This command then \
        repeats each change there, with the same revision, and keeps its leases alive. For \
        example, from etcd on the machine old:

          mooring snapshot save backup.db --endpoints old:2379
          mooring snapshot restore backup.db --data-dir new.mooring
          mooring import --endpoints old:2379 --to 127.0.0.1:2379

        and in another terminal, while the command waits for it:

          mooring --data-dir new.mooring

        To switch, stop the clients of the source, and press Ctrl-C or send SIGTERM. When both \
        stores are proved to be equal, the command says so and ends with exit code 0. Then start \
        the clients with the new address. A second Ctrl-C gives up. \
        docs/guides/moving-from-etcd.md has more, and the way back.

        With several URLs the command goes on with the next when one fails. It tries again for as \
        long as a store does not answer. Changes of users, roles and members are not repeated. \
        With authentication it needs users with the role root.

        Exit codes: 0 equal, 1 the import has failed or an option is wrong, 2 an unknown option, \
        130 given up.\
        """
    })
public final class ImportCommand implements Command {

  /** The answer to the first signal. */
  public static final String SWITCHING =
      "switching as soon as both are equal: the clients of the source must have stopped."
          + " Once more gives up";

  /** The exit code after the second signal, which is that of a shell after Ctrl-C. */
  private static final int GIVEN_UP = 130;

  /** What to do when the target cannot follow any more. */
  static final String BEGIN_AGAIN = "Begin again with a new backup";

  private static final long RETRY_MS = 500;

  @Mixin private ConnectionOptions sourceOptions = new ConnectionOptions();

  @Option(
      names = "--to",
      order = 200,
      required = true,
      paramLabel = "TARGET",
      description = "URLs of the target, which must have no other clients until the switch")
  private String endpoints = "";

  @Option(
      names = "--to-user",
      order = 201,
      paramLabel = "NAME:PASSWORD",
      description = "at the target [the user of the source]")
  private @Nullable String user;

  @Option(
      names = "--to-password",
      order = 202,
      paramLabel = "PASSWORD",
      description = "if --to-user has only the name")
  private @Nullable String password;

  @Option(
      names = "--to-cacert",
      order = 203,
      paramLabel = "FILE",
      description = "CA of the target's certificate")
  private @Nullable String cacert;

  @Option(
      names = "--to-cert",
      order = 204,
      paramLabel = "FILE",
      description = "certificate of this client at the target")
  private @Nullable String cert;

  @Option(names = "--to-key", order = 205, paramLabel = "FILE", description = "its key")
  private @Nullable String key;

  @Override
  public int run(Invocation invocation) {
    AtomicBoolean switching = new AtomicBoolean();
    invocation
        .host()
        .onStopSignal(
            () -> {
              if (switching.getAndSet(true)) {
                Runtime.getRuntime().halt(GIVEN_UP);
              }
              invocation.out().println(SWITCHING);
            });
    Map<String, String> options = sourceOptions.values(invocation.environment());
    try (RemoteCluster source = sourceOptions.open(invocation);
        RemoteCluster target =
            new RemoteCluster(targetOptions(options), source.transport().timeout())) {
      TlsOptions.noteIgnoredTls(invocation, target.tls(), targetOptions(Map.of()), "--to-");
      if (password != null && target.login() == null) {
        invocation.noteIgnored("--to-password", "there is neither --to-user nor --user");
      }
      // A wrong address or option is an error now. Later, the source may be away for a while.
      StoreFollower.newestRevision(source);
      follow(source, target, switching::get, invocation.out());
      return 0;
    }
  }

  private Map<String, String> targetOptions(Map<String, String> source) {
    Map<String, String> options = new HashMap<>();
    BiConsumer<String, @Nullable String> set =
        (name, value) -> options.compute(name, (same, old) -> value == null ? old : value);
    if (user == null) {
      set.accept("user", source.get("user"));
      set.accept("password", source.get("password"));
    }
    set.accept("endpoints", endpoints);
    set.accept("user", user);
    set.accept("password", password);
    set.accept("cacert", cacert);
    set.accept("cert", cert);
    set.accept("key", key);
    return options;
  }

  /**
   * Follows the source until the switch. After each interruption, connects again, and prints each
   * reason once.
   */
  private static void follow(
      RemoteCluster source, RemoteCluster target, BooleanSupplier switching, PrintStream out) {
    StoreFollower follower = new StoreFollower(source, target, out);
    Set<String> reasons = new HashSet<>();
    while (true) {
      try {
        follower.connect();
        reasons.clear();
        follower.follow(switching);
        return;
      } catch (UnavailableException e) {
        if (reasons.add(String.valueOf(e.getMessage()))) {
          out.println("waiting: " + e.getMessage());
        }
        source.pause(RETRY_MS);
      }
    }
  }
}
