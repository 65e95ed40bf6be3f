package io.mooring.client.vertx.suite;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.ha.ComplexHATest;

public class ComplexFailoverIT extends ComplexHATest {
  private final SuiteCluster cluster = new SuiteCluster();

  @Override
  protected ClusterManager getClusterManager() {
    return cluster.newNode();
  }
}
