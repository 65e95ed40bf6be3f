package io.mooring.member.bootstrap;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.FoundCluster;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.MemberUrl;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.config.NodeConfig.Cluster;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.member.bootstrap.ClusterProbe.RunningCluster;
import io.mooring.member.datadir.Identity;
import io.mooring.membership.JoinDecision.StartAsMember;
import io.mooring.membership.JoiningMember;
import io.mooring.raft.core.Configuration;
import java.net.URI;
import java.net.URISyntaxException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A member's identity and the start of its Raft log. The first startup derives both from the
 * settings. Later startups read them from the data directory and ignore those settings.
 *
 * <p>The log of a <em>new</em> cluster starts with an entry that lists all members. Each member
 * writes this entry to its own log as committed, so it must be identical everywhere. A member that
 * joins an <em>existing</em> cluster starts with an empty log and receives everything from the
 * leader.
 *
 * @param identity the cluster and member IDs
 * @param members the members known so far, which this member connects to until its member table is
 *     populated; empty on a restart
 * @param bootstrapEntry the first entry; null for a joining member and on a restart
 */
public record Bootstrap(Identity identity, List<Member> members, @Nullable Command bootstrapEntry) {

  private static final String NO_MEMBER_RESPONDS =
      "cannot fetch cluster info from peer urls: could not retrieve cluster information from the"
          + " given URLs";

  /**
   * How many times a joining member queries the others. They may be busy, and it cannot start
   * alone.
   */
  private static final int MAX_JOIN_ATTEMPTS = 5;

  /** Returns the bootstrap for a restart. */
  public static Bootstrap forRestart(Identity identity) {
    return new Bootstrap(identity, List.of(), null);
  }

  /**
   * Returns the bootstrap for a first startup.
   *
   * @param probe determines whether the cluster is already running
   * @throws StartupException if a setting is invalid; the message names the setting and the rule
   */
  public static Bootstrap of(NodeConfig config, ClusterProbe probe) {
    checkNotForced(config);
    Cluster cluster = config.cluster();
    List<URI> own = ownPeerUrls(config);
    if (!cluster.joinsExisting()) {
      checkAdvertised(config, own);
    }
    List<URI> others = otherPeerUrls(config, own);
    if (cluster.joinsExisting()) {
      return join(config, queryWithRetries(probe, others));
    }
    return newCluster(config, cluster.token(), others.isEmpty() ? null : probe.query(others));
  }

  /** Validates the settings for a first startup with initial-cluster-state auto or join. */
  static void checkAutomatic(NodeConfig config) {
    checkNotForced(config);
    if (config.cluster().members().isEmpty()) {
      throw configError(config, "must list the initial members");
    }
    if (!config.cluster().needsInit()
        && config.cluster().members().size() < JoiningMember.MIN_INITIAL_MEMBERS) {
      throw configError(
          config,
          "must list at least %s initial members when initial-cluster-state is auto"
              .formatted(JoiningMember.MIN_INITIAL_MEMBERS));
    }
    if (config.cluster().members().containsKey(config.name())) {
      checkAdvertised(config, ownPeerUrls(config));
    } else if (isLocal(config.urls().advertisePeer())
        && !isLocal(otherPeerUrls(config, List.of()))) {
      throw new StartupException(
          "initial-advertise-peer-urls: must be set to the URLs at which other members can reach"
              + " this member");
    }
  }

  static boolean isLocal(List<URI> urls) {
    return urls.stream()
        .map(MemberUrl::host)
        .anyMatch(host -> host.equals("localhost") || host.startsWith("127."));
  }

  /** Returns the bootstrap for a member that found its cluster automatically. */
  static Bootstrap ofAutomatic(NodeConfig config, StartAsMember membership) {
    validateDescription(config, new RunningCluster(membership.clusterId(), membership.members()));
    return new Bootstrap(
        new Identity(membership.clusterId(), membership.memberId()),
        membership.members(),
        membership.bootstrapping() ? newBootstrapEntry(membership.members()) : null);
  }

  /** Returns the bootstrap for a read replica with an empty data directory. */
  public static Bootstrap ofReplica(NodeConfig config, ClusterDescription leader) {
    validateDescription(config, new RunningCluster(leader.getClusterId(), leader.getMembersList()));
    Identity identity = new Identity(leader.getClusterId(), ReplicaIds.newId(new SecureRandom()));
    return new Bootstrap(identity, leader.getMembersList(), null);
  }

  private static void checkNotForced(NodeConfig config) {
    if (config.rules().forceNewCluster()) {
      throw new StartupException(
          "force-new-cluster: "
              + config.dataDir()
              + " contains no member data to create a new cluster from");
    }
  }

  private static Command newBootstrapEntry(List<Member> initialMembers) {
    return Command.newBuilder()
        .setFoundCluster(FoundCluster.newBuilder().addAllMembers(initialMembers))
        .build();
  }

  private static @Nullable RunningCluster queryWithRetries(ClusterProbe probe, List<URI> others) {
    RunningCluster found = null;
    for (int i = 0; found == null && !others.isEmpty() && i < MAX_JOIN_ATTEMPTS; i++) {
      found = probe.query(others);
    }
    return found;
  }

