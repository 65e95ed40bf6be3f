package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.base.StartupException;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Cluster;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring member} commands and {@code mooring move-leader}. */
@CommandLine.Command(
    name = "member",
    description = "Manage cluster membership.",
    subcommands = {
      MemberCommand.ListMembers.class,
      MemberCommand.Add.class,
      MemberCommand.Remove.class,
      MemberCommand.Promote.class,
      MemberCommand.Update.class,
      HashCommand.class
    })
public final class MemberCommand {

  /** A command that changes the membership. */
  abstract static class Change extends AdminCommand {

    @Override
    protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
      return switch (rejection) {
        case UNHEALTHY_CLUSTER, NOT_ENOUGH_STARTED ->
            "membership change rejected because it could cause a loss of quorum. "
                + MemberList.read(cluster).adviceForUnreachableVoters();
        case BAD_MEMBER_URLS -> "a peer URL must be http://HOST:PORT or https://HOST:PORT";
        case PEER_URL_EXISTS ->
            "another member already uses this peer URL (see mooring member list)";
        case TOO_MANY_LEARNERS ->
            "the cluster has reached its --max-learners limit; promote or remove a learner first";
        case NOT_LEARNER -> "the member is already a voting member";
        case LEARNER_NOT_READY ->
            "the learner has not caught up with the leader; make sure it is running, then retry";
        default -> super.explain(rejection, cluster);
      };
    }
  }

  /** A command that acts on one existing member. */
  abstract static class Action extends Change {

    @Parameters(index = "0", paramLabel = "MEMBER", description = "Member name, ID or peer URL")
    private String word = "";

    /** Makes the change and returns the outcome, which is printed after the member's name. */
    abstract String change(Cluster cluster, MemberList memberList, Member member);

    @Override
    protected final int run(RemoteCluster cluster, Invocation invocation) {
      MemberList memberList = MemberList.read(cluster);
      Member member = memberList.find(word);
      String outcome = change(cluster.client().cluster(), memberList, member);
      print(
          invocation,
          "member " + MemberList.label(member) + " " + outcome,
          JsonObject.of("id", MemberList.id(member), "name", member.getName()));
      return 0;
    }
  }

  /** A picocli mixin for {@code --peer-urls}. */
  static final class PeerUrls {

    @Option(
        names = "--peer-urls",
        required = true,
        order = 1,
        paramLabel = "URL,...",
        description = "Peer URLs of the member, such as https://10.0.0.4:2380")
    private String text = "";

    /**
     * Returns the validated URLs. A server accepts any text in a member update, and an invalid URL
     * would make the member unreachable.
     */
    List<String> get() {
      List<String> urls = Stream.of(text.split(",", -1)).map(String::strip).toList();
      if (!urls.stream().allMatch(url -> url.matches("https?://[^/\\s]+:\\d+|unixs?:\\S+"))) {
        throw UsageException.invalid("peer-urls", text, "must be URLs such as http://HOST:PORT");
      }
      return urls;
    }
  }

  @CommandLine.Command(
      name = "list",
      description = "List the members and their URLs. For their health, use mooring status.")
  static final class ListMembers extends AdminCommand {

    @Override
    protected boolean printsTable() {
      return true;
    }

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      boolean hasLeader = await(cluster.client().cluster().status()).leaderId() != 0;
      MemberList memberList = hasLeader ? MemberList.read(cluster) : MemberList.readLocal(cluster);
      if (!hasLeader) {
        invocation.err().println("mooring: the member has no leader, so this list may be stale");
      }
      if (isJsonOutput()) {
        memberList
            .members()
            .forEach(member -> invocation.out().println(SafeText.json(toJson(member))));
      } else {
        TextTable table = new TextTable("NAME", "ID", "ROLE", "STATUS", "PEER URLS", "CLIENT URLS");
        memberList.members().forEach(member -> table.add(row(member)));
        invocation.out().print(table);
      }
      return 0;
    }

    private static List<String> row(Member member) {
      return List.of(
          member.getName(),
          MemberList.id(member),
          member.getIsLearner() ? "learner" : "voter",
          member.getName().isEmpty() ? "unstarted" : "started",
          String.join(",", member.getPeerURLsList()),
          String.join(",", member.getClientURLsList()));
    }

    private static JsonObject toJson(Member member) {
      return new JsonObject()
          .put("name", member.getName())
          .put("id", MemberList.id(member))
          .put("learner", member.getIsLearner())
          .put("peer_urls", List.copyOf(member.getPeerURLsList()))
          .put("client_urls", List.copyOf(member.getClientURLsList()));
    }
  }

  @CommandLine.Command(
      name = "add",
      description = {
        "Add a member, and print the flags to start it with.",
        "",
        "To replace a member, remove the old one first."
      })
  static final class Add extends Change {

    @Parameters(
        index = "0",
        paramLabel = "NAME",
        description = "Name of the new member (its --name flag)")
    private String name = "";

    @Mixin private PeerUrls peerUrls = new PeerUrls();

    @Option(
        names = "--learner",
        order = 2,
        description = "Add the member as a learner, which does not vote until it is promoted")
    private boolean learner;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      if (!name.matches("[^,=\\s]+")) {
        throw UsageException.invalid(
            "NAME", name, "must not be empty or contain commas, equals signs or spaces");
      }
      List<String> urls = peerUrls.get();
      MemberList memberList = MemberList.read(cluster);
      memberList.members().forEach(member -> checkNameAndUrlsUnused(member, urls));
      Cluster clusterApi = cluster.client().cluster();
      String id =
          Long.toHexString(
              await(learner ? clusterApi.addLearner(urls) : clusterApi.addMember(urls)).id());
      String initialCluster = initialCluster(memberList, urls);
      String text =
          """
          member %s (%s) added. Start it with an empty data directory and these flags:

            --name %s --initial-advertise-peer-urls %s \\
            --initial-cluster %s \\
            --initial-cluster-state existing\
          """
              .formatted(
                  SafeText.of(name),
                  id,
                  Hints.quote(name),
                  Hints.quote(String.join(",", urls)),
                  Hints.quote(initialCluster));
      print(
          invocation,
          text + nextStep(memberList),
          JsonObject.of("id", id, "name", name, "initial_cluster", initialCluster));
      return 0;
    }

    private void checkNameAndUrlsUnused(Member member, List<String> urls) {
      boolean sameName = member.getName().equals(name);
      if (sameName || urls.stream().anyMatch(member.getPeerURLsList()::contains)) {
        throw new StartupException(
            "member %s already has this %s; to replace it, first run: %s"
                .formatted(
                    MemberList.label(member),
                    sameName ? "name" : "peer URL",
                    Hints.command("member remove", MemberList.id(member))));
      }
    }

    /**
     * Returns the new member's {@code --initial-cluster}. A joining member finds its peers by URL,
     * so an ID can substitute for a name.
     */
    private String initialCluster(MemberList memberList, List<String> urls) {
      List<String> entries = new ArrayList<>();
      for (Member member : memberList.members()) {
        member
            .getPeerURLsList()
            .forEach(url -> entries.add(memberList.uniqueName(member) + "=" + url));
      }
      urls.forEach(url -> entries.add(name + "=" + url));
      return String.join(",", entries);
    }

    private String nextStep(MemberList before) {
      if (learner) {
        return "\n\nWhen it has caught up, run: " + Hints.command("member promote", name);
      }
      long voters = before.members().stream().filter(member -> !member.getIsLearner()).count();
      return voters == 1 ? "\n\nThe cluster has no quorum until the new member starts." : "";
    }
  }

  @CommandLine.Command(
      name = "remove",
      description = "Remove a member permanently. It shuts down, and its data directory is kept.")
  static final class Remove extends Action {

    @Override
    String change(Cluster cluster, MemberList memberList, Member member) {
      if (!member.getIsLearner()
          && memberList.members().stream().filter(it -> !it.getIsLearner()).count() == 1) {
        throw new StartupException("cannot remove the only voting member of a cluster");
      }
      await(cluster.removeMember(member.getID()));
      return "removed";
    }
  }

  @CommandLine.Command(name = "promote", description = "Promote a learner to a voting member.")
  static final class Promote extends Action {

    @Override
    String change(Cluster cluster, MemberList memberList, Member member) {
      await(cluster.promote(member.getID()));
      return "promoted to a voting member";
    }
  }

  @CommandLine.Command(name = "update", description = "Update a member's peer URLs.")
  static final class Update extends Action {

    @Mixin private PeerUrls peerUrls = new PeerUrls();

    @Override
    String change(Cluster cluster, MemberList memberList, Member member) {
      await(cluster.updateMember(member.getID(), peerUrls.get()));
      return "updated with peer URLs " + SafeText.of(String.join(",", peerUrls.get()));
    }
  }

  /**
   * The {@code mooring move-leader} command. Unlike the etcdctl command, it locates the leader
   * automatically.
   */
  @CommandLine.Command(name = "move-leader", description = "Transfer leadership to another member.")
  public static final class MoveLeader extends Action {

    @Override
    String change(Cluster cluster, MemberList memberList, Member member) {
      if (member.getIsLearner()) {
        throw new StartupException(
            "a learner cannot become the leader; first run: "
                + Hints.command("member promote", memberList.uniqueName(member)));
      }
      await(cluster.moveLeader(memberList.leaderUrl(), member.getID()));
      return "is the leader";
    }
  }
}
