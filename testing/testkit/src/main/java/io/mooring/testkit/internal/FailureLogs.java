package io.mooring.testkit.internal;

import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * Prints what the members logged during a test, if the test fails. This covers every cluster that
 * was open during the test, including any that the test started and closed itself. Thread-safe.
 */
public final class FailureLogs {

  /**
   * A test may start hundreds of clusters in sequence, but only the last few are relevant to its
   * failure.
   */
  private static final int MAX_CLOSED_CLUSTERS = 3;

  /** Guards both sets, and {@link #closed} of each instance. */
  private static final Object LOCK = new Object();

  private static final Set<ClusterHandle> OPEN = new LinkedHashSet<>();
  private static final Set<FailureLogs> RECORDING = new HashSet<>();

  private final Instant startTime = Instant.now();
  private final Deque<ClusterHandle> closed = new ArrayDeque<>();

  private FailureLogs() {}

  /** Marks the start of a test. The caller must call {@link #end} afterward. */
  public static FailureLogs startRecording() {
    FailureLogs logs = new FailureLogs();
    synchronized (LOCK) {
      RECORDING.add(logs);
    }
    return logs;
  }

  static void onClusterOpened(ClusterHandle cluster) {
    synchronized (LOCK) {
      OPEN.add(cluster);
    }
  }

  static void onClusterClosed(ClusterHandle cluster) {
    synchronized (LOCK) {
      if (!OPEN.remove(cluster)) {
        return; // it never started, and its exception includes the logs
      }
      for (FailureLogs logs : RECORDING) {
        logs.closed.addLast(cluster);
        if (logs.closed.size() > MAX_CLOSED_CLUSTERS) {
          logs.closed.removeFirst();
        }
      }
    }
  }

  /**
   * Marks the end of the test.
   *
   * @param thrown the test's exception, or null if it passed
   */
  public void end(String test, @Nullable Throwable thrown) {
    List<ClusterHandle> clusters = new ArrayList<>();
    synchronized (LOCK) {
      RECORDING.remove(this);
      clusters.addAll(closed);
      clusters.addAll(OPEN);
    }
    if (thrown != null && !(thrown instanceof TestAbortedException)) {
      clusters.forEach(cluster -> print(test, cluster));
    }
  }

  private void print(String test, ClusterHandle cluster) {
    String logs;
    try {
      logs = cluster.takeUnprintedLogs(startTime);
    } catch (IllegalStateException e) {
      logs = e.getMessage() + System.lineSeparator();
    }
    if (!logs.isEmpty()) {
      List<?> urls = cluster.members().stream().map(MemberIdentity::clientUrl).toList();
      System.err.printf(
          "%s failed. Server logs of the Mooring cluster at %s:%n%s", test, urls, logs);
    }
  }
}
