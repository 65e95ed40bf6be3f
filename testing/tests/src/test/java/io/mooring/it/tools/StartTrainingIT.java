package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launcher hides a training that fails; members would only start and warm up more slowly. */
@Tag("deployments")
class StartTrainingIT {

  @TempDir Path directory;

  @Test
  void logsAsAMemberDoesAndStartsItsClusterTwice() {
    List<String> arguments = List.of("rehearse", directory.resolve("data").toString(), "1");
    try (ServerProcess training = ServerProcess.bare(Map.of(), arguments)) {
      training.awaitOutput("ready to serve client requests");
      training.awaitOutput("this is member m0");

      assertThat(training.awaitEnd(TimeUnit.MINUTES.toSeconds(5))).as(training.output()).isZero();
      assertThat(training.output().lines())
          .filteredOn(line -> line.contains("this is member m0"))
          .hasSize(2);
    }
  }

  @Test
  void theSecondJvmRunsCommandsWithTlsAndLoadsNoMember() {
    Path classes = directory.resolve("classes");
    List<String> arguments =
        new ArrayList<>(List.of("rehearse", directory.resolve("data").toString(), "0", "--"));
    arguments.addAll(ServerProcess.jvm());
    arguments.addAll(
        List.of("-Xlog:class+load:file=" + classes, "-jar", ServerProcess.jar().toString()));
    try (ServerProcess training = ServerProcess.bare(Map.of(), arguments)) {
      assertThat(training.awaitEnd(TimeUnit.MINUTES.toSeconds(5))).as(training.output()).isZero();
    }
    assertThat(classes)
        .content()
        .contains(" sun.security.ssl.Finished ")
        .doesNotContain(" io.mooring.member.RunningMember ");
  }

  @Test
  void itsClientsEndWhenItIsKilled() {
    List<String> arguments = List.of("rehearse", directory.resolve("data").toString(), "600");
    try (ServerProcess training = ServerProcess.bare(Map.of(), arguments)) {
      ProcessHandle members = ProcessHandle.of(training.pid()).orElseThrow();
      ProcessHandle clients =
          await()
              .atMost(Duration.ofMinutes(5))
              .until(
                  () -> members.children().filter(StartTrainingIT::isAtWork).findAny(),
                  Optional::isPresent)
              .orElseThrow();
      try {
        members.destroyForcibly();
        // Unlike isAlive, this also holds for a process that nobody has reaped.
        await().until(() -> clients.info().command().isEmpty());
      } finally {
        clients.destroyForcibly();
      }
    }
  }

  private static boolean isAtWork(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toSeconds() >= 3;
  }
}
