package io.mooring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.testing.Calls;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The first test is that of docs/guides/embedding.md. */
@ExtendWith(VertxExtension.class)
class MooringVerticleTest {

  @Test
  void servesWhileItIsDeployed(Vertx vertx, VertxTestContext test) {
    JsonObject settings = JsonObject.of("storage-engine", "memory", "max-txn-ops", 256);
    MooringVerticle store = new MooringVerticle();
    vertx
        .deployVerticle(store, new DeploymentOptions().setConfig(settings))
        .expecting(id -> store.member().isRunning())
        .compose(vertx::undeploy)
        .expecting(undeployed -> !store.member().isRunning())
        .onComplete(test.succeedingThenComplete());
  }

  private static Future<String> deploy(Vertx vertx, MooringVerticle store, JsonObject settings) {
    return vertx.deployVerticle(store, new DeploymentOptions().setConfig(settings));
  }

  @Test
  void theNextDeploymentFindsTheDataAndThePort(Vertx vertx, @TempDir Path data) {
    int port = Tools.freePort();
    JsonObject settings =
        new JsonObject()
            .put("data-dir", data.toString())
            .put("storage-engine", "lmdb")
            .put(
                "listen-client-urls",
                JsonArray.of("http://127.0.0.1:" + port, "http://127.0.0.1:0"))
            .put("engine-option", JsonObject.of("cache-bytes", "2MiB", "map-bytes", "1GiB"));
    MooringVerticle store =
        new MooringVerticle(MooringMember.builder().engine("memory").memoryBudget(64 << 20));
    String id = deploy(vertx, store, settings).await();
    assertThat(store.member().setting("storage-engine")).isEqualTo("lmdb");
    assertThat(store.member().setting("engine-option"))
        .contains("cache-bytes=2MiB", "map-bytes=1GiB");
    assertThat(store.member().config().memoryBudget()).isEqualTo(64 << 20);
    new JsonClient(port).put("k", "v", 0);
    assertThatThrownBy(deploy(vertx, new MooringVerticle(), settings)::await)
        .isInstanceOf(MemberException.class);
    vertx.undeploy(id).await();

    id =
        vertx
            .deployVerticle(
                "io.mooring.MooringVerticle", new DeploymentOptions().setConfig(settings))
            .await();
    try (RawClient client = new RawClient(port)) {
      assertThat(Calls.get(client, "k")).isEqualTo("v");
    }
    vertx.undeploy(id).await();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"storage-engin": "lmdb"}   | storage-engine
          {"storage-engine": "paper"} | paper
          {"max-txn-ops": true}       | max-txn-ops
          {"data-dir": null}          | data-dir: a value must be
          {"cors": [["a"]]}           | cors: a value must be
          """)
  void aBadSettingFailsTheDeployment(String json, String message, Vertx vertx) {
    MooringVerticle store = new MooringVerticle();
    assertThatThrownBy(deploy(vertx, store, new JsonObject(json))::await)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
    assertThat(vertx.deploymentIDs()).isEmpty();
    assertThatThrownBy(store::member).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void closingVertxCancelsAStartThatWaitsForAQuorum(Vertx vertx) {
    JsonObject peers =
        JsonObject.of(
            "lonely",
            "http://127.0.0.1:" + Tools.freePort(),
            "absent",
            "http://127.0.0.1:" + Tools.freePort());
    JsonObject settings =
        JsonObject.of("name", "lonely", "storage-engine", "memory", "initial-cluster", peers);
    Future<String> deployed = deploy(vertx, new MooringVerticle(), settings);
    await().until(() -> hasThread("mooring-lonely-apply"));

    await().until(vertx.close()::succeeded);
    await().until(() -> !hasThread("mooring-lonely-"));
    assertThat(deployed.succeeded()).isFalse();
  }

  private static boolean hasThread(String prefix) {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().startsWith(prefix));
  }
}
