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
 * The {@code mooring import} command, which replicates one running store to another until the
 * clients cut over. Each store may be Mooring or etcd.
 *
 * <p>The target is restored from a backup of the source. Each later source revision is then
 * replayed as a single request, so it gets the same revision number on the target. The revisions
 * that clients have seen therefore remain valid, and one hash of the entire history verifies that
 * nothing is missing.
 */
@CommandLine.Command(
    name = "import",
    customSynopsis = "mooring import --endpoints SOURCE --to TARGET [OPTIONS]",
    description = {
      "Migrate a live etcd or Mooring cluster to a new cluster.",
      "",
      """
      Clients keep using the source during the migration. Restore a backup of the source as the \
      target. This command then replays every later change on the target with the same revision, \
      and keeps the target's leases alive. For example, to migrate from etcd on the host old:

        mooring snapshot save backup.db --endpoints old:2379
        mooring snapshot restore backup.db --data-dir new.mooring --bump-revision 0
        mooring import --endpoints old:2379 --to 127.0.0.1:2379

      While the command waits for the target, start it in another terminal:

        mooring --data-dir new.mooring

      To cut over, stop the source's clients, then press Ctrl-C or send SIGTERM. The command \
      verifies that both stores are identical and exits with 0. Then start the clients with the \
      new endpoints. A second Ctrl-C aborts. See docs/guides/moving-from-etcd.md for details and \
      rollback.

      If an endpoint fails, the command tries the next one, and it keeps retrying while a \
      cluster is unreachable. Changes to users, roles and members are not replicated, and \
      the cutover fails if users or roles differ. With authentication enabled, the command \
      requires the root role on both clusters.

      Exit codes: 0 stores identical, 1 import failed or invalid option value, 2 unknown option, \
      130 aborted.\
      """
    })
public final class ImportCommand implements Command {

  /** The message printed on the first signal. */
  public static final String CUTOVER_MESSAGE =
      "cutting over as soon as the target has caught up; all clients of the source must be"
          + " stopped. Press Ctrl-C again to abort";

  /** The exit code after a second signal, which matches a shell's exit code after Ctrl-C. */
  private static final int EXIT_ABORTED = 130;

  /** The advice to print when replication to the target cannot continue. */
  static final String START_OVER = "Start over with a new backup";

  private static final long RETRY_MS = 500;

  @Mixin private ConnectionOptions sourceOptions = new ConnectionOptions();

  @Option(
      names = "--to",
      order = 200,
      required = true,
      paramLabel = "TARGET",
      description = "Target endpoints; the target must have no other clients until the cutover")
  private String endpoints = "";

  @Option(
      names = "--to-user",
      order = 201,
      paramLabel = "NAME:PASSWORD",
      description = "Credentials for the target (default: the same as for the source)")
  private @Nullable String user;

  @Option(
      names = "--to-password",
      order = 202,
      paramLabel = "PASSWORD",
      description = "Password for the target, if --to-user contains only the name")
  private @Nullable String password;

  @Option(
      names = "--to-cacert",
      order = 203,
      paramLabel = "FILE",
      description = "CA bundle for verifying the target's certificate")
  private @Nullable String cacert;

  @Option(
      names = "--to-cert",
      order = 204,
      paramLabel = "FILE",
      description = "Client certificate file for the target")
  private @Nullable String cert;

  @Option(
      names = "--to-key",
      order = 205,
      paramLabel = "FILE",
      description = "Client private key file for the target")
  private @Nullable String key;

  @Option(
      names = "--allow-auth-differences",
      order = 206,
      description = "Complete the cutover even if the clusters have different users or roles")
  private boolean allowAuthDifferences;

  @Override
  public int run(Invocation invocation) {
    AtomicBoolean cutoverRequested = new AtomicBoolean();
    invocation
        .host()
        .onStopSignal(() -> {
          if (cutoverRequested.getAndSet(true)) {
            Runtime.getRuntime().halt(EXIT_ABORTED);
          }
          invocation.out().println(CUTOVER_MESSAGE);
        });
    Map<String, String> options = sourceOptions.values(invocation.environment());
    try (RemoteCluster source = sourceOptions.open(invocation);
        RemoteCluster target =
            new RemoteCluster(targetOptions(options), source.transport().timeout())) {
      TlsOptions.noteIgnoredTls(invocation, target.tls(), targetOptions(Map.of()), "--to-");
      if (password != null && target.authenticateRequest() == null) {
        invocation.noteIgnored("--to-password", "neither --to-user nor --user is set");
      }
      // Fail fast on a wrong address or option. From here on, source outages are tolerated.
      StoreReplicator.currentRevision(source);
      replicate(source, target, cutoverRequested::get, invocation.out());
      return 0;
    }
  }

  private Map<String, String> targetOptions(Map<String, String> sourceValues) {
    Map<String, String> options = new HashMap<>();
    BiConsumer<String, @Nullable String> set =
        (name, value) -> options.compute(name, (same, old) -> value == null ? old : value);
    if (user == null) {
      set.accept("user", sourceValues.get("user"));
      set.accept("password", sourceValues.get("password"));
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
   * Replicates the source until the cutover. Reconnects after each interruption, and prints each
   * distinct reason once per interruption.
   */
  private void replicate(
      RemoteCluster source,
      RemoteCluster target,
      BooleanSupplier cutoverRequested,
      PrintStream out) {
    StoreReplicator replicator = new StoreReplicator(source, target, allowAuthDifferences, out);
    Set<String> reasons = new HashSet<>();
    while (true) {
      try {
        replicator.connect();
        reasons.clear();
        replicator.replicate(cutoverRequested);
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
