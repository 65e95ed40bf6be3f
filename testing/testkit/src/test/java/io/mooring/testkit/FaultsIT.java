package io.mooring.testkit;

import static io.mooring.testkit.Jetcd.await;
import static io.mooring.testkit.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.etcd.jetcd.options.GetOption;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Each fault as a client sees it. The tests share a cluster, so they also prove the reset. */
@MooringTest(members = 3, flags = "election-timeout=3000") // no stall causes an election
@Tag("gate")
class FaultsIT {

  @Test
  void advanceExpiresExactlyTheLeasesThatRanOutOnAllMembers(MooringCluster cluster) {
    try (Jetcd client = new Jetcd(cluster.member(0))) {
      client.putLeased("short", Duration.ofMinutes(30));
      client.putLeased("long", Duration.ofMinutes(90));
    }

    cluster.advance(Duration.ofHours(1));

    for (ClusterMember member : cluster.members()) {
      try (Jetcd client = new Jetcd(member)) {
        assertThat(client.getLocal("short")).isNull();
        assertThat(client.getLocal("long")).isNotNull();
      }
    }
  }

  @Test
  void aKilledLeaderIsReplacedAndReturnsOnItsPortWithAllData(MooringCluster cluster) {
    ClusterMember first = cluster.leader();
    try (Jetcd client = new Jetcd(first)) {
      client.put("before", "1");
    }

    first.kill();

    assertThat(first.isRunning()).isFalse();
    assertThatThrownBy(() -> new Socket(loopback(), first.clientUrl().getPort()).close())
        .isInstanceOf(ConnectException.class);
    assertThat(cluster.leader()).isNotSameAs(first);
    try (Jetcd client = new Jetcd(cluster.leader())) {
      client.put("after", "2");
    }

    first.restart();

    try (Jetcd client = new Jetcd(first)) {
      assertThat(client.get("before")).isEqualTo("1");
      assertThat(client.get("after")).isEqualTo("2");
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux shares a bound port")
  void theCrashedMemberKeepsItsPortsFromOthers(MooringCluster cluster) throws Exception {
    ClusterMember member = cluster.followers().get(0);
    member.kill();

    for (int port : List.of(member.clientUrl().getPort(), member.peerUrl().getPort())) {
      try (Socket other = new Socket()) {
        other.setReuseAddress(false);
        assertThatThrownBy(() -> other.bind(new InetSocketAddress(loopback(), port)))
            .hasMessageContaining("in use");
      }
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "reads Linux's ephemeral port range")
  void aMemberRestartsWhileOtherSocketsTakeFreeUdpPorts() throws Exception {
    String[] range =
        Files.readAllLines(Path.of("/proc/sys/net/ipv4/ip_local_port_range"))
            .getFirst()
            .split("\\s+", -1);
    assumeTrue(Integer.parseInt(range[1]) < 61_000, "needs the default ephemeral port range");
    try (MooringCluster cluster = MooringCluster.builder().dns().start()) {
      ClusterMember member = cluster.member(0);
      int port = member.dnsAddress().getPort();
      member.kill();

      // The kernel can give a socket any port in the range, so assume the worst.
      boolean ephemeral = port >= Integer.parseInt(range[0]) && port <= Integer.parseInt(range[1]);
      try (DatagramSocket other = new DatagramSocket(ephemeral ? port : 0, loopback())) {
        member.restart();
        assertThat(member.dnsAddress().getPort())
            .isEqualTo(port)
            .isNotEqualTo(other.getLocalPort());
      }
    }
  }

  @Test
  void aStoppedLeaderHandsOver(MooringCluster cluster) {
    ClusterMember first = cluster.leader();

    first.stop();

    assertThat(cluster.leader()).isNotSameAs(first);
    assertThat(first.logs()).contains("leadership transferred");
  }

  @Test
  void membersRestartOneByOneAfterAllWereKilled(MooringCluster cluster) {
    try (Jetcd client = new Jetcd(cluster.leader())) {
      client.put("kept", "yes");
    }
    cluster.members().forEach(ClusterMember::kill);

    cluster.members().forEach(ClusterMember::restart);

    try (Jetcd client = new Jetcd(cluster.member(0))) {
      assertThat(client.get("kept")).isEqualTo("yes");
    }
  }

  @Test
  void aPausedLeaderAnswersNothingUntilItResumes(MooringCluster cluster) {
    ClusterMember first = cluster.leader();
    try (Jetcd stuck = new Jetcd(first)) {
      stuck.putLeased("lock", Duration.ofMinutes(10));

      first.pause();
      CompletableFuture<?> read =
          stuck.client.getKVClient().get(Jetcd.bytes("lock"), serializable());

      assertThat(cluster.leader()).isNotSameAs(first);
      cluster.advance(Duration.ofMinutes(11));
      try (Jetcd client = new Jetcd(cluster.leader())) {
        assertThat(client.get("lock")).isNull();
      }
      assertThat(read).isNotDone();

      first.resume();
      join(read);
      await().until(() -> stuck.getLocal("lock") == null);
    }
  }

  @Test
  void aCutOffLeaderServesStaleReadsUntilTheHeal(MooringCluster cluster) {
    ClusterMember first = cluster.leader();

    cluster.partition(first);

    assertThat(cluster.leader()).isNotSameAs(first);
    try (Jetcd majority = new Jetcd(cluster.leader());
        Jetcd minority = new Jetcd(first)) {
      majority.put("key", "new");
      assertThat(minority.getLocal("key")).isNull();

      cluster.heal();
      cluster.leader();
      assertThat(minority.get("key")).isEqualTo("new");
    }
  }

  @Test
  void aMemberThatRestartsStaysInItsPartition(MooringCluster cluster) {
    List<ClusterMember> followers = cluster.followers();
    cluster.partition(followers.get(0));

    followers.get(0).restart();
    followers.get(1).pause();

    assertThatIllegalStateException()
        .isThrownBy(cluster::leader)
        .withMessageContaining("no quorum")
        .withMessageContaining(followers.get(0).name() + " is starting")
        .withMessageContaining(followers.get(1).name() + " is paused");
  }

  @Test
  void aWriteTakesEffectAlthoughItsResponseIsLost(MooringCluster cluster) {
    ClusterMember member = cluster.leader();
    try (Jetcd writer = new Jetcd(member);
        Jetcd observer = new Jetcd(member)) {
      writer.put("key", "old");

      member.dropResponses();
      CompletableFuture<Long> write = writer.putAsync("key", "new");
      await().until(() -> "new".equals(observer.get("key")));
      assertThat(write).isNotDone();
      cluster.dropConnections();

      assertThatThrownBy(() -> join(write)).hasMessageContaining("UNAVAILABLE");
      await().ignoreExceptions().until(() -> "new".equals(writer.get("key")));
    }
  }

  @Test
  void slowDisksDelayAWrite(MooringCluster cluster) {
    Duration delay = Duration.ofMillis(100);
    try (Jetcd client = new Jetcd(cluster.leader())) {
      client.put("warm", "up");
      cluster.members().forEach(member -> member.slowDisk(delay));

      long beginNs = System.nanoTime();
      client.put("key", "slow");

      assertThat(Duration.ofNanos(System.nanoTime() - beginNs)).isGreaterThanOrEqualTo(delay);
    }
  }

  @Test
  void oneFullDiskStopsPutsOnAllMembers(MooringCluster cluster) {
    try (Jetcd client = new Jetcd(cluster.member(0))) {
      client.put("key", "1");

      cluster.member(1).fillDisk();
      assertThatThrownBy(() -> client.put("key", "2")).hasMessageContaining("space exceeded");
      assertThat(client.get("key")).isEqualTo("1");

      cluster.member(1).restoreDisk();
      client.put("key", "3");
      cluster.member(2).fillDisk(); // for the reset
    }
  }

  @Test
  void compactEndsTheHistory(MooringCluster cluster) {
    try (Jetcd client = new Jetcd(cluster.followers().get(0))) {
      GetOption old = GetOption.builder().withRevision(client.put("key", "1")).build();
      long current = client.put("key", "2");
      assertThat(client.get("key", old)).isEqualTo("1");

      assertThat(cluster.compact()).isEqualTo(current);

      assertThatThrownBy(() -> client.get("key", old)).hasMessageContaining("compacted");
      assertThat(cluster.compact()).isEqualTo(current);
    }
  }

  @Test
  void misuseIsRefusedWithItsReason(MooringCluster cluster) {
    ClusterMember down = cluster.followers().get(0);
    down.kill();

    assertThatIllegalStateException().isThrownBy(down::pause).withMessageContaining("it is down");
    assertThatIllegalStateException()
        .isThrownBy(cluster::certificates)
        .withMessageContaining("tls");
    assertThatIllegalArgumentException().isThrownBy(cluster::partition);
    assertThatIllegalArgumentException().isThrownBy(() -> down.slowDisk(Duration.ofMillis(-1)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> cluster.advance(Duration.ofSeconds(-1)))
        .withMessageContaining("backwards");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> cluster.advance(Duration.ofSeconds(Long.MAX_VALUE)))
        .withMessageContaining("100 years");
  }

  private static InetAddress loopback() throws UnknownHostException {
    return InetAddress.getAllByName("127.0.0.1")[0];
  }

  private static GetOption serializable() {
    return GetOption.builder().withSerializable(true).build();
  }
}
