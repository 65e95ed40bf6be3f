package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.testing.JsonClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Consul client can see and bound the age of what a partitioned read replica serves. */
@Tag("gate")
class ConsulStaleReadsIT {

  private static final String LIST = "health/service/pay";

  @Test
  void theAgeIsReportedAndBoundedEvenAfterARestart(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.quick(directory)) {
      cluster.found("a");
      String address = "127.0.0.1:" + Tools.freePort();
      Map<String, String> flags =
          Map.of(
              "read-replica",
              "true",
              "initial-cluster",
              cluster.initialCluster("a"),
              "listen-consul",
              address);
      cluster.launch("r", flags).serving().join();
      ConsulClient consul =
          new ConsulClient(new JsonClient(URI.create("http://" + address + "/v1/")));
      consul.put("agent/service/register", "{'Name':'pay','Port':1}");
      consul.put("kv/limit", "1");
      assertThat(consul.ids(LIST + "?max_stale=1ns")).containsExactly("pay");
      assertThat(lastContactMs(consul, LIST)).isZero();
      assertThat(consul.code("GET kv/limit?max_stale=soon")).isEqualTo(400);
      assertThat(consul.code("GET kv/limit?max_stale=1s&consistent")).isEqualTo(400);
      String bounded = LIST + "?max_stale=4s";
      var waiting = consul.block(bounded + "&wait=7s", consul.index(LIST));

      cluster.kill(cluster.member("a"));
      long cutNs = System.nanoTime();

      assertThat(waiting.join().statusCode()).isEqualTo(500);
      assertThat(consul.code("GET " + bounded + "&stale")).isEqualTo(500);
      assertThat(consul.get("kv/limit?raw&max_stale=1h")).isEqualTo("1");

      cluster.stop("r");
      cluster.launch("r", flags);
      soon().until(() -> consul.code("GET " + LIST + "?max_stale=1h") == 200);
      long cutMs = Duration.ofNanos(System.nanoTime() - cutNs).toMillis();
      long hourMs = Duration.ofHours(1).toMillis();
      // The saved time is rounded to milliseconds.
      assertThat(lastContactMs(consul, LIST + "?stale")).isBetween(cutMs - 10, hourMs);
      assertThat(lastContactMs(consul, LIST)).isBetween(cutMs - 10, hourMs);

      cluster.start("a");
      soon().until(() -> lastContactMs(consul, LIST + "?stale") < cutMs);
      soon().until(() -> consul.code("GET " + bounded) == 200);
    }
  }

  private static long lastContactMs(ConsulClient consul, String path) {
    HttpResponse<String> reply = consul.send("GET " + path, "");
    return reply.headers().firstValueAsLong("X-Consul-LastContact").orElseThrow();
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).ignoreExceptions();
  }
}
