package io.mooring.membership;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.raft.InitialEntries;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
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
 *   all founders, and all are empty       founds the cluster, if it is the first of them by name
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
   * @param clusterSeen whether a member of a cluster has ever answered or called it
   * @param listenedLongEnough whether the running members of a cluster have had time to call it
   */
  public record Findings(
      Map<String, ClusterDescription> answers, boolean clusterSeen, boolean listenedLongEnough) {}

  /** Returns the next step. */
  public static Step decide(Newcomer self, Findings findings) {
    List<ClusterDescription> clusters =
        findings.answers.values().stream().filter(answer -> answer.getClusterId() != 0).toList();
    if (!clusters.isEmpty()) {
      return join(self, findings.answers, clusters);
    }
    if (findings.clusterSeen || !self.isEmpty()) {
      return new Wait("waiting for the members of the cluster, none of which answers now");
    }
    return found(self, findings);
  }

  private static Step join(
      Newcomer self, Map<String, ClusterDescription> answers, List<ClusterDescription> clusters) {
    ClusterDescription newest =
        clusters.stream()
            .max(Comparator.comparingLong(ClusterDescription::getAppliedIndex))
            .orElseThrow();
    long clusterId = self.isEmpty() ? newest.getClusterId() : self.clusterId();
    for (ClusterDescription cluster : clusters) {
      if (cluster.getClusterId() != clusterId) {
        return new Wait(
            "the members belong to different clusters, %x and %x; stop those of the wrong one"
                .formatted(clusterId, cluster.getClusterId()));
      }
    }
    for (Member member : newest.getMembersList()) {
      if (member.getID() == self.member().getID()) {
        // Only members that have served have a name: the directory has lost all but its id.
        return self.isEmpty() && !member.getName().isEmpty()
            ? new Spent()
            : place(self, newest, member);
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
    Member prepared = learnerAddedByHand(self, leader.getValue());
    if (prepared != null) {
      return place(self, leader.getValue(), prepared);
    }
    // A stray process with copied settings would have a voter removed while that restarts.
    for (String url : self.member().getPeerURLsList()) {
      ClusterDescription own = answers.get(url);
      if (own == null || !own.getNewcomer().equals(self.member())) {
        return new Wait("this member does not reach itself at its peer URL " + url);
      }
    }
    return new Ask(clusterId, leader.getKey());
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
        "waiting for a leader of cluster %x that runs with auto".formatted(cluster.getClusterId());
    return missing.isEmpty()
        ? waiting
        : "%s; missing or empty: %s. If a majority is lost for good, see docs/cluster.md"
            .formatted(waiting, String.join(", ", missing));
  }

  private static Step found(Newcomer self, Findings findings) {
    if (!self.isEmptyFounder()) {
      return new Wait(
          "waiting for a cluster of the founders " + String.join(", ", self.founders().keySet()));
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
        missing.add("%s (no answer at %s)".formatted(name, String.join(",", urls)));
      } else {
        missing.add(name + " (another name, initial-cluster or initial-cluster-token)");
      }
    }
    if (!missing.isEmpty()) {
      return new Wait("waiting for the founders " + String.join(", ", missing));
    }
    if (founders.stream().map(Member::getID).distinct().count() < founders.size()) {
      return new Wait("two founders have copies of one data directory; empty one of them");
    }
    String first = self.founders().firstKey();
    if (!first.equals(self.member().getName()) || !findings.listenedLongEnough) {
      return new Wait("all founders are there; waiting for " + first + " to found the cluster");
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
