package io.mooring.cputimes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

@Tag("gate")
@EnabledOnOs(OS.LINUX)
class CpuTimesTest {

  @Test
  void countsTheChildProcessesOfAClass(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("times");
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(BusyChild.class))
                .build(),
            new CpuTimes(file.toString()));

    assertThat(Files.readAllLines(file)).hasSize(1);
    String[] fields = Files.readString(file).strip().split(" ");
    assertThat(fields[0]).isEqualTo(BusyChild.class.getName());
    assertThat(Double.parseDouble(fields[1])).isGreaterThan(0.8);
  }

  /** Starts a process that the kernel kills after one second of CPU time. */
  static class BusyChild {
    @Test
    void waitsForIt() throws IOException, InterruptedException {
      new ProcessBuilder("sh", "-c", "ulimit -t 1; while :; do :; done").start().waitFor();
    }
  }
}
