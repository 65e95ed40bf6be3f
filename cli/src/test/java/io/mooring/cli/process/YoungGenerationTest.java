package io.mooring.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The limit is a side effect of an option, so these tests ask a real collector. */
class YoungGenerationTest {
  private static final int OLD_MIB = 64;

  @Test
  void edenStaysWithinHalfOfTheOldGeneration() throws Exception {
    assertThat(edenMib()).isLessThanOrEqualTo(OLD_MIB / 2);
  }

  @Test
  void aFreeRatioOfTheUserStays() throws Exception {
    assertThat(edenMib("-XX:MaxHeapFreeRatio=100")).isGreaterThan(OLD_MIB / 2);
  }

  /** Runs {@link Allocation} with a collector that always wants a larger young generation. */
  private static int edenMib(String... options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:+UseParallelGC", "-XX:GCTimeRatio=1000000"));
    command.addAll(List.of("-XX:NewSize=8m", "-Xms" + (8 + OLD_MIB) + "m", "-Xmx384m"));
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(Allocation.class.getName());
    Process jvm = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(jvm.getInputStream().readAllBytes(), UTF_8);
    assertThat(jvm.waitFor()).as(output).isZero();
    return Integer.parseInt(output.substring(output.lastIndexOf('=') + 1).strip());
  }

  /** Allocates 512 MiB under the limit, and prints the size of eden. */
  static final class Allocation {
    static volatile byte[] newest = {};

    private Allocation() {}

    public static void main(String[] arguments) {
      YoungGeneration.limit();
      for (int i = 0; i < 32 << 10; i++) {
        newest = new byte[16 << 10];
      }
      for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
        if (pool.getName().equals("PS Eden Space")) {
          System.out.println("MiB=" + (pool.getUsage().getCommitted() >> 20));
        }
      }
    }
  }
}
