package io.mooring.cputimes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends each test class's name and CPU seconds to the file that {@code -Dcpu.times} names. The
 * time is that of the whole JVM and its descendant processes while the class runs, so classes must
 * run one at a time in each JVM. A process that outlives its parent is not counted. Requires Linux.
 */
public final class CpuTimes implements TestExecutionListener {

  /** Linux's USER_HZ, which is the same on x86-64 and AArch64. */
  private static final double TICKS_PER_SECOND = 100;

  private final @Nullable String file;
  private final Map<TestIdentifier, Long> startTicks = new ConcurrentHashMap<>();

  /** Creates the listener that JUnit loads. It does nothing without the system property. */
  public CpuTimes() {
    this(System.getProperty("cpu.times"));
  }

  CpuTimes(@Nullable String file) {
    this.file = file;
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (file != null && test.getSource().orElse(null) instanceof ClassSource) {
      startTicks.put(test, treeTicks());
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Long start = startTicks.remove(test);
    if (file != null && start != null && test.getSource().get() instanceof ClassSource source) {
      double seconds = Math.max(0, treeTicks() - start) / TICKS_PER_SECOND;
      try {
        // A single appending write, because several JVMs share the file.
        Files.writeString(
            Path.of(file), source.getClassName() + " " + seconds + "\n", CREATE, APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static long treeTicks() {
    ProcessHandle self = ProcessHandle.current();
    return ticks(self) + self.descendants().mapToLong(CpuTimes::ticks).sum();
  }

  /** Returns the CPU time of a process, including the children that it has reaped. */
  private static long ticks(ProcessHandle process) {
    String stat;
    try {
      stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"), ISO_8859_1);
    } catch (IOException exited) {
      return 0;
    }
    // The command name may contain spaces. After it, 11 to 14 are utime, stime, cutime and cstime.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return Arrays.stream(fields, 11, 15).mapToLong(Long::parseLong).sum();
  }
}
