package io.mooring.cli.admin;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.base.StartupException;
import io.mooring.cli.command.BumpOption;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.member.bootstrap.RevisionBump;
import io.mooring.member.bootstrap.StoppedMember;
import io.mooring.member.bootstrap.StoppedMember.Survivor;
import java.io.PrintStream;
import java.util.Locale;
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
      "Recover from a permanent loss of quorum, starting from one surviving member.",
      "",
      "Turns a stopped member into a single-member cluster. Without --confirm, it only shows the"
          + " member's last Raft term and index. Stop all surviving members, then confirm on"
          + " exactly one: the member with the highest term and, among those, the highest index."
          + " MOORING_* environment variables apply as they do at startup."
    })
public final class RecoverCommand implements Command {

  @Mixin private final DataDirOptions location = new DataDirOptions();

  @Option(
      names = "--confirm",
      paramLabel = "MEMBER",
      description = "Name or ID of this member, to confirm the removal of all other members")
  private @Nullable String confirmed;

  @Mixin private final BumpOption bump = new BumpOption();

  @Override
  public int run(Invocation invocation) {
    PrintStream out = invocation.out();
    RevisionBump revisions =
        Objects.requireNonNullElse(
            bump.parse(), RevisionBump.byClock(invocation.clock().instant()));
    invocation.host().disableLogging();
    try (StoppedMember member = StoppedMember.open(location.readConfig(invocation))) {
      Survivor survivor = member.survivor();
      String id = Long.toHexString(survivor.identity().memberId());
      String name = survivor.name().isEmpty() ? id : survivor.name();
      print(survivor, out);
      if (confirmed == null) {
        out.printf(
            "No changes were made. To turn this member into a single-member cluster, add"
                + " --confirm %s%n",
            Hints.quote(name));
        return 0;
      }
      if (!confirmed.equals(name) && !confirmed.equals(id)) {
        throw new StartupException(
            "recover: %s belongs to member %s, not %s; no changes were made"
                .formatted(survivor.directory(), SafeText.of(name), SafeText.of(confirmed)));
      }
      long revision = revisions.resumeAt(survivor.revision());
      member.recover(revision);
      out.printf(
          "Member %s is now a single-member cluster, and resumes at revision %s. Start it, then"
              + " start the other members with empty data directories.%n",
          SafeText.of(name), revision);
    }
    return 0;
  }

  private static void print(Survivor survivor, PrintStream out) {
    String others =
        survivor.others().stream().map(RecoverCommand::describe).collect(Collectors.joining(", "));
    out.printf(
        Locale.ROOT,
        """
        member         %s
        cluster        %x
        log            term %d, index %d
        revision       %d
        other members  %s
        """,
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
