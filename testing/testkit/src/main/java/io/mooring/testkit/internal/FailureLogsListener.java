package io.mooring.testkit.internal;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Prints the members' logs for failed tests that don't use the test kit's extensions. The JUnit
 * Platform loads this class as a service.
 */
public final class FailureLogsListener implements TestExecutionListener {

  private final Map<TestIdentifier, FailureLogs> running = new ConcurrentHashMap<>();

  @Override
  public void executionStarted(TestIdentifier test) {
    running.put(test, FailureLogs.startRecording());
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    FailureLogs logs = running.remove(test);
    if (logs != null) {
      boolean failed = result.getStatus() == TestExecutionResult.Status.FAILED;
      logs.end(test.getDisplayName(), failed ? result.getThrowable().orElse(null) : null);
    }
  }
}
