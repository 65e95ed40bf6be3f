package io.mooring.member;

import static io.mooring.testing.Calls.get;
import static io.mooring.testing.Calls.grant;
import static io.mooring.testing.Calls.put;
import static io.mooring.testing.Calls.timeToLive;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Users;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("gate")
class ControlledMemberTest {

  /** Longer than a cluster may take to start, so its first election cannot have waited for it. */
  private static final Map<String, String> STABLE = Map.of("election-timeout", "50000");

  private static final Map<String, String> QUICK =
      Map.of("heartbeat-interval", "20", "election-timeout", "200");

  private static TestCluster stable(int size, String... flagsAndValues) throws Exception {
    Map<String, String> flags = new HashMap<>(STABLE);
    for (int i = 0; i < flagsAndValues.length; i += 2) {
      flags.put(flagsAndValues[i], flagsAndValues[i + 1]);
    }
    return TestCluster.of(size, flags);
  }

  @Test
  void advanceExpiresTheLeasesThatRunOutWithoutAnElection() throws Exception {
    try (TestCluster cluster = stable(3)) {
      ControlledMember leader = cluster.leader();
      long term = leader.term();
      RawClient client = cluster.client(cluster.besides(leader).get(0));
      long longer = grant(client, 7200);
      put(client, "stays", "v", longer).value();
      put(client, "goes", "v", grant(client, 3600)).value();

      cluster.advance(Duration.ofHours(1));

      assertThat(leader.view().leases().size()).isEqualTo(1);
      assertThat(get(client, "goes")).isNull();
      assertThat(get(client, "stays")).isEqualTo("v");
      assertThat(timeToLive(client, longer)).isBetween(3400L, 3600L);
      assertThat(leader.view().leases().get(longer).remainingSeconds())
          .as("for the next leader")
          .isBetween(3400L, 3600L);
      assertThat(client.keepAlive(longer).getTTL()).isEqualTo(7200);
      assertThat(leader.term()).isEqualTo(term);
    }
  }

  @Test
  void theLongestLeaseSurvivesTheLongestAdvance() throws Exception {
    try (TestCluster cluster = stable(1)) {
      RawClient client = cluster.client(cluster.leader());
      long longest = grant(client, 9_000_000_000L);
      long shortest = grant(client, 100);

      cluster.advance(Duration.ofDays(100 * 365));

      assertThat(timeToLive(client, longest)).isBetween(5_846_000_000L, 5_846_400_000L);
      assertThat(timeToLive(client, shortest)).isEqualTo(-1);
      assertThatThrownBy(() -> cluster.advance(Duration.ofSeconds(1)))
          .hasMessageContaining("100 years");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"simple", "jwt,sign-method=HS256,ttl=10m,priv-key=%s"})
  void advanceExpiresTokens(String kind, @TempDir Path directory) throws Exception {
    String tokens = kind.formatted(Files.writeString(directory.resolve("key"), "k".repeat(64)));
    try (TestCluster cluster =
        stable(1, "bcrypt-cost", "4", "auth-token-ttl", "600", "auth-token", tokens)) {
      ControlledMember member = cluster.leader();
      int port = member.clientUrls().get(0).getPort();
      Users.enable(cluster.client(member), "secret");
      String token = Users.logIn(cluster.client(member), "root", "secret");

      cluster.advance(Duration.ofMinutes(5));
      assertThat(Users.read(port, token).isOk()).isTrue();
      cluster.advance(Duration.ofMinutes(11));
      assertThat(Users.read(port, token).getCode()).isEqualTo(Status.Code.UNAUTHENTICATED);
    }
  }

