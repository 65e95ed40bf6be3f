package io.mooring.testkit.internal;

import io.mooring.testkit.internal.bridge.ClusterControl;
import io.mooring.testkit.internal.bridge.ClusterSpec;
import io.mooring.testkit.internal.bridge.LogLine;
import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The test's handle to one cluster. It owns the cluster's directory and {@link DriverHost},
 * serializes calls, and retains the logs after the cluster is closed. Thread-safe.
 */
public final class ClusterHandle {

  private final Path directory;
  private final DriverHost server;
  private final ClusterControl control;
  private List<MemberIdentity> members = List.of();

  /** Null until the cluster is closed. */
  private @Nullable List<LogLine> finalLogs;

  /** Lines up to this time have already been printed for a failed test. */
  private Instant printedUntil = Instant.MIN;

  private ClusterHandle(Path directory, DriverHost server) {
    this.directory = directory;
    this.server = server;
    this.control =
        (ClusterControl)
            Proxy.newProxyInstance(
                ClusterControl.class.getClassLoader(),
                new Class<?>[] {ClusterControl.class},
                (proxy, method, arguments) -> call(method, arguments));
  }

  /**
   * Starts a cluster, and cleans up completely if that fails.
   *
   * @param spec creates the spec from the cluster's directory
   * @param childOptions the child JVM's options, or null to run the members in this JVM
   */
  public static ClusterHandle start(
      Function<Path, ClusterSpec> spec, @Nullable List<String> childOptions) {
    Workspace workspace = Workspace.get();
    Path directory = workspace.newClusterDirectory();
    ClusterHandle handle = null;
    try {
      DriverHost server =
          childOptions == null
              ? new IsolatedServer(workspace.serverJar())
              : new ChildServer(workspace.serverJar(), directory, childOptions);
      handle = new ClusterHandle(directory, server);
      handle.members = handle.control.start(spec.apply(directory));
    } catch (RuntimeException e) {
      if (handle == null) {
        Workspace.delete(directory);
        throw e;
      }
      throw handle.abortStartup(e);
    }
    FailureLogs.onClusterOpened(handle);
    return handle;
  }

  /** Closes a cluster that could not start, and returns the exception to throw. */
  private RuntimeException abortStartup(RuntimeException failure) {
    try {
      close();
    } catch (RuntimeException e) {
      failure.addSuppressed(e);
    }
    String logs = logs(line -> true);
    return failure instanceof IllegalArgumentException || logs.isEmpty()
        ? failure
        : new IllegalStateException(failure.getMessage() + "\n" + logs, failure);
  }

  public ClusterControl control() {
    return control;
  }

  public List<MemberIdentity> members() {
    return members;
  }

  /** Returns whether a member is running. Always false once the cluster is closed. */
  public synchronized boolean isRunning(int member) {
    return finalLogs == null && control.isRunning(member);
  }

  /** Returns the log lines that match a filter, as text. */
  public synchronized String logs(Predicate<LogLine> filter) {
    List<LogLine> lines = finalLogs != null ? finalLogs : control.logs();
    return lines.stream().filter(filter).map(LogLine::text).collect(Collectors.joining());
  }

  /** Returns the lines logged since the given time, excluding those returned by an earlier call. */
  synchronized String takeUnprintedLogs(Instant since) {
    Instant from = since.isAfter(printedUntil) ? since : printedUntil;
    printedUntil = Instant.now();
    return logs(line -> !line.time().isBefore(from));
  }

  /** Closes the cluster. Subsequent calls have no effect. */
  public synchronized void close() {
    if (finalLogs != null) {
      return;
    }
    List<LogLine> last = List.of();
    try {
      last = control.close();
    } finally {
      finalLogs = last;
      server.release();
      Workspace.delete(directory);
      FailureLogs.onClusterClosed(this);
    }
  }

  private synchronized @Nullable Object call(Method method, Object @Nullable [] arguments) {
    if (finalLogs != null) {
      throw new IllegalStateException("the cluster is closed");
    }
    return server.call(method, arguments == null ? new Object[0] : arguments);
  }
}
