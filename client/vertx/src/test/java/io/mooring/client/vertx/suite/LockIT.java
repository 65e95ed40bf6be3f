package io.mooring.client.vertx.suite;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsynchronousLockTest;
import org.junit.Test;

public class LockIT extends ClusteredAsynchronousLockTest {
  private final SuiteCluster cluster = new SuiteCluster();

  @Override
  protected ClusterManager getClusterManager() {
    return cluster.newNode();
  }

  /** Vert.x ignores this test and the next, unless a subclass overrides them. */
  @Test
  @Override
  @SuppressWarnings("JUnitMethodInvoked") // the override only enables the inherited test
  public void testLockReleasedForClosedNode() throws Exception {
    super.testLockReleasedForClosedNode();
  }

  @Test
  @Override
  @SuppressWarnings("JUnitMethodInvoked") // the override only enables the inherited test
  public void testLockReleasedForKilledNode() throws Exception {
    super.testLockReleasedForKilledNode();
  }
}
