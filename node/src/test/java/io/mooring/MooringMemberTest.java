package io.mooring;

import static io.mooring.testing.Calls.get;
import static io.mooring.testing.Calls.members;
import static io.mooring.testing.Calls.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberAddResponse;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberRemoveResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.log.LogException;
import io.mooring.member.FreePorts;
import io.mooring.testing.Leftovers;
import io.mooring.testing.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("gate")
class MooringMemberTest {

  @TempDir Path directory;

  private static MemberBuilder small(String name) {
    return MooringMember.builder().name(name).engine("memory").memoryBudget(64 << 20);
  }

  private static RawClient client(MooringMember member) {
    return new RawClient(member.clientUrls().get(0).getPort());
  }

  private static String freeUrl() throws IOException {
    return "http://127.0.0.1:" + FreePorts.reserve(InetAddress.getLoopbackAddress());
  }

  /** Other tests may have members in this JVM, so each test gives its own a name. */
  private static List<String> threadsOf(String name) {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(thread -> thread.startsWith("mooring-" + name + "-"))
        .toList();
  }

  private static void assertFree(URI url) throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(url.getHost(), url.getPort()));
    }
  }

  @Test
  void aReadReplicaNeedsOnlyTheMembersPeerUrls() {
    try (MooringMember member = small("source").start();
        MooringMember replica =
            small("copy")
                .flag("read-replica", "true")
                .flag("initial-cluster", "source=" + member.peerUrls().get(0))
                .start();
        RawClient client = client(replica)) {
      assertThat(put(client, "k", "v").value().getHeader().getClusterId())
          .isEqualTo(member.clusterId());
      assertThat(members(client)).extracting(Member::getName).containsExactly("source");
      assertThat(replica.peerUrls()).isEmpty();
    }
    assertThat(threadsOf("copy")).isEmpty();
  }

  @Test
  void aMemberWithoutSettingsServesOnFreePortsAndLeavesNothing() throws Exception {
    MooringMember member =
        small("bare").flag("--listen-metrics-urls", "http://127.0.0.1:0").start();
    Path data = Path.of(member.setting("data-dir"));
    URI metrics = URI.create(member.setting("listen-metrics-urls"));
    try (member;
        RawClient client = client(member)) {
      assertThat(put(client, "k", "v").value().getHeader().getMemberId())
          .isEqualTo(member.memberId());
      Member listed = members(client).get(0);
      assertThat(listed.getClientURLsList()).containsExactly(member.clientUrls().get(0).toString());
      assertThat(listed.getPeerURLsList()).containsExactly(member.peerUrls().get(0).toString());
      assertThat(metrics.getPort()).isPositive();
      assertThat(member.isLeader()).isTrue();
      assertThat(data).isNotEmptyDirectory();
      assertThat(threadsOf("bare"))
          .contains("mooring-bare-apply")
          .filteredOn(name -> name.contains("eventloop"))
          .hasSize(4);
    }

    assertThat(member.isRunning()).isFalse();
    assertThat(data).doesNotExist();
    assertThat(threadsOf("bare")).isEmpty();
    for (URI url : List.of(member.clientUrls().get(0), member.peerUrls().get(0), metrics)) {
      assertFree(url);
    }
    member.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "lmdb", "rocksdb"})
  void aRestartFindsItsDataAndItsEngineAndPublishesItsNewPorts(String engine) {
    try (MooringMember member = small("again").engine(engine).dataDir(directory).start();
        RawClient client = client(member)) {
      put(client, "k", "v").value();
    }
    assertThat(Leftovers.openFiles()).noneMatch(file -> file.startsWith(directory.toString()));

    try (MooringMember member = MooringMember.builder().dataDir(directory).start();
        RawClient client = client(member)) {
      assertThat(member.setting("storage-engine")).isEqualTo(engine);
      assertThat(get(client, "k")).isEqualTo("v");
      assertThat(members(client).get(0).getPeerURLsList())
          .containsExactly(member.peerUrls().get(0).toString());
    }
  }

  @Test
  void aMemberJoinsOneThatBeganOnAnyPortAndClosesItselfWhenRemoved() throws Exception {
    String url = freeUrl();
    CompletableFuture<Void> removed = new CompletableFuture<>();
    try (MooringMember first = small("first").start();
        RawClient client = client(first)) {
      put(client, "k", "v").value();
      client
          .call(
              "etcdserverpb.Cluster/MemberAdd",
              MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(true).build(),
              MemberAddResponse.getDefaultInstance())
          .value();
      try (MooringMember second =
          small("second")
              .joinCluster(Map.of("first", first.peerUrls().get(0).toString(), "second", url))
              .heartbeatInterval(Duration.ofMillis(20))
              .electionTimeout(Duration.ofMillis(200))
              .onRemoved(() -> removed.complete(null))
              .start()) {
        assertThat(second.clusterId()).isEqualTo(first.clusterId());

        client
            .call(
                "etcdserverpb.Cluster/MemberRemove",
                MemberRemoveRequest.newBuilder().setID(second.memberId()).build(),
                MemberRemoveResponse.getDefaultInstance())
            .value();

        removed.get(1, TimeUnit.MINUTES);
        assertThat(second.isRunning()).isFalse();
        assertFree(second.clientUrls().get(0));
      }
    }
  }

  @Test
  void aFatalFaultClosesTheMemberAndThenGoesToTheCallback() throws Exception {
    CompletableFuture<MemberException> fault = new CompletableFuture<>();
    try (MooringMember member =
            small("doomed").dataDir(directory).onFatal(fault::complete).start();
        RawClient client = client(member)) {
      breakLog(client);

      assertThat(fault.get(1, TimeUnit.MINUTES))
          .hasMessageContaining("log")
          .hasCauseInstanceOf(LogException.class);
      assertThat(member.isRunning()).isFalse();
      assertFree(member.clientUrls().get(0));
      assertThat(Leftovers.openFiles()).noneMatch(file -> file.startsWith(directory.toString()));
      await().until(() -> threadsOf("doomed").isEmpty());

      Files.move(directory.resolve("elsewhere"), directory.resolve("member/log"));
      try (MooringMember again = MooringMember.start(member.config());
          RawClient other = client(again)) {
        put(other, "k", "v").value();
      }
    }
  }

  /** Writes until the log needs another segment, for which it finds no directory. */
  private void breakLog(RawClient client) throws IOException {
    Files.move(directory.resolve("member/log"), directory.resolve("elsewhere"));
    String value = "x".repeat(500_000);
    await().pollInterval(Duration.ofMillis(1)).until(() -> !put(client, "k", value).ok());
  }

  @Test
  void withoutACallbackCloseThrowsTheFaultOnce() throws Exception {
    try (MooringMember member = small("silent").dataDir(directory).start();
        RawClient client = client(member)) {
      breakLog(client);

      assertThatThrownBy(member::close)
          .isInstanceOf(MemberException.class)
          .hasCauseInstanceOf(LogException.class);
    }
  }

  @Test
  void aStartThatWaitsForItsDiscoveryCanBeCanceled() {
    try (MooringMember registry = small("registry").start();
        RawClient client = client(registry)) {
      long revision =
          put(client, "/_etcd/registry/t/_config/size", "3").value().getHeader().getRevision();
      CompletableFuture<MooringMember> starting =
          small("seeker")
              .set("discovery-token", "t")
              .set("discovery-endpoints", registry.clientUrls().get(0).toString())
              .startAsync();
      await().until(() -> status(client).getHeader().getRevision() > revision);

      starting.cancel(false);

      await().until(() -> threadsOf("seeker").isEmpty());
    }
  }

  @Test
  void aStartWithoutAQuorumCanBeCanceledOrInterrupted() throws Exception {
    URI own = URI.create(freeUrl());
    MemberConfig config =
        small("lonely")
            .dataDir(directory)
            .initialCluster(Map.of("lonely", own.toString(), "absent", freeUrl()))
            .build();
    CompletableFuture<MooringMember> starting = MooringMember.startAsync(config);
    await().until(() -> Files.exists(directory.resolve("FORMAT")));

    starting.cancel(false);
    await().until(() -> threadsOf("lonely").isEmpty());
    assertFree(own);

    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> MooringMember.start(config))
        .isInstanceOf(MemberException.class)
        .hasMessageContaining("interrupted");
    assertThat(Thread.interrupted()).isTrue();
    assertFree(own);
  }

  @Test
  void aStartThatFailsNamesTheReasonAndDisturbsNobody() {
    try (MooringMember member = small("owner").dataDir(directory).start();
        RawClient client = client(member)) {
      assertThatThrownBy(() -> small("late").dataDir(directory).start())
          .isInstanceOf(MemberException.class)
          .hasMessageContaining("in use by another member in this process");
      assertThat(small("late").clientUrls(member.clientUrls().get(0).toString()).startAsync())
          .failsWithin(Duration.ofMinutes(1))
          .withThrowableThat()
          .havingCause()
          .isInstanceOf(MemberException.class)
          .withMessageContaining(
              "listen-client-urls: " + member.clientUrls().get(0) + ": cannot listen");

      await().until(() -> threadsOf("late").isEmpty());
      put(client, "k", "v").value();
    }
  }

  @Test
  void theLimitsFollowTheMemoryBudget() {
    assertThat(quotaBytes(32 << 20)).isLessThan(32 << 20).isLessThan(quotaBytes(128 << 20));
  }

  private static long quotaBytes(long budget) {
    try (MooringMember member = small("budget").memoryBudget(budget).start();
        RawClient client = client(member)) {
      put(client, "k", "x".repeat(1_500_000)).value();
      return status(client).getDbSizeQuota();
    }
  }

  private static StatusResponse status(RawClient client) {
    return client
        .call(
            "etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance())
        .value();
  }
}
