package io.mooring.client.vertx.suite;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsyncMapTest;

public class AsyncMapIT extends ClusteredAsyncMapTest {
  private final SuiteCluster cluster = new SuiteCluster();

  @Override
  protected ClusterManager getClusterManager() {
    return cluster.newNode();
  }
}
