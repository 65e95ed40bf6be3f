package io.mooring.client.vertx.suite;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.ha.HATest;

public class FailoverIT extends HATest {
  private final SuiteCluster cluster = new SuiteCluster();

  @Override
  protected ClusterManager getClusterManager() {
    return cluster.newNode();
  }
}