  /**
   * Returns the bootstrap for a member that is restored from a backup.
   *
   * <p>The IDs also depend on the backup. Otherwise a new cluster with the same URLs and token
   * would have the old cluster's IDs, and a member that was not restored could become its leader
   * and overwrite the restored state with the old one.
   *
   * @param restoredStateId uniquely identifies the restored state, and is the same on all members
   *     that restore it
   */
  static Bootstrap ofBackup(NodeConfig config, String restoredStateId) {
    checkAdvertised(config, ownPeerUrls(config));
    return newCluster(config, config.cluster().token() + restoredStateId, null);
  }

  /**
   * Returns the bootstrap for a member that joined the cluster, but was stopped before it received
   * any entry from the leader. It has an identity but still needs its peers' addresses.
   */
  public static Bootstrap rejoin(NodeConfig config, ClusterProbe probe, Identity identity) {
    RunningCluster found = queryWithRetries(probe, otherPeerUrls(config, ownPeerUrls(config)));
    if (found == null) {
      throw configError(config, NO_MEMBER_RESPONDS);
    }
    validateDescription(config, found);
    boolean sameCluster = found.clusterId() == identity.clusterId();
    if (!sameCluster || found.members().stream().noneMatch(m -> m.getID() == identity.memberId())) {
      throw configError(
          config,
          String.format(
              Locale.ROOT,
              "the cluster at these URLs does not include member %x of cluster %x, which %s belongs"
                  + " to",
              identity.memberId(),
              identity.clusterId(),
              config.dataDir()));
    }
    return new Bootstrap(identity, found.members(), null);
  }

  /** Returns the Raft configuration for a joining member, or null if its own log contains it. */
  public @Nullable Configuration joinConfiguration() {
    if (members.isEmpty() || bootstrapEntry != null) {
      return null;
    }
    return new Configuration(ids(false), List.of(), ids(true));
  }

  private List<Long> ids(boolean learners) {
    return members.stream()
        .filter(member -> member.getIsLearner() == learners)
        .map(Member::getID)
        .toList();
  }

  private static List<URI> otherPeerUrls(NodeConfig config, List<URI> own) {
    List<URI> others = new ArrayList<>();
    config.cluster().members().forEach((name, urls) -> others.addAll(urls));
    others.removeAll(own);
    return List.copyOf(others);
  }

  private static List<URI> ownPeerUrls(NodeConfig config) {
    List<URI> own = config.cluster().members().get(config.name());
    if (own == null) {
      throw configError(
          config,
          "couldn't find local name \"%s\" in the initial cluster configuration"
              .formatted(config.name()));
    }
    return own;
  }

  /**
   * Checks an initial member's advertised URLs. A joining member needs no such check, because
   * "member add" registered its URLs.
   */
  private static void checkAdvertised(NodeConfig config, List<URI> own) {
    List<URI> advertised = config.urls().advertisePeer();
    if (PeerUrls.same(advertised, own)) {
      return;
    }
    String name = config.name();
    List<String> unadvertised = missing(own, advertised);
    List<String> advertisedTexts = PeerUrls.sortedStrings(advertised);
    if (!unadvertised.isEmpty()) {
      throw configError(
          config,
          "--initial-cluster has %s but missing from --initial-advertise-peer-urls=%s (%s)"
              .formatted(
                  formatMemberUrls(name, unadvertised),
                  String.join(",", advertisedTexts),
                  PeerUrls.difference(advertised, own)));
    }
    throw configError(
        config,
        "--initial-advertise-peer-urls has %s but missing from --initial-cluster=%s"
            .formatted(
                String.join(",", missing(advertised, own)),
                formatMemberUrls(name, advertisedTexts)));
  }

  private static List<String> missing(List<URI> urls, List<URI> others) {
    return PeerUrls.sortedStrings(
        urls.stream().filter(url -> !others.contains(url)).distinct().toList());
  }

  private static String formatMemberUrls(String name, List<String> urls) {
    return String.join(",", urls.stream().map(url -> name + "=" + url).toList());
  }

  private static Bootstrap newCluster(
      NodeConfig config, String token, @Nullable RunningCluster running) {
    List<Member> members = new ArrayList<>();
    config
        .cluster()
        .members()
        .forEach((name, urls) -> {
          List<String> texts = PeerUrls.sortedStrings(urls);
          members.add(
              Member.newBuilder()
                  .setID(MemberIds.member(texts, token))
                  .setName(name)
                  .addAllPeerURLs(texts)
                  .build());
        });
    members.sort(Comparator.comparing(Member::getID, Long::compareUnsigned));
    // In the member table, a member has a name only after it has started once.
    List<Member> initialMembers =
        members.stream().map(member -> member.toBuilder().clearName().build()).toList();
    List<Long> ids = initialMembers.stream().map(Member::getID).toList();
    List<String> own = PeerUrls.sortedStrings(ownPeerUrls(config));
    Identity identity = new Identity(MemberIds.cluster(ids), MemberIds.member(own, token));
    if (running != null) {
      rejectIfAdded(running, identity, own);
    }
    if (running != null && running.clusterId() == identity.clusterId()) {
      rejectIfStarted(config, running.members(), identity.memberId());
    }
    return new Bootstrap(identity, members, newBootstrapEntry(initialMembers));
  }

