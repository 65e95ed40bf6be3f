package io.mooring.it;

import io.mooring.testkit.internal.FailureLogs;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Keeps the logs of a failed test's members. The output of each {@link ServerProcess}, also of one
 * that the test has killed or closed, goes to {@code target/failure-reports}. The test kit's
 * clusters print theirs into the test's report, and other members inside the JVM write {@code
 * target/test.log}.
 */
public final class MemberLogs implements TestExecutionListener {

  /** A test may start hundreds of processes in turn; its failure concerns the last ones. */
  private static final int MAX_CLOSED = 30;

  private static final int MAX_BYTES = 1 << 20;

  private record Output(Path file, byte[] tail) {}

  private static final Set<Path> OPEN = new HashSet<>();
  private static final Deque<Output> CLOSED = new ArrayDeque<>();

  private final Map<TestIdentifier, FailureLogs> ofKit = new ConcurrentHashMap<>();

  static synchronized void opened(Path file) {
    OPEN.add(file);
  }

  /** Called before the file is deleted. */
  static synchronized void closed(Path file) throws IOException {
    if (OPEN.remove(file)) {
      CLOSED.addLast(read(file));
      if (CLOSED.size() > MAX_CLOSED) {
        CLOSED.removeFirst();
      }
    }
  }

  private static Output read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(Math.max(0, Files.size(file) - MAX_BYTES));
      return new Output(file, in.readNBytes(MAX_BYTES));
    }
  }

  private static synchronized void forgetClosed() {
    CLOSED.clear();
  }

  /** Numbers the outputs in the order in which their processes were closed. */
  static synchronized void saveTo(Path directory) throws IOException {
    List<Output> outputs = new ArrayList<>(CLOSED);
    for (Path file : OPEN) {
      outputs.add(read(file));
    }
    for (int i = 0; i < outputs.size(); i++) {
      Output output = outputs.get(i);
      Files.createDirectories(directory);
      Files.write(directory.resolve(i + "-" + output.file().getFileName()), output.tail());
    }
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    forgetClosed();
    ofKit.put(test, FailureLogs.startRecording());
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    ofKit.remove(test).end(test.getDisplayName(), result.getThrowable().orElse(null));
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      try {
        saveTo(Path.of("target", "failure-reports", directoryName(test)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Returns the class, the method without its parameters, and the number of the invocation. */
  private static String directoryName(TestIdentifier test) {
    return test.getUniqueIdObject().getSegments().stream()
        .skip(1)
        .map(segment -> segment.getValue().replaceAll("\\(.*|#", ""))
        .collect(Collectors.joining("."));
  }
}
