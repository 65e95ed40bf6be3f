package io.mooring.membership;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.KnownCluster;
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
 * What a member without data does next, given the answers of the others. A pure function.
 *
 * <pre>
 *   it finds                              it
 *   its own id in a cluster               takes that place
 *   a cluster with a leader               asks to be added, if it answers at its own peer URLs
 *   all founders, and none of them has    founds the cluster, if it is the first of them by name;
 *   data or has ever met a cluster        with join, only while mooring init asks for it
 *   anything else                         waits
 * </pre>
 *
 * <p>Silence never means that there is no cluster (R31). A member's id follows from its data
 * directory, and the cluster's from those of its founders, so an emptied member can never take a
 * place in which it has voted before. One founder decides for all: the others find their ids in its
 * cluster, and cannot begin a different one at the same time.
 */
public final class NewcomerDecision {

  private NewcomerDecision() {}

  /** The next step of a newcomer. */
  public sealed interface Step {}

  /**
   * It starts as a member.
   *
   * @param members of the cluster, by ascending unsigned id
   * @param founding whether these are the founders, so that its log begins with their entry. A
   *     majority of empty logs would elect a leader that writes another first entry
   */
  public record Place(long clusterId, long memberId, List<Member> members, boolean founding)
      implements Step {}

  /** It asks the leader at a peer URL to add it. */
  public record Ask(long clusterId, String leaderUrl) implements Step {}

  /** Its id has been used, and it needs a data directory with another one. */
  public record Spent() implements Step {}

  /** It asks again later. The reason is for the operator. */
  public record Wait(String reason) implements Step {}

  /**
   * What a newcomer knows.
   *
   * @param answers of the latest round, by peer URL; none for a URL that was silent
   * @param tlsFaults why some of the silent URLs had no TLS connection
   * @param known the cluster that it has met or was told of, in this start or an earlier one
   * @param listenedLongEnough whether the running members of a cluster have had time to call it
   * @param initRequested whether {@code mooring init} has asked for this round
   */
  public record Findings(
      Map<String, ClusterDescription> answers,
      Map<String, String> tlsFaults,
      KnownCluster known,
      boolean listenedLongEnough,
      boolean initRequested) {}

  /** Returns the next step. */
  public static Step decide(Newcomer self, Findings findings) {
    List<ClusterDescription> clusters =
        findings.answers.values().stream().filter(answer -> answer.getClusterId() != 0).toList();
    if (!clusters.isEmpty()) {
      return join(self, findings, clusters);
    }
    long knownId = self.isEmpty() ? findings.known.getClusterId() : self.clusterId();
    if (knownId != 0) {
      return new Wait(
          String.format(
              Locale.ROOT,
              "waiting for the members of cluster %x, none of which is responding. If all of them"
                  + " are permanently lost, see \"A lost disk\" in docs/reference/membership.md",
              knownId));
    }
    return found(self, findings);
  }

