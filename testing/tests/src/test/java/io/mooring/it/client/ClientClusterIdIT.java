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

/** The client uses a different cluster only when its own is gone. */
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

  private void serve(String cluster, String clientUrl) {
    running.add(
        TestNode.start(
            directory.resolve(cluster),
            "memory",
            "--initial-cluster-token=" + cluster,
            "--listen-client-urls=" + clientUrl));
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
  void aClusterAtAnotherEndpointIsAcceptedAfterALongOutage() {
    serve("own", url);
    try (MooringClient client =
        builder(url, otherUrl).failoverTimeout(Duration.ofMillis(250)).build()) {
      get(client.lock("/lock").acquire());
      stopAll();
      serve("restored", otherUrl);

      assertThat(get(client.execute(Get.prefix("/lock/"))).count()).isZero();
    }
  }
}
