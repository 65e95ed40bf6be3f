package io.mooring.membership;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.base.Version;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.raft.InitialEntries;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides the next step for a member with no data, given the other members' responses. A pure
 * function.
 *
 * <pre>
 *   it finds                              it
 *   its own ID in a cluster               starts as that member
 *   a cluster with a leader               asks to join, if it responds at its own peer URLs
 *   all initial members, none of which    bootstraps the cluster, if its name sorts first;
 *   has data or has ever seen a cluster   with join, only while mooring init requests it
 *   anything else                         waits
 * </pre>
 *
 * <p>A lack of responses is never taken to mean that there is no cluster (R31). A member's ID is
 * derived from its data directory, and the cluster ID from the initial members' IDs, so a member
 * whose directory was emptied can never resume an identity under which it has voted. One initial
 * member decides for all. The others find their IDs in its cluster, and cannot bootstrap a
 * different one concurrently.
 */
public final class JoinDecision {

  private JoinDecision() {}

  /** A joining member's next step. */
  public sealed interface Step {}

  /**
   * Start as a member of the cluster.
   *
   * @param members the cluster's members, in ascending order of unsigned ID
   * @param bootstrapping whether these are the initial members, in which case this member's log
   *     begins with their entry. Otherwise a majority with empty logs could elect a leader that
   *     writes a different first entry
   */
  public record StartAsMember(
      long clusterId, long memberId, List<Member> members, boolean bootstrapping) implements Step {}

  /** Ask the leader at {@code leaderUrl} to add this member. */
  public record RequestJoin(long clusterId, String leaderUrl) implements Step {}

  /** This member's ID has already been used, so it needs a data directory with a new one. */
  public record IdAlreadyUsed() implements Step {}

  /** Retry later. The reason is for the operator. */
  public record Wait(String reason) implements Step {}

  /**
   * What a joining member knows.
   *
   * @param responses the latest round's responses by peer URL, omitting unresponsive URLs
   * @param tlsFaults the TLS error for each URL whose call failed with one
   * @param knownCluster the cluster that the member has seen or been told about, in this run or an
   *     earlier one
   * @param listenedLongEnough whether an existing cluster's running members have had time to call
   *     this member
   * @param initRequested whether {@code mooring init} was requested for this round
   */
  public record Findings(
      Map<String, ClusterDescription> responses,
      Map<String, String> tlsFaults,
      KnownCluster knownCluster,
      boolean listenedLongEnough,
      boolean initRequested) {}

  /** Returns the next step. */
  public static Step decide(JoiningMember self, Findings findings) {
    List<ClusterDescription> clusters =
        findings.responses.values().stream()
            .filter(response -> response.getClusterId() != 0)
            .toList();
    if (!clusters.isEmpty()) {
      return join(self, findings, clusters);
    }
    long knownId = self.isEmpty() ? findings.knownCluster.getClusterId() : self.clusterId();
    if (knownId != 0) {
      return new Wait(
          String.format(
              Locale.ROOT,
              "waiting for the members of cluster %x, none of which is responding. If all of them"
                  + " are permanently lost, see \"A lost disk\" in docs/reference/membership.md",
              knownId));
    }
    return bootstrap(self, findings);
  }

  private static Step join(
      JoiningMember self, Findings findings, List<ClusterDescription> clusters) {
    Map<String, ClusterDescription> responses = findings.responses;
    ClusterDescription newest =
        clusters.stream()
            .max(Comparator.comparingLong(ClusterDescription::getAppliedIndex))
            .orElseThrow();
    long clusterId = self.isEmpty() ? newest.getClusterId() : self.clusterId();
    for (ClusterDescription cluster : clusters) {
      if (cluster.getClusterId() != clusterId) {
        return differentClusters(clusterId, cluster.getClusterId());
      }
    }
    for (Member member : newest.getMembersList()) {
      if (member.getID() == self.member().getID()) {
        // A member has a name only once it has served. This one has served but is now empty, so its
        // directory has lost everything but the ID.
        if (self.isEmpty() && !member.getName().isEmpty()) {
          return new IdAlreadyUsed();
        }
        StartAsMember startStep = startAsMember(self, newest, member);
        // This member may have seen an older cluster since the first initial member queried it.
        long knownId = findings.knownCluster.getClusterId();
        return startStep.bootstrapping && knownId != 0 && knownId != clusterId
            ? differentClusters(knownId, clusterId)
            : startStep;
      }
    }
    Map.Entry<String, ClusterDescription> leader =
        responses.entrySet().stream()
            .filter(response -> response.getValue().getIsLeader())
            .max(Comparator.comparingLong(response -> response.getValue().getAppliedIndex()))
            .orElse(null);
    if (leader == null) {
      return new Wait(noLeaderReason(newest, responses));
    }
    for (Map.Entry<String, ClusterDescription> other : responses.entrySet()) {
      // A recovered member keeps its cluster ID, and the old cluster's other members may have
      // returned.
      if (other.getValue().getIsLeader() && !ids(other.getValue()).equals(ids(leader.getValue()))) {
        return new Wait(
            ("the members at %s and %s are leaders of clusters with different membership; stop the"
                    + " wrong cluster")
                .formatted(leader.getKey(), other.getKey()));
      }
    }
    Member addedLearner = manuallyAddedLearner(self, leader.getValue());
    if (addedLearner != null) {
      return startAsMember(self, leader.getValue(), addedLearner);
    }
    // This member must respond at its own peer URLs. Otherwise a stray process with copied settings
    // could get a voter removed while that voter restarts.
    for (String url : self.member().getPeerURLsList()) {
      ClusterDescription own = responses.get(url);
      if (own == null || !own.getJoiningMember().equals(self.member())) {
        return new Wait("this member cannot reach itself at its peer URL " + url);
      }
    }
    return new RequestJoin(clusterId, leader.getKey());
  }