  private static Step join(Newcomer self, Findings findings, List<ClusterDescription> clusters) {
    Map<String, ClusterDescription> answers = findings.answers;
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
        // Only members that have served have a name: the directory has lost all but its id.
        if (self.isEmpty() && !member.getName().isEmpty()) {
          return new Spent();
        }
        Place place = place(self, newest, member);
        // It may have met an older cluster since the first founder asked it.
        long knownId = findings.known.getClusterId();
        return place.founding && knownId != 0 && knownId != clusterId
            ? differentClusters(knownId, clusterId)
            : place;
      }
    }
    Map.Entry<String, ClusterDescription> leader =
        answers.entrySet().stream()
            .filter(answer -> answer.getValue().getLeads())
            .max(Comparator.comparingLong(answer -> answer.getValue().getAppliedIndex()))
            .orElse(null);
    if (leader == null) {
      return new Wait(noLeader(newest, answers));
    }
    for (Map.Entry<String, ClusterDescription> other : answers.entrySet()) {
      // A recovered member keeps the id of its cluster, whose other members may have returned.
      if (other.getValue().getLeads() && !ids(other.getValue()).equals(ids(leader.getValue()))) {
        return new Wait(
            ("the members at %s and %s are leaders of clusters with different membership; stop the"
                    + " wrong cluster")
                .formatted(leader.getKey(), other.getKey()));
      }
    }
    Member prepared = learnerAddedByHand(self, leader.getValue());
    if (prepared != null) {
      return place(self, leader.getValue(), prepared);
    }
    // A stray process with copied settings would have a voter removed while that restarts.
    for (String url : self.member().getPeerURLsList()) {
      ClusterDescription own = answers.get(url);
      if (own == null || !own.getNewcomer().equals(self.member())) {
        return new Wait("this member cannot reach itself at its peer URL " + url);
      }
    }
    return new Ask(clusterId, leader.getKey());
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

  private static Place place(Newcomer self, ClusterDescription cluster, Member own) {
    boolean founding =
        self.isEmpty()
            && cluster.getAppliedIndex() == InitialEntries.FIRST_INDEX
            && cluster.getClusterId() == clusterIdOf(cluster.getMembersList());
    return new Place(cluster.getClusterId(), own.getID(), cluster.getMembersList(), founding);
  }

  /** Returns the place that "member add --learner" has made for this member, or null. */
  private static @Nullable Member learnerAddedByHand(Newcomer self, ClusterDescription leader) {
    return leader.getMembersList().stream()
        .filter(member -> self.isEmpty() && member.getIsLearner() && member.getName().isEmpty())
        .filter(member -> !MemberIds.isAutomatic(member.getID()))
        .filter(member -> member.getPeerURLsList().equals(self.member().getPeerURLsList()))
        .findFirst()
        .orElse(null);
  }

  private static String noLeader(
      ClusterDescription cluster, Map<String, ClusterDescription> answers) {
    List<String> missing = new ArrayList<>();
    for (Member member : cluster.getMembersList()) {
      boolean present =
          member.getPeerURLsList().stream()
              .map(answers::get)
              .anyMatch(answer -> answer != null && answer.getClusterId() != 0);
      if (!present && !member.getIsLearner()) {
        missing.add(LeaderDecision.describe(member));
      }
    }
    String waiting =
        String.format(
            Locale.ROOT,
            "waiting for cluster %x to have a leader with initial-cluster-state auto or join",
            cluster.getClusterId());
    return missing.isEmpty()
        ? waiting
        : ("%s; unreachable or without data: %s. If quorum is permanently lost, see"
                + " docs/operate/recovery.md")
            .formatted(waiting, String.join(", ", missing));
  }

  private static String whySilent(List<String> urls, Findings findings) {
    return urls.stream()
        .filter(findings.tlsFaults::containsKey)
        .map(url -> "TLS connection to " + url + " failed: " + findings.tlsFaults.get(url))
        .findFirst()
        .orElse("no response from " + String.join(",", urls));
  }

  private static Step found(Newcomer self, Findings findings) {
    boolean awaitsInit = self.needsInit() && !findings.initRequested;
    String thenInit = awaitsInit ? "; bootstrapping a new cluster also requires mooring init" : "";
    if (!self.isEmptyFounder()) {
      return new Wait(
          "waiting for a cluster with the initial members "
              + String.join(", ", self.founders().keySet())
              + thenInit);
    }
    List<Member> founders = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (Map.Entry<String, List<String>> founder : self.founders().entrySet()) {
      String name = founder.getKey();
      List<String> urls = founder.getValue();
      List<ClusterDescription> answers =
          urls.stream().map(findings.answers::get).filter(Objects::nonNull).toList();
      long id = name.equals(self.member().getName()) ? self.member().getID() : idOf(name, answers);
      if (id != 0) {
        founders.add(Member.newBuilder().setID(id).addAllPeerURLs(urls).build());
      } else if (answers.isEmpty()) {
        missing.add("%s (%s)".formatted(name, whySilent(urls, findings)));
      } else {
        missing.add(
            name
                + " (its name, initial-cluster, initial-cluster-token or initial-cluster-state does"
                + " not match)");
      }
    }
    if (!missing.isEmpty()) {
      return new Wait("waiting for initial members " + String.join(", ", missing) + thenInit);
    }
    if (founders.stream().map(Member::getID).distinct().count() < founders.size()) {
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
            || findings.answers.values().stream().anyMatch(ClusterDescription::getListening);
    if (!self.isFirstFounder() || listening) {
      String first = self.founders().firstKey();
      return new Wait(
          "all initial members are up; waiting for " + first + " to bootstrap the cluster");
    }
    founders.sort(Comparator.comparing(Member::getID, Long::compareUnsigned));
    return new Place(clusterIdOf(founders), self.member().getID(), List.copyOf(founders), true);
  }

  /** Returns the id of an empty founder, or 0 if no answer is from it. */
  private static long idOf(String name, List<ClusterDescription> answers) {
    return answers.stream()
        .map(ClusterDescription::getNewcomer)
        .filter(founder -> founder.getName().equals(name))
        .mapToLong(Member::getID)
        .findFirst()
        .orElse(0);
  }

  private static long clusterIdOf(List<Member> founders) {
    return MemberIds.cluster(founders.stream().map(Member::getID).toList());
  }
}
