package io.mooring.testing;

import java.io.File;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** What this process holds, for tests that look for leaks. */
public final class Leftovers {

  private Leftovers() {}

  /** Returns what each file descriptor stands for; nothing on other systems than Linux. */
  public static List<String> openFiles() {
    List<String> files = new ArrayList<>();
    File[] descriptors = new File("/proc/self/fd").listFiles();
    for (File descriptor : descriptors == null ? new File[0] : descriptors) {
      try {
        files.add(Files.readSymbolicLink(descriptor.toPath()).toString());
      } catch (IOException closed) {
        // Such as that of the listing itself.
      }
    }
    return files;
  }

  /** Returns the bytes of heap and of direct buffers that a collection does not free. */
  public static long memoryBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed()
        + ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .mapToLong(BufferPoolMXBean::getMemoryUsed)
            .sum();
  }
}
