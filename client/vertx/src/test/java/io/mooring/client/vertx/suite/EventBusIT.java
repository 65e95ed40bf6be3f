package io.mooring.client.vertx.suite;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.ClusteredEventBusTest;

public class EventBusIT extends ClusteredEventBusTest {
  private final SuiteCluster cluster = new SuiteCluster();

  @Override
  protected ClusterManager getClusterManager() {
    return cluster.newNode();
  }
}
