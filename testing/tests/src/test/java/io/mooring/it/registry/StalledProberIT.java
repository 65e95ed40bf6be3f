package io.mooring.it.registry;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mooring.api.testing.Covers;
import io.mooring.testing.CatalogueClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member that is too busy to probe on time. It is the only one, so no other repeats a probe. */
@Tag("gate")
class StalledProberIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();

  @Test
  @Covers("G2")
  void aMembersOwnDelayIsNoTimeoutOfTheTarget() throws Exception {
    HttpServer target = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    target.createContext("/", requests::add);
    target.start();
    try (MooringCluster cluster = MooringCluster.builder().healthChecks().start()) {
      ClusterMember member = cluster.member(0);
      CatalogueClient api = new CatalogueClient(member.clientUrl().getPort());
      String url = "http://127.0.0.1:" + target.getAddress().getPort();
      String check =
          "{'url':'%s','interval':'1s','timeout':'%ss'}".formatted(url, TIMEOUT.toSeconds());
      api.call(
          "POST register",
          "{'service':'db','id':'a','endpoints':['%s'],'checks':[%s]}".formatted(url, check));
      answer(nextRequest(), 200);

      // The target answers at once, but the redirect needs a further step of the member.
      HttpExchange interrupted = nextRequest();
      member.pause();
      interrupted.getResponseHeaders().add("Location", url + "/moved");
      answer(interrupted, 302);
      await("no probe of a paused member")
          .during(TIMEOUT.plusSeconds(1))
          .atMost(Duration.ofMinutes(1))
          .until(requests::isEmpty);
      member.resume();
      // A probe begins only when the result of the last one is stored.
      for (int i = 0; i < 3; i++) {
        answer(nextRequest(), 200);
      }

      assertThat(api.each("changes", "instance"))
          .extracting(instance -> ((JsonObject) instance).getString("status"))
          .as("G2: the statuses of an instance that has answered every request at once")
          .containsExactly("UP", "STARTING");
    } finally {
      target.stop(0);
    }
  }

  private HttpExchange nextRequest() throws InterruptedException {
    HttpExchange request = requests.poll(60, SECONDS);
    assertThat(request).as("the next probe").isNotNull();
    return request;
  }

  private static void answer(HttpExchange request, int status) {
    try (request) {
      request.sendResponseHeaders(status, -1);
    } catch (IOException e) {
      // The member has given up this probe.
    }
  }
}
