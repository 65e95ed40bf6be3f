package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code mooring bench} with servers in processes of their own, as a user would. */
@Tag("benchmarks")
class BenchIT {

  @TempDir Path data;
  @TempDir Path pages;

  private ServerProcess bench(String... words) {
    return bench(List.of(), "memory", words);
  }

  /** The members get the options of the JVM, too. */
  private ServerProcess bench(List<String> jvmOptions, String engines, String... words) {
    // A test run in the background of a shell ignores SIGINT, and so would its processes.
    List<String> command = new ArrayList<>(List.of("env", "--default-signal=INT"));
    command.addAll(ServerProcess.javaCommand());
    // The last of several values counts.
    command.add(command.indexOf("-jar"), "-Djava.io.tmpdir=" + data);
    command.addAll(command.indexOf("-jar"), jvmOptions);
    command.add("bench");
    command.addAll(List.of(words));
    command.addAll(
        List.of(
            "--engines=" + engines, "--data-dir=" + data, "--output=" + pages.resolve("a.html")));
    return ServerProcess.run(command, Map.of(), 0);
  }

  private List<String> processesWithItsData() {
    return ProcessHandle.allProcesses()
        .flatMap(process -> process.info().commandLine().stream())
        .filter(command -> command.contains(data.toString()))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "calibrating the load generator, INT, 130",
    "memory: starting, TERM, 143",
    "memory: warming up, INT, 130",
  })
  void leavesNothingBehindWhenItIsEnded(String moment, String signal, int status)
      throws IOException, InterruptedException {
    try (ServerProcess bench = bench("watch", "--members=2", "--watchers=20")) {
      bench.awaitOutput(moment);
      new ProcessBuilder("kill", "-" + signal, Long.toString(bench.pid())).start().waitFor();
      assertThat(bench.awaitEnd()).as(bench.output()).isEqualTo(status);
      assertThat(bench.output()).contains("Interrupted.").endsWith("No report was written.\n");
      if (moment.startsWith("memory")) {
        assertThat(bench.output()).contains("memory: stopped and deleted its data");
      }
    }
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
    assertThat(pages).isEmptyDirectory();
  }

  @Test
  void anInterruptedRunKeepsItsRounds() throws IOException {
    try (ServerProcess bench =
        bench("get", "--keys=100", "--rounds=50", "--seconds=1s", "--warm-up=1s")) {
      bench.awaitOutput("round 2 of 50");
      bench.sigterm();
      assertThat(bench.awaitEnd()).as(bench.output()).isEqualTo(143);
      assertThat(bench.output())
          .contains("memory: stopped and deleted its data", "! The run was interrupted", "Report: ")
          .containsPattern("Throughput +[1-9]")
          .doesNotContain("failed");
    }
    assertThat(pages.resolve("a.json")).content().contains("\"complete\":false", "Throughput");
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void choosesAnEngineForABackupAndTheCallsOfAMember(@TempDir Path own) throws IOException {
    Path backup = own.resolve("backup.db");
    try (ServerProcess member = ServerProcess.mooring(own.resolve("member"), Tools.freePort())) {
      String url = ServerProcess.url(member.clientPort());
      run("put", "secret-key", "secret-value", "--endpoints=" + url);
      run("get", "secret-key", "--endpoints=" + url);
      run("snapshot", "save", backup.toString(), "--endpoints=" + url);
      try (ServerProcess bench =
          bench(
              List.of(),
              "rocksdb,rocksdb:compression=zstd",
              "--from=" + backup,
              "--like=" + url,
              "--clients=4",
              "--rounds=1",
              "--seconds=0.5s",
              "--warm-up=0.5s",
              "--markdown=" + pages.resolve("a.md"))) {
        bench.awaitOutput("round 1 of 1");
        bench.awaitOutput("Report: ");
        assertThat(bench.awaitEnd()).as(bench.output()).isZero();
        assertThat(bench.output())
            .containsPattern("    mooring bench get=[0-9]+,put=[0-9]+\n")
            .contains("Metrics don't show", "No recommendation on speed", "storage-engine: rocksdb")
            .containsPattern("Least RAM .*\n +Least disk \\(unreliable\\) ")
            .containsPattern("Database size +[1-9].* [1-9]")
            .doesNotContain("failed", "secret", "To switch", "Busiest thread")
            .doesNotContainPattern("(?m)^ +RSS ");
        assertThat(pages.resolve("a.md"))
            .content(StandardCharsets.UTF_8)
            .containsPattern("Busiest thread[^|]*\\| \\**[1-9]")
            .containsPattern("Busiest thread, per request[^|]*\\| \\**[0-9.,]+ [µm]s\\** \\([a-z]")
            .containsPattern("Estimated throughput ceiling[^|]*\\| \\**[1-9]")
            .containsPattern("Latency samples[^|]*\\| \\**[1-9]");
      }
    }
    for (String file : List.of("a.html", "a.json", "a.md")) {
      assertThat(pages.resolve(file))
          .content(StandardCharsets.UTF_8)
          .contains("keys from a backup")
          .doesNotContain("secret");
    }
    assertThat(pages.resolve("a.json"))
        .content()
        .contains("--engine-option=rocksdb.compression=zstd");
  }

  @Test
  void measuresEachJobOfAFleet() {
    try (ServerProcess bench =
        bench("fleet", "--production", "--instances=400", "--seconds=1", "--rounds=1")) {
      assertThat(bench.awaitEnd(300)).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsSubsequence("memory: warming up the load generator", "fleet 1 of 1, memory")
          .containsPattern("Instances replaced +[1-9]")
          .containsPattern("Service lists +[1-9]")
          .containsPattern("Client startups +[1-9]")
          .containsPattern("Connections, warm members +[1-9]")
          .containsPattern("Connections, new members +[1-9]")
          .containsPattern("Registrations, new members +[1-9]")
          .doesNotContain("missed", "rejected", "failed");
    }
    assertThat(pages.resolve("a.json")).content().contains("\"order\":[[\"memory\"]]");
  }

  @Test
  void measuresAFleetUnderNormalLoadWithARestartAndADelay() {
    try (ServerProcess bench =
        bench(
            List.of(),
            "memory,lmdb",
            "fleet",
            "--normal-load",
            "--production",
            "--instances=200",
            "--rate=100",
            "--warm-up=1",
            "--seconds=2",
            "--restart-member",
            "--peer-delay=1ms")) {
      assertThat(bench.awaitEnd(300)).as(bench.output()).isZero();
      assertThat(bench.output())
          .contains("fleet 1 of 1, memory", "fleet 1 of 1, lmdb")
          .containsPattern("Warm: CPU +[1-9][0-9.]*% +[1-9]")
          .containsPattern("First minute: list, p99 +[1-9]")
          .containsPattern("Restart: renew, median +[1-9]")
          .doesNotContain("missed", "no response", "failed");
    }
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void measuresAFleetOnAReadReplica() {
    try (ServerProcess bench =
        bench(
            "fleet",
            "--normal-load",
            "--renewals-only",
            "--replicas=1",
            "--production",
            "--instances=40",
            "--warm-up=1",
            "--seconds=1")) {
      assertThat(bench.awaitEnd(300)).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("Warm: renew, median +[1-9]")
          .containsPattern("Warm: voters' CPU time per renewal +[0-9]")
          .containsPattern("Warm: wakeups per request +[0-9]")
          .containsPattern("Warm: allocation per request +[1-9]")
          .doesNotContain("missed", "no response", "failed", "Warm: list");
    }
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void searchesForTheCapacityUpToTheGivenSize() {
    try (ServerProcess bench =
        bench("capacity", "--members=1", "--instances=100", "--max-instances=150", "--seconds=3")) {
      assertThat(bench.awaitEnd(300)).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsSubsequence("memory: 100 instances", "memory: 150 instances")
          .containsPattern("Instances kept alive +150\n")
          .contains("the limit was --max-instances, not the cluster");
    }
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  private static void run(String... words) {
    try (ServerProcess command = ServerProcess.bare(Map.of(), List.of(words))) {
      assertThat(command.awaitEnd()).as(command.output()).isZero();
    }
  }

  @Test
  void goesOnWithoutAFullEngineAndAnUnreachableServer() {
    String nobody = ServerProcess.url(Tools.freePort());
    try (ServerProcess bench =
        bench(
            List.of("-Xmx128m"),
            "memory,lmdb",
            "get",
            "--endpoints=" + nobody,
            "--like=" + nobody,
            "--keys=6000",
            "--value-size=10KiB",
            "--clients=4",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1")) {
      bench.awaitOutput("lmdb: starting");
      bench.awaitOutput("Report: ");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .contains(
              "! memory failed: the store is too large for this engine", "storage-engine: lmdb")
          .containsPattern("! server failed: .*Connection refused")
          .containsPattern("! --like: .*Connection refused")
          .containsPattern("Throughput +[1-9]");
    }
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void triesOtherPortsWhenOneIsTaken(@TempDir Path own) throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      // A member in the role of etcd, whose first start finds its port taken.
      Path starts = own.resolve("starts");
      Path member = own.resolve("member");
      Files.writeString(
          member,
          """
          #!/bin/sh
          [ -e '%1$s' ] || set -- "$@" --listen-client-urls http://127.0.0.1:%2$s
          echo start >> '%1$s'
          exec '%3$s' "$@"
          """
              .formatted(
                  starts, taken.getLocalPort(), String.join("' '", ServerProcess.javaCommand())));
      assertThat(member.toFile().setExecutable(true)).isTrue();
      try (ServerProcess bench = bench("size", "--keys=100", "--against=etcd=" + member)) {
        bench.awaitOutput("etcd: starting");
        assertThat(bench.awaitEnd()).as(bench.output()).isZero();
        assertThat(bench.output()).containsPattern("memory +etcd\n").doesNotContain("failed");
      }
      assertThat(Files.readAllLines(starts)).hasSize(2);
    }
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void timesEveryOperation() {
    try (ServerProcess bench = bench("operations", "--keys=601", "--rounds=1", "--seconds=0.1s")) {
      bench.awaitOutput("writes 1 of 1");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("Page of 500 from all keys \\(old\\) +[1-9]")
          .containsPattern("Put, p99 +[1-9]")
          .containsPattern("Authentication: disable +[1-9]")
          .containsPattern("Defragment +[1-9]")
          .doesNotContain("failed");
    }
    assertThat(pages.resolve("a.json")).content().contains("Replay history with prev_kv");
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void rejectsAnUnknownOperation() {
    try (ServerProcess bench = bench("operations", "--only=hashkv,lisst")) {
      assertThat(bench.awaitEnd()).as(bench.output()).isNotZero();
      assertThat(bench.output()).contains("no operation matches lisst", "List 500 (old)");
    }
  }

  @Test
  void refusesAStoreThatIsTooLargeForTheDisk() {
    try (ServerProcess bench = bench("size", "--keys=100000000", "--versions=100000")) {
      assertThat(bench.awaitEnd()).as(bench.output()).isOne();
      assertThat(bench.output()).contains("the store is too large for the disk", data + " has ");
    }
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void killsAndRestartsMembersAndGoesOn() {
    try (ServerProcess bench =
        bench(
            "cold",
            "failover",
            "get",
            "--members=3",
            "--keys=100",
            "--clients=4",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1")) {
      for (String step : List.of("cold start 1 of 1", "failover 1 of 1")) {
        bench.awaitOutput(step);
      }
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("First ten seconds +[1-9]")
          .containsPattern("Write downtime +[1-9]")
          .doesNotContain("incorrect response");
    }
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void fillsNewMembersAndKeepsTheResultsOfOthersWhenATargetFails() {
    try (ServerProcess bench =
        bench("fill", "size", "--keys=1000", "--rounds=2", "--against=etcd=/bin/false")) {
      bench.awaitOutput("fill 2 of 2, memory");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("Keys loaded +[1-9]")
          .contains("! etcd failed, so its results are incomplete: etcd exited unexpectedly");
    }
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void quietClientsLoseNothingAndOtherLoadsFollow() throws IOException {
    try (ServerProcess bench =
        bench(
            "quiet",
            "size",
            "--instances=100",
            "--clients=10",
            "--watchers=40",
            "--rate=10",
            "--keys=100",
            "--idle=1",
            "--seconds=4")) {
      bench.awaitOutput("quiet 1 of 1, memory");
      bench.awaitOutput("Report: ");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("  CPU time, late +[1-9]")
          .containsPattern("Wakeups, early +[1-9]")
          .containsPattern("Anonymous RSS, late +[1-9]")
          .containsPattern("Registration, warm members +[1-9]")
          .containsPattern("Missed events +0\n")
          .containsPattern("Lost instances +0\n")
          .doesNotContain("failed", "Other processes used");
    }
    assertThat(Files.readString(pages.resolve("a.html")))
        .contains("CPU time of follower 2 over time", "data-timeline=\"0\"");
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void measuresTheCatalogue() {
    try (ServerProcess bench =
        bench(
            "catalogue",
            "--instances=250",
            "--keys=100",
            "--clients=4",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1")) {
      for (String step : List.of("heap", "puts 1 of 1", "DNS and gets 1 of 1", "changes 1 of 1")) {
        bench.awaitOutput("catalogue: " + step);
      }
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("DNS answers, SRV +[1-9]")
          .containsPattern("Watch stream propagation, p99 +[1-9]")
          .containsPattern("Puts without catalog +[1-9]")
          .doesNotContain("requests failed");
    }
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void measuresTheProtocolsOfOtherRegistries() {
    try (ServerProcess bench =
        bench(
            "eureka",
            "consul",
            "--instances=30",
            "--watchers=20",
            "--keys=100",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1")) {
      bench.awaitOutput("new servers");
      bench.awaitOutput("blocking queries");
      bench.awaitOutput("Report: ");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("eureka +memory\n +Heartbeats +[1-9].*\n +Lists +[1-9]")
          .containsPattern("Delay to last blocking query +[1-9]")
          .containsPattern("Registrations after startup +[1-9].*\n +Registrations +[1-9]")
          .containsPattern("KV puts +[1-9]")
          .containsPattern("Time to release all locks +[1-9]");
    }
  }

  @Test
  void drawsAGrowthCurve() throws IOException {
    Path markdown = pages.resolve("a.md");
    try (ServerProcess bench =
        bench(
            "range-10-counted",
            "--keys=100,1000",
            "--versions=2",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1",
            "--markdown=" + markdown)) {
      bench.awaitOutput("Report: ");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
    }
    assertThat(markdown)
        .content(StandardCharsets.UTF_8)
        .contains("## range-10-counted by keys", "| 100 | ", "| 1,000 | ")
        .doesNotContain("failed");
    assertThat(Files.readString(pages.resolve("a.html"))).contains("data-metric=\"Throughput\"");
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void writesAPageAboutTheLeaderOfACluster() throws IOException {
    try (ServerProcess bench =
        bench(
            "put",
            "watch",
            "--members=3",
            "--to=leader",
            "--keys=100",
            "--clients=4",
            "--watchers=20",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1")) {
      bench.awaitOutput("watch 1 of 1");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output()).contains("Throughput", "Events delivered", "Report: file:");
    }
    assertThat(Files.readString(pages.resolve("a.html")))
        .contains("20 watchers on 2 connections", "All clients use the leader of 3 members.");
    assertThat(pages.resolve("a.json")).isNotEmptyFile();
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void killsTheLeaderWithTheSettingsOfProduction() {
    try (ServerProcess bench =
        bench(
            "put",
            "failover",
            "--production",
            "--keys=100",
            "--clients=4",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=2")) {
      for (String step : List.of("round 1 of 1", "failover 1 of 1", "Report: ")) {
        bench.awaitOutput(step);
      }
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output())
          .containsPattern("Throughput +[1-9]")
          .containsPattern("Write downtime +[1-9]")
          .doesNotContain("failed");
    }
    assertThat(pages.resolve("a.json"))
        .content(StandardCharsets.UTF_8)
        .contains("With --production", "Compaction runs", "--preset=registry", "--peer-cert-file");
    assertThat(processesWithItsData()).isEmpty();
    assertThat(data).isEmptyDirectory();
  }
}