  /**
   * Rejects bootstrapping a cluster if "member add" has already given this member a different ID.
   */
  private static void rejectIfAdded(
      RunningCluster running, Identity identity, List<String> ownUrls) {
    for (Member member : running.members()) {
      if (member.getID() != identity.memberId()
          && member.getName().isEmpty()
          && ownUrls.equals(member.getPeerURLsList())) {
        throw new StartupException(
            String.format(
                Locale.ROOT,
                "initial-cluster-state: set to new, but cluster %x is already running and expects"
                    + " member %x at these peer URLs; set it to existing",
                running.clusterId(),
                member.getID()));
      }
    }
  }

  private static Bootstrap join(NodeConfig config, @Nullable RunningCluster found) {
    if (found == null) {
      throw configError(config, NO_MEMBER_RESPONDS);
    }
    validateDescription(config, found);
    Map<String, List<URI>> configured = config.cluster().members();
    if (configured.size() != found.members().size()) {
      throw configError(
          config,
          "%s: member count is unequal; add this member first (member add)"
              .formatted(validationErrorPrefix(found)));
    }
    long ownId = 0;
    Map<String, List<URI>> unmatched = new HashMap<>(configured);
    for (Member member : found.members()) {
      List<URI> urls = parsePeerUrls(config, member);
      String match = PeerUrls.find(urls, unmatched);
      if (match == null) {
        throw configError(config, noMatchMessage(found, member));
      }
      unmatched.remove(match);
      if (match.equals(config.name())) {
        ownId = member.getID();
      }
    }
    rejectIfStarted(config, found.members(), ownId);
    return new Bootstrap(new Identity(found.clusterId(), ownId), found.members(), null);
  }

  private static String noMatchMessage(RunningCluster found, Member member) {
    return String.format(
        Locale.ROOT,
        "%s: PeerURLs: no match found for existing member (%x, %s)",
        validationErrorPrefix(found),
        member.getID(),
        formatList(member.getPeerURLsList()));
  }

  /** Returns the prefix of etcd's error message for a cluster that doesn't match the settings. */
  private static String validationErrorPrefix(RunningCluster found) {
    List<String> members = new ArrayList<>();
    for (Member member : found.members()) {
      members.add(
          String.format(
              Locale.ROOT,
              "&{ID:%x RaftAttributes:{PeerURLs:%s IsLearner:%s} Attributes:{Name:%s"
                  + " ClientURLs:%s}}",
              member.getID(),
              formatList(member.getPeerURLsList()),
              member.getIsLearner(),
              member.getName(),
              formatList(member.getClientURLsList())));
    }
    return String.format(
        Locale.ROOT,
        "error validating peerURLs {ClusterID:%x Members:%s RemovedMemberIDs:[]}",
        found.clusterId(),
        formatList(members));
  }

  private static String formatList(List<String> texts) {
    return "[" + String.join(" ", texts) + "]";
  }

  /** Validates a cluster description from another member, like any other input. */
  private static void validateDescription(NodeConfig config, RunningCluster found) {
    Set<Long> ids = new HashSet<>();
    Set<String> urls = new HashSet<>();
    boolean valid =
        found.clusterId() != 0 && !found.members().stream().allMatch(Member::getIsLearner);
    for (Member member : found.members()) {
      valid &= member.getID() != 0 && ids.add(member.getID()) && member.getPeerURLsCount() > 0;
      for (String url : member.getPeerURLsList()) {
        valid &= urls.add(url);
      }
    }
    if (!valid) {
      throw configError(config, "another member returned an invalid cluster description");
    }
  }

  /**
   * Rejects a member that has started before and lost its data. It may have voted or acknowledged
   * entries, and would break those promises by coming back empty with its old ID.
   */
  private static void rejectIfStarted(NodeConfig config, List<Member> members, long ownId) {
    for (Member member : members) {
      if (member.getID() == ownId && !member.getName().isEmpty()) {
        throw new StartupException(
            String.format(
                    Locale.ROOT,
                    "initial-cluster: member %x has already been bootstrapped, but %s is empty; ",
                    ownId,
                    config.dataDir())
                + "restore the directory, or remove the member and add it again");
      }
    }
  }

  private static List<URI> parsePeerUrls(NodeConfig config, Member member) {
    List<URI> urls = new ArrayList<>();
    for (String text : member.getPeerURLsList()) {
      try {
        urls.add(new URI(text));
      } catch (URISyntaxException e) {
        throw configError(config, "another member returned an invalid peer URL");
      }
    }
    return urls;
  }

  private static StartupException configError(NodeConfig config, String reason) {
    List<String> parts = new ArrayList<>();
    config
        .cluster()
        .members()
        .forEach((name, urls) -> urls.forEach(url -> parts.add(name + "=" + url)));
    String value = String.join(",", parts.stream().sorted().toList());
    return new StartupException("initial-cluster: \"" + value + "\": " + reason);
  }
}