  private static Wait differentClusters(long someId, long otherId) {
    return new Wait(
        String.format(
            Locale.ROOT,
            "the members belong to different clusters, %x and %x; stop the members of the wrong"
                + " cluster",
            someId,
            otherId));
  }

  private static List<Long> ids(ClusterDescription cluster) {
    return cluster.getMembersList().stream().map(Member::getID).toList();
  }

  private static StartAsMember startAsMember(
      JoiningMember self, ClusterDescription cluster, Member own) {
    boolean bootstrapping =
        self.isEmpty()
            && cluster.getAppliedIndex() == InitialEntries.FIRST_INDEX
            && cluster.getClusterId() == clusterIdOf(cluster.getMembersList());
    return new StartAsMember(
        cluster.getClusterId(), own.getID(), cluster.getMembersList(), bootstrapping);
  }

  /** Returns the learner that {@code member add --learner} created for this member, or null. */
  private static @Nullable Member manuallyAddedLearner(
      JoiningMember self, ClusterDescription leader) {
    return leader.getMembersList().stream()
        .filter(member -> self.isEmpty() && member.getIsLearner() && member.getName().isEmpty())
        .filter(member -> !MemberIds.isAutomatic(member.getID()))
        .filter(member -> member.getPeerURLsList().equals(self.member().getPeerURLsList()))
        .findFirst()
        .orElse(null);
  }

  private static String noLeaderReason(
      ClusterDescription cluster, Map<String, ClusterDescription> responses) {
    List<String> missing = new ArrayList<>();
    for (Member member : cluster.getMembersList()) {
      boolean present =
          member.getPeerURLsList().stream()
              .map(responses::get)
              .anyMatch(response -> response != null && response.getClusterId() != 0);
      if (!present && !member.getIsLearner()) {
        missing.add(LeaderDecision.describe(member));
      }
    }
    String waiting =
        String.format(
            Locale.ROOT, "waiting for cluster %x to have a leader", cluster.getClusterId());
    return missing.isEmpty()
        ? "%s; if its members are older than Mooring %s, upgrade them first"
            .formatted(waiting, Version.OLDEST_PEER)
        : ("%s; unreachable or without data: %s. If quorum is permanently lost, see"
                + " docs/operate/recovery.md")
            .formatted(waiting, String.join(", ", missing));
  }

  private static String unresponsiveReason(List<String> urls, Findings findings) {
    return urls.stream()
        .filter(findings.tlsFaults::containsKey)
        .map(url -> "TLS connection to " + url + " failed: " + findings.tlsFaults.get(url))
        .findFirst()
        .orElse("no response from " + String.join(",", urls));
  }

  private static Step bootstrap(JoiningMember self, Findings findings) {
    boolean awaitsInit = self.needsInit() && !findings.initRequested;
    String initHint = awaitsInit ? "; bootstrapping a new cluster also requires mooring init" : "";
    if (!self.isEmptyInitialMember()) {
      return new Wait(
          "waiting for a cluster with the initial members "
              + String.join(", ", self.initialMembers().keySet())
              + initHint);
    }
    List<Member> initialMembers = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (Map.Entry<String, List<String>> initialMember : self.initialMembers().entrySet()) {
      String name = initialMember.getKey();
      List<String> urls = initialMember.getValue();
      List<ClusterDescription> responses =
          urls.stream().map(findings.responses::get).filter(Objects::nonNull).toList();
      long id =
          name.equals(self.member().getName()) ? self.member().getID() : idOf(name, responses);
      if (id != 0) {
        initialMembers.add(Member.newBuilder().setID(id).addAllPeerURLs(urls).build());
      } else if (responses.isEmpty()) {
        missing.add("%s (%s)".formatted(name, unresponsiveReason(urls, findings)));
      } else {
        missing.add(
            name
                + " (its name, initial-cluster, initial-cluster-token or initial-cluster-state does"
                + " not match)");
      }
    }
    if (!missing.isEmpty()) {
      return new Wait("waiting for initial members " + String.join(", ", missing) + initHint);
    }
    if (initialMembers.stream().map(Member::getID).distinct().count() < initialMembers.size()) {
      return new Wait(
          "two initial members have copies of the same data directory; empty one of them");
    }
    if (awaitsInit) {
      return new Wait(
          "all initial members are up and have no data; waiting for mooring init, or for a member"
              + " of an existing cluster");
    }
    boolean listening =
        !findings.listenedLongEnough
            || findings.responses.values().stream().anyMatch(ClusterDescription::getListening);
    if (!self.isFirstInitialMember() || listening) {
      String first = self.initialMembers().firstKey();
      return new Wait(
          "all initial members are up; waiting for " + first + " to bootstrap the cluster");
    }
    initialMembers.sort(Comparator.comparing(Member::getID, Long::compareUnsigned));
    return new StartAsMember(
        clusterIdOf(initialMembers), self.member().getID(), List.copyOf(initialMembers), true);
  }

  /**
   * Returns the ID of the empty initial member with this name, or 0 if none of the responses is
   * from it.
   */
  private static long idOf(String name, List<ClusterDescription> responses) {
    return responses.stream()
        .map(ClusterDescription::getJoiningMember)
        .filter(initialMember -> initialMember.getName().equals(name))
        .mapToLong(Member::getID)
        .findFirst()
        .orElse(0);
  }

  private static long clusterIdOf(List<Member> initialMembers) {
    return MemberIds.cluster(initialMembers.stream().map(Member::getID).toList());
  }
}