  @Test
  void advanceCompactsWhatIsOlderThanTheRetention() throws Exception {
    try (TestCluster cluster = stable(1, "auto-compaction-retention", "1h")) {
      ControlledMember member = cluster.leader();
      RawClient client = cluster.client(member);
      put(client, "k", "1").value();
      long old = put(client, "k", "2").value().getHeader().getRevision();
      cluster.advance(Duration.ofMinutes(50));
      assertThat(member.view().compactRevision()).isNotPositive();
      put(client, "k", "3").value();

      cluster.advance(Duration.ofMinutes(40));
      assertThat(member.view().compactRevision()).isEqualTo(old);
      cluster.advance(Duration.ofDays(365));
      assertThat(member.view().compactRevision()).isEqualTo(old + 1);
      assertThatThrownBy(() -> member.advance(Duration.ofSeconds(-1)))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void aLeaderThatIsCutOffIsReplacedAndCatchesUpOnceHealed() throws Exception {
    try (TestCluster cluster = TestCluster.of(3, QUICK)) {
      ControlledMember alone = cluster.leader();
      List<ControlledMember> others = cluster.besides(alone);
      alone.partitionFrom(Set.of(others.get(0).memberId(), others.get(1).memberId()));
      others.forEach(other -> other.partitionFrom(Set.of(alone.memberId())));

      long revision = write(cluster, others);
      await().until(() -> alone.leaderId() == 0);
      assertThat(alone.revision()).isLessThan(revision);

      cluster.all().forEach(member -> member.partitionFrom(Set.of()));
      await().until(() -> alone.revision() >= revision);
    }
  }

  @Test
  void aPausedLeaderNoticesNothingUntilItResumes() throws Exception {
    try (TestCluster cluster = TestCluster.of(3, QUICK)) {
      ControlledMember paused = cluster.leader();
      paused.pause();
      long term = paused.term();

      long revision = write(cluster, cluster.besides(paused));
      assertThat(paused.term()).isEqualTo(term);
      assertThat(paused.revision()).isLessThan(revision);

      paused.resume();
      await().until(() -> paused.revision() >= revision);
      paused.pause(); // and can be killed like that
    }
  }

  /** Returns the revision of a put, which is repeated while a busy machine changes leaders. */
  private static long write(TestCluster cluster, List<ControlledMember> through) {
    return await()
        .until(
            () -> put(cluster.client(TestCluster.leaderOf(through)), "k", "v"), RawClient.Reply::ok)
        .value()
        .getHeader()
        .getRevision();
  }

  @Test
  void aKilledLeaderHandsNothingOverButAClosedOneDoes() throws Exception {
    try (TestCluster cluster = stable(3)) {
      ControlledMember first = cluster.leader();
      List<ControlledMember> others = cluster.besides(first);
      first.close();
      ControlledMember second = TestCluster.leaderOf(others);
      ControlledMember last = others.get(others.get(0) == second ? 1 : 0);
      long term = second.term();
      await().until(() -> last.term() == term);

      second.kill();

      assertThat(last.term()).as("a transfer begins a new term").isEqualTo(term);
      assertThat(second.isRunning()).isFalse();
    }
  }

  @Test
  void aMutedClientLosesTheAnswerToAWriteThatTookEffect() throws Exception {
    try (TestCluster cluster = stable(1)) {
      ControlledMember member = cluster.leader();
      RawClient client = cluster.client(member);
      long before = put(client, "k", "1").value().getHeader().getRevision();

      member.muteClients();
      CompletableFuture<Status> lost =
          CompletableFuture.supplyAsync(() -> put(client, "k", "2").status());
      await().until(() -> member.revision() > before);
      member.dropClients();

      assertThat(lost.join().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      await().ignoreExceptions().until(() -> "2".equals(get(client, "k")));
    }
  }

  @Test
  void aSlowDiskHoldsWritesUpAndAFullOneRefusesThem() throws Exception {
    try (TestCluster cluster = stable(1)) {
      ControlledMember member = cluster.leader();
      RawClient client = cluster.client(member);
      member.slowDisk(Duration.ofDays(1));
      try (RawClient impatient = new RawClient(member.clientUrls().get(0).getPort(), 200)) {
        assertThat(put(impatient, "k", "slow").ok()).isFalse();
      }
      member.slowDisk(Duration.ZERO);
      put(client, "k", "v").value();

      member.fillDisk(true);
      assertThat(put(client, "k", "v").status().getDescription()).contains("space exceeded");
      member.fillDisk(false);
      await().until(() -> put(client, "k", "v").ok());
    }
  }

  @Test
  void theThreadsOfAMemberHaveItsTag() throws Exception {
    try (TestCluster cluster = stable(2)) {
      Loops loops = cluster.all().get(1).core().loops();
      List<Executor> threads = new ArrayList<>(loops.eventLoops());
      threads.add(loops.apply()::execute);

      for (Executor thread : threads) {
        assertThat(CompletableFuture.supplyAsync(ControlledMember::currentTag, thread).join())
            .isEqualTo("m1");
      }
      assertThat(ControlledMember.currentTag()).isNull();
    }
  }
}
