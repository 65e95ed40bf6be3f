package io.mooring.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.api.testing.Covers;
import io.mooring.base.Version;
import io.mooring.membership.JoinDecision.Findings;
import io.mooring.membership.JoinDecision.IdAlreadyUsed;
import io.mooring.membership.JoinDecision.RequestJoin;
import io.mooring.membership.JoinDecision.StartAsMember;
import io.mooring.membership.JoinDecision.Step;
import io.mooring.membership.JoinDecision.Wait;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

@Covers("R31")
class JoinDecisionTest {

  private static final long OLD_CLUSTER = 7;
  private static final Member A = member(1, "a");
  private static final Member B = member(2, "b");
  private static final Member C = member(3, "c");
  private static final Member D = member(4, "d");

  private final Map<String, ClusterDescription> answers = new TreeMap<>();
  private final Map<String, String> tlsFaults = new TreeMap<>();
  private KnownCluster known = KnownCluster.getDefaultInstance();
  private boolean needsInit;
  private boolean initRequested;

  JoinDecisionTest() {
    List.of(A, B, C).forEach(founder -> answer(founder, empty(founder)));
  }

  private static Member member(long id, String name) {
    return Member.newBuilder().setID(id).setName(name).addPeerURLs("http://" + name + ":1").build();
  }

  private static ClusterDescription.Builder empty(Member member) {
    return ClusterDescription.newBuilder().setJoiningMember(member);
  }

  private static ClusterDescription.Builder leader(Member... members) {
    return ClusterDescription.newBuilder()
        .setClusterId(OLD_CLUSTER)
        .setIsLeader(true)
        .addAllMembers(List.of(members));
  }

  private void answer(Member from, ClusterDescription.Builder answer) {
    answers.put(from.getPeerURLs(0), answer.build());
  }

  private void meetOldCluster() {
    known = KnownCluster.newBuilder().setClusterId(OLD_CLUSTER).build();
  }

  private Step decide(Member self) {
    SortedMap<String, List<String>> founders = new TreeMap<>();
    List.of(A, B, C).forEach(it -> founders.put(it.getName(), it.getPeerURLsList()));
    return JoinDecision.decide(
        new JoiningMember(self, 0, founders, "token", needsInit),
        new Findings(answers, tlsFaults, known, true, initRequested));
  }

  private void assertWaits(Member self, String reason) {
    assertThat(decide(self))
        .isInstanceOfSatisfying(Wait.class, wait -> assertThat(wait.reason()).contains(reason));
  }

  @Test
  void withJoinTheFirstFounderFoundsOnlyOnRequestAndNeverBesideAKnownCluster() {
    needsInit = true;
    assertWaits(A, "waiting for mooring init");
    assertWaits(D, "requires mooring init");
    initRequested = true;
    assertThat(decide(A)).isInstanceOf(StartAsMember.class);
    meetOldCluster();
    assertWaits(A, "waiting for the members of cluster 7");
  }

  @Test
  void everyFounderListensBeforeTheClusterIsFounded() {
    answer(C, empty(C).setListening(true));
    assertWaits(A, "all initial members are up");
    answer(C, empty(C));
    assertThat(decide(A)).isInstanceOf(StartAsMember.class);
  }

  @Test
  void aFounderThatMeetsTheOldClusterTooLateStaysOutOfTheNewOne() {
    StartAsMember founded = (StartAsMember) decide(A);
    answer(
        A,
        ClusterDescription.newBuilder()
            .setClusterId(founded.clusterId())
            .setAppliedIndex(1)
            .addAllMembers(founded.members()));
    assertThat(decide(B)).isInstanceOf(StartAsMember.class);
    meetOldCluster();
    assertWaits(B, "different clusters");
  }

  @Test
  void aNewcomerDoesNotChooseBetweenARecoveredMemberAndTheOthersThatHaveReturned() {
    answer(D, leader(D));
    assertThat(decide(A)).isEqualTo(new RequestJoin(OLD_CLUSTER, D.getPeerURLs(0)));
    answer(B, leader(B, C, D));
    assertWaits(A, "are leaders of clusters with different membership");
  }

  @Test
  void withoutALeaderTheSilentAndEmptyVotersAreNamed() {
    Member learner = member(5, "e").toBuilder().setIsLearner(true).build();
    answer(B, leader(B, C, D, learner).setIsLeader(false));
    assertWaits(
        A,
        "unreachable or without data: member c (3), member d (4). If quorum is permanently lost");

    answer(C, leader(B, C, D, learner).setIsLeader(false));
    answer(D, leader(B, C, D, learner).setIsLeader(false));
    assertThat(decide(A))
        .isEqualTo(
            new Wait(
                "waiting for cluster 7 to have a leader; if its members are older than Mooring "
                    + Version.OLDEST_PEER
                    + ", upgrade them first"));
  }

  @Test
  void anEmptiedMemberDoesNotTakeThePlaceInWhichItHasServed() {
    answer(B, leader(A, B, C));

    assertThat(decide(A)).isInstanceOf(IdAlreadyUsed.class);
  }

  @Test
  void aNewcomerAsksOnlyIfItAnswersAtItsOwnUrl() {
    answer(B, leader(B));
    assertWaits(D, "cannot reach itself at its peer URL http://d:1");

    answer(D, empty(member(9, "d")));
    assertWaits(D, "cannot reach itself");

    answer(D, empty(D));
    assertThat(decide(D)).isEqualTo(new RequestJoin(OLD_CLUSTER, B.getPeerURLs(0)));
  }

  @Test
  void aFounderThatIsSilentMisnamedOrACopyPreventsTheFounding() {
    answers.remove(C.getPeerURLs(0));
    assertWaits(A, "waiting for initial members c (no response from http://c:1)");
    tlsFaults.put("http://c:1", "its certificate is not for c");
    assertWaits(A, "c (TLS connection to http://c:1 failed: its certificate is not for c)");

    answer(C, empty(D));
    assertWaits(A, "waiting for initial members c (its name");

    answer(C, empty(member(B.getID(), "c")));
    assertWaits(A, "copies of the same data directory");
  }
}
