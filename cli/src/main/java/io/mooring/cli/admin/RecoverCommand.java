package io.mooring.cli.admin;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.base.StartupException;
import io.mooring.cli.command.BumpOption;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.config.NodeConfig;
import io.mooring.member.bootstrap.RevisionBump;
import io.mooring.member.bootstrap.StoppedMember;
import io.mooring.member.bootstrap.StoppedMember.Survivor;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code mooring recover} command. The confirmation must name the member, so that running the
 * same command line on every machine cannot turn each member into a separate cluster.
 */
@CommandLine.Command(
    name = "recover",
    description = {
      "Recover from a permanent loss of quorum, starting from a surviving member or read replica.",
      "",
      "Turns a stopped member into a single-member cluster. Without --confirm, it only shows the"
          + " member's last Raft term and index. Stop all surviving members, then confirm on"
          + " exactly one: the member with the highest term and, among those, the highest index."
          + " MOORING_* environment variables apply as they do at startup.",
      "",
      "If no member survives, promote the read replica with the highest index in the same way. It"
          + " also shows the age of the replica's data, because all later writes are lost."
    })
public final class RecoverCommand implements Command {

  @Mixin private final DataDirOptions location = new DataDirOptions();

  @Option(
      names = "--confirm",
      paramLabel = "MEMBER",
      description =
          "Name or ID of this member or replica, to confirm the removal of all other members")
  private @Nullable String confirmed;

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL",
      description =
          "Peer URLs that a promoted read replica advertises (default: from its settings)")
  private @Nullable String peerUrls;

  @Mixin private final BumpOption bump = new BumpOption();

  @Override
  public int run(Invocation invocation) {
    PrintStream out = invocation.out();
    RevisionBump revisions =
        Objects.requireNonNullElse(
            bump.parse(), RevisionBump.byClock(invocation.clock().instant()));
    invocation.host().disableLogging();
    try (StoppedMember member = StoppedMember.open(readConfig(invocation))) {
      Survivor survivor = member.survivor();
      String id = Long.toHexString(survivor.identity().memberId());
      String name = survivor.name().isEmpty() ? id : survivor.name();
      boolean isReplica = survivor.isReplica();
      String role = isReplica ? "read replica" : "member";
      boolean needsPeerUrls = peerUrls == null && survivor.needsPeerUrls();
      print(survivor, role, out);
      if (isReplica) {
        printReplica(survivor, invocation.clock().instant(), out);
      } else if (peerUrls != null) {
        invocation.noteIgnored("--initial-advertise-peer-urls", "this is not a read replica");
      }
      if (confirmed == null) {
        out.printf(
            "No changes were made. To turn this %s into a single-member cluster, add"
                + " --confirm %s%s%n",
            role, Hints.quote(name), needsPeerUrls ? " --initial-advertise-peer-urls URL" : "");
        return 0;
      }
      if (!confirmed.equals(name) && !confirmed.equals(id)) {
        throw new StartupException(
            "recover: %s belongs to %s %s, not %s; no changes were made"
                .formatted(survivor.directory(), role, SafeText.of(name), SafeText.of(confirmed)));
      }
      if (needsPeerUrls) {
        throw new StartupException(
            "recover: other hosts cannot reach this replica at a loopback URL; pass its peer URL"
                + " in --initial-advertise-peer-urls. No changes were made");
      }
      long revision = revisions.resumeAt(survivor.revision());
      member.recover(revision);
      out.printf(
          "Member %s is now a single-member cluster, and resumes at revision %s. %s%n",
          SafeText.of(name),
          revision,
          isReplica
              ? "Start it without read-replica, then start the other replicas with empty data"
                  + " directories and its peer URL in initial-cluster."
              : "Start it, then start the other members with empty data directories.");
    }
    return 0;
  }

  /** Reads the settings as a member's, because those of a read replica omit the peer URLs. */
  private NodeConfig readConfig(Invocation invocation) {
    Map<String, String> flags = new HashMap<>(Map.of("read-replica", "false"));
    if (peerUrls != null) {
      flags.put("initial-advertise-peer-urls", peerUrls);
    }
    return location.readConfig(invocation, flags);
  }

  private static void printReplica(Survivor replica, Instant now, PrintStream out) {
    Instant upToDateAt = replica.upToDateAt();
    out.printf(
        """
        new peer URLs  %s
        data age       %s
        """,
        String.join(",", replica.peerUrls()),
        upToDateAt == null || upToDateAt.isAfter(now)
            ? "unknown; any number of writes may be lost"
            : "%s; writes after %s may be lost"
                .formatted(
                    format(Duration.between(upToDateAt, now)),
                    upToDateAt.truncatedTo(ChronoUnit.SECONDS)));
  }

  /** Formats a duration in whole seconds, such as {@code 1h5m30s}. */
  private static String format(Duration age) {
    String iso = age.truncatedTo(ChronoUnit.SECONDS).toString();
    return iso.substring("PT".length()).toLowerCase(Locale.ROOT);
  }

  private static void print(Survivor survivor, String role, PrintStream out) {
    String others =
        survivor.others().stream().map(RecoverCommand::describe).collect(Collectors.joining(", "));
    out.printf(
        Locale.ROOT,
        """
        %-14s %s
        cluster        %x
        log            term %d, index %d
        revision       %d
        other members  %s
        """,
        role,
        describe(survivor.name(), survivor.identity().memberId()),
        survivor.identity().clusterId(),
        survivor.last().term(),
        survivor.last().index(),
        survivor.revision(),
        others.isEmpty() ? "none" : others);
  }

  private static String describe(Member member) {
    return describe(member.getName(), member.getID());
  }

  private static String describe(String name, long id) {
    return name.isEmpty()
        ? Long.toHexString(id)
        : String.format(Locale.ROOT, "%s (%x)", SafeText.of(name), id);
  }
}
