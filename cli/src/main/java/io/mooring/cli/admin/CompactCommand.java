package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.client.Get;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring compact} command, which corresponds to etcdctl's {@code compaction}. */
@CommandLine.Command(
    name = "compact",
    aliases = "compaction",
    description = {
      "Compact the key history, freeing the space of old revisions.",
      "",
      "Current values are kept. Older revisions can no longer be read or watched. To return the"
          + " freed space to the file system, run mooring defrag afterward."
    })
public final class CompactCommand extends AdminCommand {

  @Parameters(
      paramLabel = "REVISION",
      description = "Oldest revision to keep, or \"current\" to discard all history")
  private String word = "";

  @Option(
      names = "--physical",
      order = 1,
      description = "Wait until the old revisions are physically removed")
  private boolean physical;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    long revision =
        word.equals("current")
            ? cluster.client().blocking().execute(Get.key("\0").countOnly()).revision()
            : OptionValues.number("REVISION", word, 1, Long.MAX_VALUE);
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build();
    try {
      await(cluster.transport().call(Call.of(Rpc.COMPACT, request)));
    } catch (MooringException e) {
      // Repeating "compact current" with no writes in between is not an error.
      if (e.reason() != MooringException.Reason.COMPACTED || !word.equals("current")) {
        throw e;
      }
    }
    print(invocation, "compacted revision " + revision, JsonObject.of("revision", revision));
    return 0;
  }

  @Override
  protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
    return switch (rejection) {
      case COMPACTED -> "revision " + word + " has already been compacted";
      case FUTURE_REVISION ->
          "revision %s is in the future; the current revision is %s"
              .formatted(word, cluster.await(cluster.client().cluster().status()).revision());
      default -> super.explain(rejection, cluster);
    };
  }
}
