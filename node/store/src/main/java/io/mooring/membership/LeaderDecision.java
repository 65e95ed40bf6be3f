package io.mooring.membership;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.AddMember;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.PromoteMember;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.base.Version;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.machine.cluster.MemberTable;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides the leader's next step for a joining member. Pure functions.
 *
 * <p>A voter is removed only to make way for a joining member, and only if three conditions hold:
 * the leader itself finds the joining member at the voter's peer URL, the voter is disconnected,
 * and no learner blocks the joining member (R32). A joining member waits if its vote would raise
 * the quorum size while a voter is down. Members join one at a time. A joining member is recognized
 * by {@linkplain MemberIds#isAutomatic its ID}, so a learner that an operator added is neither
 * promoted nor removed.
 */
public final class LeaderDecision {

  private static final String NOT_AUTO =
      "the leader is not running with initial-cluster-state auto or join";

  private LeaderDecision() {}

  /** The leader's next step. */
  public sealed interface Step {}

  /**
   * Propose a change, and decide again once it has been applied.
   *
   * @param description for the server log
   */
  public record Change(Command command, String description) implements Step {}

  /** Find out who responds at these peer URLs, and decide again with the responses. */
  public record Probe(List<String> peerUrls) implements Step {}

  /** The request has been fulfilled. */
  public record Done() implements Step {}

  /** The joining member's ID has been removed from the cluster. */
  public record Removed() implements Step {}

  /**
   * Reject the request, which the joining member may retry later. The reason is for the operator.
   */
  public record Reject(String reason) implements Step {}

  /**
   * The leader's settings.
   *
   * @param auto whether it runs with initial-cluster-state auto or join
   * @param token initial-cluster-token
   */
  public record LeaderSettings(long clusterId, boolean auto, String token, int maxLearners) {}

  /**
   * What the leader knows.
   *
   * @param members the member table, including every change committed before the request
   * @param authEnabled whether authentication is enabled
   * @param connected the leader and the members that it is connected to
   * @param stalled learners that have made no progress for a long time
   */
  public record Facts(
      MemberTable members, boolean authEnabled, Set<Long> connected, Set<Long> stalled) {}

  /**
   * Returns the next step for a member that asks to join.
   *
   * @param hasPeerCertificate whether it presented a peer certificate for the hosts of all its peer
   *     URLs
   * @param isLocal whether it connects from the leader's host
   * @param probed the responses to a {@link Probe} by peer URL, omitting unresponsive URLs; null if
   *     there has been no probe yet
   */
  public static Step join(
      LeaderSettings settings,
      Facts facts,
      JoinRequest request,
      boolean hasPeerCertificate,
      boolean isLocal,
      @Nullable Map<String, ClusterDescription> probed) {
    String unauthorized = checkAuthorized(settings, facts, request, hasPeerCertificate, isLocal);
    if (unauthorized != null) {
      return new Reject(unauthorized);
    }
    Member joiningMember = request.getMember();
    if (facts.members.wasRemoved(joiningMember.getID())) {
      return new Removed();
    }
    if (facts.members.get(joiningMember.getID()) != null) {
      return new Done();
    }
    List<Member> predecessors =
        facts.members.list().stream()
            .filter(member -> sharePeerUrl(member, joiningMember))
            .toList();
    String conflict = checkConflicts(facts, joiningMember, predecessors);
    if (conflict != null) {
      return new Reject(conflict);
    }
    // Probe after any removal too, so that a stray copy cannot take over the address between the
    // removal and the addition. The joining member then needs a Raft snapshot, so the leader must
    // be able to reach it anyway.
    if (!predecessors.isEmpty() || facts.members.hasRemoved()) {
      List<String> urls = contestedUrls(joiningMember, predecessors);
      if (probed == null) {
        return new Probe(urls);
      }
      if (!respondsAt(urls, joiningMember, probed)) {
        return new Reject(
            ("the leader cannot reach this member at %s; check DNS and the firewall, or stop this"
                    + " member if it is a duplicate. If it is older than Mooring %s, upgrade it"
                    + " first")
                .formatted(String.join(",", urls), Version.OLDEST_PEER));
      }
    }
    for (Member member : facts.members.list()) {
      if (member.getIsLearner() && MemberIds.isAutomatic(member.getID())) {
        return handleEarlierLearner(facts, member, predecessors);
      }
    }
    int learnerCount = facts.members.learners().size();
    if (learnerCount >= settings.maxLearners) {
      return new Reject("the cluster has reached its max-learners limit");
    }
    if (!predecessors.isEmpty()) {
      return remove(predecessors.get(0), "a new member with no data is using its peer URL");
    }
    Member downVoter = disconnectedVoter(facts);
    if (downVoter != null && facts.members.voters().size() % 2 == 1) {
      return new Reject(
          ("adding a voting member would increase the quorum while %s is disconnected; start or"
                  + " remove that member")
              .formatted(describe(downVoter)));
    }
    return add(joiningMember, learnerCount + 1);
  }

  /** Returns the next step for a joining member that has caught up and asks to become a voter. */
  public static Step promote(LeaderSettings settings, Facts facts, long memberId) {
    Member member = facts.members.get(memberId);
    if (member == null) {
      return new Removed();
    }
    if (!member.getIsLearner()) {
      return new Done();
    }
    if (!settings.auto) {
      return new Reject(NOT_AUTO);
    }
    if (!MemberIds.isAutomatic(memberId)) {
      return new Reject("a manually added learner must be promoted manually");
    }
    if (!facts.connected.contains(memberId)) {
      return new Reject("the leader is not connected to this member");
    }
    return change(
        Command.newBuilder().setPromoteMember(PromoteMember.newBuilder().setId(memberId)),
        "promoting " + describe(member) + ": it has caught up");
  }

  /** Returns why the caller is not authorized to receive the cluster's data, or null if it is. */
  private static @Nullable String checkAuthorized(
      LeaderSettings settings,
      Facts facts,
      JoinRequest request,
      boolean hasPeerCertificate,
      boolean isLocal) {
    if (request.getClusterId() != settings.clusterId) {
      return "the leader belongs to a different cluster";
    }
    if (!settings.auto) {
      return NOT_AUTO;
    }
    if (!request.getTokenDigest().equals(JoiningMember.tokenDigest(settings.token))) {
      return "the leader has a different initial-cluster-token";
    }
    if (facts.authEnabled && !hasPeerCertificate) {
      return "authentication is enabled, so a joining member needs peer-client-cert-auth and a peer"
          + " certificate for its host; alternatively, add it manually with member add"
          + " --learner";
    }
    return ReplicaAdmission.checkPublicToken(
        settings.token, "new member", hasPeerCertificate, isLocal);
  }

  /** Returns how the joining member conflicts with the existing members, or null if it does not. */
  private static @Nullable String checkConflicts(
      Facts facts, Member joiningMember, List<Member> predecessors) {
    if (!MemberIds.isAutomatic(joiningMember.getID())) {
      return "the cluster does not recognize this member's ID; empty its data directory";
    }
    if (predecessors.size() > 1) {
      return "this member's peer URLs are used by several other members";
    }
    for (Member member : facts.members.list()) {
      if (!predecessors.contains(member)) {
        if (!member.getName().isEmpty() && member.getName().equals(joiningMember.getName())) {
          return describe(member) + " has the same name but different peer URLs; remove it first";
        }
      } else if (facts.connected.contains(member.getID())) {
        return describe(member) + " is connected and already uses one of this member's peer URLs";
      } else if (member.getIsLearner() && !MemberIds.isAutomatic(member.getID())) {
        return describe(member) + " is a manually added learner; remove it first";
      }
    }
    return null;
  }

  /**
   * Returns the peer URLs that the joining member takes over, or all its URLs if it has no
   * predecessor.
   */
  private static List<String> contestedUrls(Member joiningMember, List<Member> predecessors) {
    return joiningMember.getPeerURLsList().stream()
        .filter(url -> predecessors.stream().allMatch(old -> old.getPeerURLsList().contains(url)))
        .toList();
  }

  /**
   * Whether the joining member responds at one of the URLs, and no other process responds at any of
   * them.
   */
  private static boolean respondsAt(
      List<String> urls, Member joiningMember, Map<String, ClusterDescription> probed) {
    List<Long> ids =
        urls.stream()
            .map(probed::get)
            .filter(Objects::nonNull)
            .map(response -> response.getJoiningMember().getID())
            .distinct()
            .toList();
    return ids.equals(List.of(joiningMember.getID()));
  }

  private static Step handleEarlierLearner(Facts facts, Member earlier, List<Member> predecessors) {
    if (predecessors.contains(earlier)) {
      return remove(earlier, "a new member with no data is using its peer URL");
    }
    return facts.stalled.contains(earlier.getID())
        ? remove(
            earlier, "the learner is making no progress, and another member is waiting to join")
        : new Reject(describe(earlier) + " must finish joining first");
  }

  private static @Nullable Member disconnectedVoter(Facts facts) {
    return facts.members.list().stream()
        .filter(member -> !member.getIsLearner() && !facts.connected.contains(member.getID()))
        .findFirst()
        .orElse(null);
  }

  private static boolean sharePeerUrl(Member some, Member other) {
    return !Collections.disjoint(some.getPeerURLsList(), other.getPeerURLsList());
  }

  /**
   * Returns the change that adds a learner. Its learner limit makes the command fail if another
   * learner is added first.
   */
  private static Change add(Member joiningMember, int maxLearners) {
    AddMember.Builder add =
        AddMember.newBuilder()
            .setId(joiningMember.getID())
            .addAllPeerUrls(joiningMember.getPeerURLsList())
            .setLearner(true)
            .setMaxLearners(maxLearners);
    return change(
        Command.newBuilder().setAddMember(add),
        "adding " + describe(joiningMember) + " as a learner");
  }

  private static Change remove(Member member, String reason) {
    return change(
        Command.newBuilder().setRemoveMember(RemoveMember.newBuilder().setId(member.getID())),
        "removing " + describe(member) + ": " + reason);
  }

  private static Change change(Command.Builder command, String description) {
    return new Change(command.setByMember(true).build(), description);
  }

  /** Describes a member by name, or by peer URL if it has never served and so has no name yet. */
  static String describe(Member member) {
    String label =
        member.getName().isEmpty()
            ? "at " + String.join(",", member.getPeerURLsList())
            : member.getName();
    return String.format(Locale.ROOT, "member %s (%x)", label, member.getID());
  }
}
