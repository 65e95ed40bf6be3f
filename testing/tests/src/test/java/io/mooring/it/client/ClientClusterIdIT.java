package io.mooring.it.client;

import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.get;
import static io.mooring.it.client.Waits.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.ClientBuilder;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.internal.Internals;
import io.mooring.it.ServerProcess;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.mooring.testkit.MooringCluster;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client uses a different cluster only when that has replaced its own. */
@Tag("gate")
class ClientClusterIdIT {

  private final String url = ServerProcess.url(Tools.freePort());
  private final String otherUrl = ServerProcess.url(Tools.freePort());
  private final List<TestNode> running = new ArrayList<>();

  @TempDir Path directory;

  @AfterEach
  void stopAll() {
    running.forEach(TestNode::close);
    running.clear();
  }

  private void serve(String cluster, String clientUrl, String... moreFlags) {
    List<String> flags = new ArrayList<>(List.of(moreFlags));
    flags.add("--initial-cluster-token=" + cluster);
    flags.add("--listen-client-urls=" + clientUrl);
    running.add(TestNode.start(directory.resolve(cluster), "memory", flags.toArray(String[]::new)));
  }

  private static ClientBuilder builder(String... endpoints) {
    return MooringClient.builder()
        .endpoints(endpoints)
        .discoverMembers(false)
        .timeout(Waits.LIMIT)
        .failoverTimeout(Waits.LIMIT)
        .sessionTtl(Duration.ofMinutes(10));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestartDoesNotSendTheClientToADifferentCluster(boolean discover) {
    serve("own", url);
    try (MooringClient client = builder(url, otherUrl).discoverMembers(discover).build()) {
      Hold hold = get(client.lock("/lock").acquire());
      stopAll();
      serve("other", otherUrl);

      assertThat(
              assertFails(client.execute(Get.key("/k"), Duration.ofSeconds(2)), Reason.UNAVAILABLE))
          .hasMessageContaining("different cluster");
      serve("own", url);

      assertThat(get(client.execute(Get.prefix("/lock/"))).count()).isOne();
      assertThat(hold.isHeld()).isTrue();
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several addresses on loopback")
  void aNameWithAnAddressOfADifferentClusterLeadsToTheNextAddress() {
    try (MooringCluster own = MooringCluster.start()) {
      int port = own.member(0).clientUrl().getPort();
      // Other tests connect from 127.0.0.2, and may hold the same ephemeral port there.
      String otherHost = "127.0.77.2";
      ClientBuilder builder = builder("http://members.test:" + port);
      Internals.settings(builder).resolver =
          name -> List.of(InetAddress.getByName(otherHost), InetAddress.getByName("127.0.0.1"));
      try (MooringClient client = builder.build()) {
        get(client.lock("/lock").acquire());
        serve("other", "http://" + otherHost + ":" + port);
        own.dropConnections();
        until(() -> Internals.transport(client).stats.connections.sum() > 1);

        assertThat(get(client.execute(Get.prefix("/lock/"))).count()).isOne();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClusterThatReplacesTheClientsIsAccepted(boolean discover) {
    serve("own", url);
    try (MooringClient client = builder(url).discoverMembers(discover).build()) {
      Hold hold = get(client.lock("/lock").acquire());
      stopAll();
      serve("restored", url);

      get(client.execute(Put.of("/k", "")));
      until(() -> !hold.isHeld());
    }
  }

  @Test
  void aClusterAtAnotherEndpointIsAcceptedOnlyOnRequest() {
    serve("own", url);
    ClientBuilder builder = builder(url, otherUrl).failoverTimeout(Duration.ofMillis(250));
    try (MooringClient client = builder.build();
        MooringClient following = builder.followAnyCluster(true).build()) {
      get(client.lock("/lock").acquire());
      get(following.lock("/following").acquire());
      long ownId = get(client.cluster().status(url)).clusterId();
      stopAll();
      serve("other", otherUrl);

      assertThat(get(following.execute(Get.prefix("/lock/"))).count()).isZero();
      long otherId = get(following.cluster().status(otherUrl)).clusterId();
      String expected =
          "(%s instead of %s), and its members have"
              .formatted(Long.toHexString(otherId), Long.toHexString(ownId));
      until(() -> failure(client).contains(expected));
    }
  }

  @Test
  void withAuthenticationTheClientFollowsARestoreButNotAnUnrelatedCluster() {
    serveWithUsers("own", "http://192.0.2.1:2379");
    try (MooringClient client = builder(url).user("root", "secret").build()) {
      get(client.lock("/lock").acquire());
      stopAll();
      serveWithUsers("restored", "http://192.0.2.1:2379");
      get(client.put("/k", ""));

      stopAll();
      serveWithUsers("other", "http://192.0.2.2:2379");
      until(() -> failure(client).contains("not a restore"));
    }
  }

  /** Starts a cluster that already requires a login when it first responds at {@link #url}. */
  private void serveWithUsers(String cluster, String advertisedUrl) {
    serve(cluster, otherUrl);
    try (MooringClient admin = builder(otherUrl).build()) {
      get(admin.auth().addUser("root", "secret"));
      get(admin.auth().grantRole("root", "root"));
      get(admin.auth().enable());
    }
    stopAll();
    serve(cluster, url, "--advertise-client-urls=" + advertisedUrl);
  }

  private static String failure(MooringClient client) {
    return String.valueOf(
        assertFails(client.execute(Get.key("/k"), Duration.ofMillis(200)), Reason.UNAVAILABLE)
            .getMessage());
  }
}
