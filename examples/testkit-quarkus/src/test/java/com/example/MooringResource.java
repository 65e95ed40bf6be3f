package com.example;

import io.mooring.testkit.MooringCluster;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.Map;

/** Quarkus needs the URL before it starts, and so before any JUnit extension runs. */
public class MooringResource implements QuarkusTestResourceLifecycleManager {

  private MooringCluster cluster;

  @Override
  public Map<String, String> start() {
    cluster = MooringCluster.start();
    return Map.of("quarkus.rest-client.mooring.url", cluster.endpoints());
  }

  @Override
  public void inject(TestInjector test) {
    test.injectIntoFields(cluster, new TestInjector.MatchesType(MooringCluster.class));
  }

  @Override
  public void stop() {
    cluster.close();
  }
}
