package io.mooring.client.vertx.suite;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.FaultToleranceTest;
import java.util.List;

public class FaultToleranceIT extends FaultToleranceTest {
  private final SuiteCluster cluster = new SuiteCluster();

  public FaultToleranceIT() {
    // Three JVMs start at once.
    timeoutMs = 300_000;
  }

  @Override
  protected ClusterManager getClusterManager() {
    return cluster.newNode();
  }

  @Override
  protected List<String> getExternalNodeSystemProperties() {
    return cluster.jvmOptions();
  }
}
