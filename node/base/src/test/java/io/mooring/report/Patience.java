package io.mooring.report;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Sets how long a test waits for a condition, unless it names a limit. Awaitility's own ten seconds
 * are too few for a busy machine, and a test that passes never waits this long.
 */
public final class Patience implements TestExecutionListener {

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    Awaitility.setDefaultTimeout(Duration.ofSeconds(60));
  }
}
