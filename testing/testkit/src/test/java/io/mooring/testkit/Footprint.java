package io.mooring.testkit;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * What a JVM holds, after a garbage collection. It needs the JDK alone.
 *
 * @param threads the names of those that the server or the kit has started
 * @param files the paths below {@code java.io.tmpdir}
 */
record Footprint(List<String> threads, long descriptors, long files, long heap, long direct) {

  /** Measures once the threads of closed clusters have ended; Netty keeps one for a second. */
  static Footprint whenIdle() throws IOException {
    long deadlineNs = System.nanoTime() + Duration.ofSeconds(20).toNanos();
    while (!serverThreads().isEmpty() && System.nanoTime() < deadlineNs) {
      LockSupport.parkNanos(10_000_000);
    }
    return now();
  }

  static Footprint now() throws IOException {
    System.gc();
    System.gc(); // for what cleaners have released after the first
    try (Stream<Path> files = Files.walk(Path.of(System.getProperty("java.io.tmpdir")))) {
      return new Footprint(
          serverThreads(),
          ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
              ? unix.getOpenFileDescriptorCount()
              : 0,
          files.count(),
          ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
          ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
              .mapToLong(BufferPoolMXBean::getMemoryUsed)
              .sum());
    }
  }

  private static List<String> serverThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("mooring") || usesServerLoader(thread))
        .map(Thread::getName)
        // RocksDB runs ldd once. The JDK keeps the thread that has waited for it for a minute.
        .filter(name -> !name.startsWith("process reaper"))
        .sorted()
        .toList();
  }

  private static boolean usesServerLoader(Thread thread) {
    ClassLoader loader = thread.getContextClassLoader();
    return loader != null && "mooring-server".equals(loader.getName());
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "threads %s, %d descriptors, %d files, %.1f MB of heap, %.1f MB of direct memory",
        threads,
        descriptors,
        files,
        heap / 1e6,
        direct / 1e6);
  }
}
