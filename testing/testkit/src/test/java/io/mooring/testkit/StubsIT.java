package io.mooring.testkit;

import static io.mooring.testkit.Jetcd.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A reset closes what a test has registered with the Java client, which would otherwise return. */
@MooringTest
@Tag("gate")
class StubsIT {

  private static final List<Registration> EARLIER_STUBS = new ArrayList<>();

  private static MooringClient mooring;

  @BeforeAll
  static void startTheApplication(MooringCluster cluster) {
    mooring = connect(cluster);
    var _ = register(mooring, "application");
  }

  @AfterAll
  static void stopTheApplication() {
    mooring.close();
  }

  @RepeatedTest(2)
  void aStubEndsWithItsTestAndTheSetUpOfTheClassReturns() {
    await().until(() -> mooring.blocking().services().contains("application"));
    assertThat(mooring.blocking().services()).containsExactly("application");
    await().until(() -> EARLIER_STUBS.stream().allMatch(stub -> stub.ended().isDone()));

    EARLIER_STUBS.add(register(mooring, "pay"));
  }

  @Test
  void aResetClosesTheStubsOfItsOwnClusterEvenIfThatIsDown() {
    Registration elsewhere = register(mooring, "stock");
    try (MooringCluster cluster = MooringCluster.start();
        MooringClient client = connect(cluster)) {
      Registration stub = register(client, "pay");
      cluster.member(0).kill();

      cluster.reset();

      assertThat(client.blocking().services()).isEmpty();
      await().until(() -> stub.ended().isDone());
    }
    elsewhere.setStatus(ServiceInstance.Status.DOWN).join(); // fails if it is closed
  }

  private static MooringClient connect(MooringCluster cluster) {
    return MooringClient.builder()
        .urls(cluster.clientUrls())
        .timeout(Duration.ofMinutes(1))
        .build();
  }

  private static Registration register(MooringClient client, String name) {
    return client.blocking().register(ServiceInstance.builder(name, "http://127.0.0.1:1").build());
  }
}
