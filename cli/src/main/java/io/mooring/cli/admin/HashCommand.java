package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * The {@code mooring member hash} command, which corresponds to etcdctl's {@code endpoint hashkv
 * --cluster}.
 */
@CommandLine.Command(
    name = "hash",
    description = {
      "Compare the state hashes of all voting members at one revision.",
      "",
      "The hash covers all keys and their history. Exits with 1 if a voting member is"
          + " unreachable, or if two members with the same compaction revision have different"
          + " hashes."
    })
final class HashCommand extends AdminCommand {

  /** The default timeout for the hash request, which makes a member read its entire store. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(30);

  @Option(
      names = "--rev",
      order = 1,
      paramLabel = "N",
      description = "Revision to hash (default: the latest that all members have)")
  private @Nullable String given;

  @Override
  protected boolean printsTable() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    long requestedRevision =
        given == null ? 0 : OptionValues.number("rev", given, 1, Long.MAX_VALUE);
    MemberList memberList = MemberList.read(cluster);
    List<String> problems = new ArrayList<>();
    Map<Member, String> urls = new LinkedHashMap<>();
    for (Member member : memberList.members()) {
      if (!member.getIsLearner()) {
        memberList
            .reachableUrl(member)
            .ifPresentOrElse(
                url -> urls.put(member, url),
                () -> problems.add("member " + MemberList.label(member) + " is unreachable"));
      }
    }
    long revision = requestedRevision > 0 ? requestedRevision : commonRevision(cluster, urls);
    TextTable table = new TextTable("NAME", "REVISION", "COMPACTED", "HASH");
    Map<Long, Long> hashByCompaction = new HashMap<>();
    for (Map.Entry<Member, String> entry : urls.entrySet()) {
      String name = memberList.uniqueName(entry.getKey());
      HashKVResponse response = hash(cluster, entry.getValue(), revision);
      long compacted = Math.max(0, response.getCompactRevision());
      long hash = Integer.toUnsignedLong(response.getHash());
      if (hashByCompaction.computeIfAbsent(compacted, first -> hash) != hash) {
        problems.add(
            "member "
                + SafeText.of(name)
                + " has a state hash mismatch with a member listed above it");
      }
      if (isJsonOutput()) {
        JsonObject object =
            JsonObject.of(
                "name", name, "revision", revision, "compact_revision", compacted, "hash", hash);
        invocation.out().println(SafeText.json(object));
      }
      table.add(
          List.of(name, Long.toString(revision), Long.toString(compacted), Long.toString(hash)));
    }
    if (!isJsonOutput()) {
      invocation.out().print(table);
    }
    problems.forEach(problem -> invocation.err().println("mooring: " + problem));
    return problems.isEmpty() ? 0 : 1;
  }

  private static long commonRevision(RemoteCluster cluster, Map<Member, String> urls) {
    return urls.values().stream()
        .mapToLong(url -> await(cluster.client().cluster().status(url)).revision())
        .min()
        .orElse(0);
  }

  private HashKVResponse hash(RemoteCluster cluster, String url, long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    return await(
        cluster
            .transport()
            .call(Call.of(Rpc.HASH_KV, request).at(url).timeout(timeout(DEFAULT_TIMEOUT))));
  }
}
