package io.mooring.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.testing.Covers;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.membership.LeaderDecision.Change;
import io.mooring.membership.LeaderDecision.Done;
import io.mooring.membership.LeaderDecision.Facts;
import io.mooring.membership.LeaderDecision.LeaderSettings;
import io.mooring.membership.LeaderDecision.Probe;
import io.mooring.membership.LeaderDecision.Reject;
import io.mooring.membership.LeaderDecision.Removed;
import io.mooring.membership.LeaderDecision.Step;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LeaderDecisionTest {

  private static final long CLUSTER = 7;
  private static final long NEW_ID = MemberIds.automatic(1);
  private static final long EARLIER_ID = MemberIds.automatic(2);
  private static final LeaderSettings RULES = new LeaderSettings(CLUSTER, true, "token", 1);

  private MemberTable members =
      MemberTable.EMPTY.with(voter(1, "a")).with(voter(2, "b")).with(voter(3, "c"));
  private final Set<Long> connected = new HashSet<>(Set.of(1L, 2L, 3L));
  private final Set<Long> stalled = new HashSet<>();

  private static Member voter(long id, String name) {
    return Member.newBuilder().setID(id).setName(name).addPeerURLs("http://" + name + ":1").build();
  }

  private static Member learner(long id, String name) {
    return voter(id, name).toBuilder().setIsLearner(true).build();
  }

  private static JoinRequest request(Member member) {
    return JoinRequest.newBuilder()
        .setClusterId(CLUSTER)
        .setMember(member)
        .setTokenDigest(JoiningMember.tokenDigest(RULES.token()))
        .build();
  }

  private Facts facts(boolean hasUsers) {
    return new Facts(members, hasUsers, connected, stalled);
  }

  private Step join(Member newcomer) {
    return join(newcomer, Map.of(newcomer.getPeerURLs(0), answerOf(newcomer)));
  }

  private Step join(Member newcomer, @Nullable Map<String, ClusterDescription> probed) {
    return LeaderDecision.join(RULES, facts(false), request(newcomer), false, false, probed);
  }

  private static ClusterDescription answerOf(Member newcomer) {
    return ClusterDescription.newBuilder().setJoiningMember(newcomer).build();
  }

  private static void assertRefused(Step step, String reason) {
    assertThat(step).isInstanceOf(Reject.class);
    assertThat(((Reject) step).reason()).contains(reason);
  }

  private static void assertRemoves(Step step, long id) {
    assertThat(((Change) step).command().getRemoveMember().getId()).isEqualTo(id);
  }

  @Test
  @Covers("R32")
  void aVoterIsRemovedOnlyWhenNoLearnerIsInItsSuccessorsWay() {
    Member successor = voter(NEW_ID, "c");
    assertRefused(join(successor), "is connected");
    connected.remove(3L);
    MemberTable three = members;
    members = three.with(learner(EARLIER_ID, "d"));
    assertRefused(join(successor), "must finish joining first");
    members = three.with(learner(4, "d"));
    assertRefused(join(successor), "max-learners");
    members = three;
    assertRemoves(join(successor), 3);

    members = three.without(3);
    assertThat(((Change) join(successor)).command().getAddMember().getLearner()).isTrue();
    members = members.with(learner(NEW_ID, "c"));
    assertThat(join(successor)).isEqualTo(new Done());
    members = members.without(NEW_ID);
    assertThat(join(successor)).isEqualTo(new Removed());
  }

  @Test
  @Covers("R32")
  void aNewcomerAtAnotherAddressNeitherRemovesADeadVoterNorRaisesTheQuorum() {
    connected.remove(3L);
    assertRefused(join(voter(NEW_ID, "d")), "would increase the quorum while member c");
    assertRefused(join(voter(NEW_ID, "d").toBuilder().setName("c").build()), "has the same name");
  }

  @Test
  @Covers("R32")
  void theLeaderItselfMustFindASuccessorAtThePeerUrlThatItTakesOver() {
    connected.remove(3L);
    Member successor = voter(NEW_ID, "c").toBuilder().addPeerURLs("http://stray:1").build();
    assertThat(join(successor, null)).isEqualTo(new Probe(List.of("http://c:1")));
    String notFound = "cannot reach this member at http://c:1";
    assertRefused(join(successor, Map.of()), notFound);
    assertRefused(join(successor, Map.of("http://stray:1", answerOf(successor))), notFound);
    ClusterDescription restarting = ClusterDescription.newBuilder().setClusterId(CLUSTER).build();
    assertRefused(join(successor, Map.of("http://c:1", restarting)), notFound);
    assertRefused(
        join(successor, Map.of("http://c:1", answerOf(voter(EARLIER_ID, "c")))), notFound);
    assertRemoves(join(successor, Map.of("http://c:1", answerOf(successor))), 3);

    members = members.without(3);
    assertRefused(join(voter(NEW_ID, "c"), Map.of()), notFound);
  }

  @Test
  void onlyAnAutomaticLearnerIsDroppedOrPromoted() {
    MemberTable three = members;
    stalled.addAll(Set.of(EARLIER_ID, 4L));
    connected.addAll(stalled);
    members = three.with(learner(EARLIER_ID, "d"));
    assertRemoves(join(voter(NEW_ID, "e")), EARLIER_ID);
    Step promotion = LeaderDecision.promote(RULES, facts(false), EARLIER_ID);
    assertThat(((Change) promotion).command().getPromoteMember().getId()).isEqualTo(EARLIER_ID);

    members = three.with(learner(4, "d"));
    assertRefused(join(voter(NEW_ID, "e")), "max-learners");
    assertRefused(LeaderDecision.promote(RULES, facts(false), 4), "promoted manually");
    connected.remove(4L);
    assertRefused(join(voter(NEW_ID, "d")), "manually added");
  }

  @Test
  void joiningNeedsAutoTheTokenAndWithUsersACertificate() {
    JoinRequest request = request(voter(NEW_ID, "d"));
    LeaderSettings manual = new LeaderSettings(CLUSTER, false, RULES.token(), 1);
    assertRefused(LeaderDecision.join(manual, facts(false), request, true, false, null), "auto");
    JoinRequest noToken = request.toBuilder().clearTokenDigest().build();
    assertRefused(LeaderDecision.join(RULES, facts(false), noToken, true, false, null), "token");
    JoinRequest elsewhere = request.toBuilder().setClusterId(CLUSTER + 1).build();
    assertRefused(
        LeaderDecision.join(RULES, facts(false), elsewhere, true, false, null),
        "a different cluster");
    assertRefused(
        LeaderDecision.join(RULES, facts(true), request, false, false, null),
        "authentication is enabled");
    assertThat(LeaderDecision.join(RULES, facts(true), request, true, false, null))
        .isInstanceOf(Change.class);
  }

  @Test
  void aPublicTokenAdmitsOnlyALocalMemberOrOneWithACertificate() {
    for (String token : List.of("etcd-cluster", "")) {
      LeaderSettings open = new LeaderSettings(CLUSTER, true, token, 1);
      JoinRequest request =
          request(voter(NEW_ID, "d")).toBuilder()
              .setTokenDigest(JoiningMember.tokenDigest(token))
              .build();
      assertRefused(
          LeaderDecision.join(open, facts(false), request, false, false, null), "another host");
      assertThat(LeaderDecision.join(open, facts(false), request, false, true, null))
          .isInstanceOf(LeaderDecision.Change.class);
      assertThat(LeaderDecision.join(open, facts(false), request, true, false, null))
          .isInstanceOf(LeaderDecision.Change.class);
    }
  }
}
