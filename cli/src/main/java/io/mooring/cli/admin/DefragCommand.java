package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The {@code mooring defrag} command, which defragments members one at a time. */
@CommandLine.Command(
    name = "defrag",
    description = {
      "Defragment the storage of the members at the given endpoints.",
      "",
      "Returns unused space to the file system, one member at a time. Mooring members keep"
          + " serving requests. If a member fails or is a learner, the command continues with the"
          + " next one and exits with 1.",
      "",
      "For this command, --command-timeout defaults to 30m per member. A member that does not"
          + " respond within --dial-timeout (default: 10s) is skipped. With authentication enabled,"
          + " the command requires the root role."
    })
public final class DefragCommand extends ClientCommand {

  /** The default timeout per member, which must allow for rewriting its entire store. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(30);

  @Option(
      names = "--cluster",
      order = 1,
      description = "Defragment every member in the cluster's member list")
  private boolean wholeCluster;

  @Override
  protected boolean usesDialTimeout() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    Duration probeTimeout = dialTimeout();
    boolean failed = false;
    for (String url : wholeCluster ? memberUrls(cluster) : cluster.endpoints()) {
      failed |= !defragment(cluster, url, probeTimeout, invocation);
    }
    return failed ? 1 : 0;
  }

  /**
   * Returns one client URL per member. A member that has never started has no client URL and no
   * data, so it is skipped.
   */
  private static List<String> memberUrls(RemoteCluster cluster) {
    return MemberList.readLocal(cluster).members().stream()
        .flatMap(member -> member.getClientURLsList().stream().limit(1))
        .toList();
  }

  /** Defragments one member, prints the outcome, and returns true on success. */
  private boolean defragment(
      RemoteCluster cluster, String url, Duration probeTimeout, Invocation invocation) {
    long startedNs = System.nanoTime();
    try {
      // Without this probe, an unresponsive member would use up the whole command timeout.
      var probe = Call.of(Rpc.STATUS, StatusRequest.getDefaultInstance());
      await(cluster.transport().call(probe.at(url).timeout(probeTimeout)));
      await(cluster.client().cluster().defragment(url, timeout(DEFAULT_TIMEOUT)));
    } catch (MooringException | IllegalArgumentException e) {
      Exception cause =
          e instanceof MooringException clientError ? cluster.explain(clientError, url) : e;
      String reason = String.valueOf(cause.getMessage()).replace(url + ": ", "");
      invocation.printError("failed to defragment " + url + ": " + reason);
      return false;
    }
    long tookMs = Duration.ofNanos(System.nanoTime() - startedNs).toMillis();
    print(
        invocation,
        String.format(
            Locale.ROOT, "Finished defragmenting %s in %.3fs", SafeText.of(url), tookMs / 1e3),
        JsonObject.of("endpoint", url, "took_ms", tookMs));
    return true;
  }
}
