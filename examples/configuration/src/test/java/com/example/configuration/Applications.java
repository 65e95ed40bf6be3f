package com.example.configuration;

import static org.awaitility.Awaitility.await;

import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** Runs applications and clients in the JVM of the test. */
final class Applications {
  private Applications() {}

  /** Has no web server, unless the caller asks for one. */
  static SpringApplicationBuilder builder(MooringCluster cluster, Class<?>... sources) {
    return new SpringApplicationBuilder(sources)
        .web(WebApplicationType.NONE)
        .properties(
            "spring.main.banner-mode=off",
            "logging.level.root=warn",
            "server.address=127.0.0.1",
            "server.port=0",
            "server.shutdown=immediate",
            "mooring.timeout=1m",
            "mooring.endpoints=" + cluster.endpoints());
  }

  static MooringClient client(MooringCluster cluster) {
    return MooringClient.builder()
        .urls(cluster.clientUrls())
        .timeout(Duration.ofMinutes(1))
        .build();
  }

  static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(20));
  }
}
