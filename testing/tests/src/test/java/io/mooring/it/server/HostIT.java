package io.mooring.it.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.cli.process.NotifySocket;
import io.mooring.it.ServerProcess;
import io.mooring.it.SmallDisk;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts members on hosts that are unlike a developer's: hardened, cluttered or unsupported. */
@Tag("gate")
class HostIT {

  private static final String READY = "ready to serve client requests";

  @TempDir Path temp;

  @Test
  void servesAndNotifiesSystemdWhereTheTemporaryDirectoryIsNoexec() throws Exception {
    Path tmp = Files.createDirectory(temp.resolve("tmp"));
    assumeTrue(SmallDisk.canMount(tmp), "SKIPPED no mounts of one's own here");
    List<String> command = SmallDisk.around(tmp, "8m,noexec", member("-Djava.io.tmpdir=" + tmp));
    String address = "@mooring-noexec/" + ProcessHandle.current().pid();
    try (NotifySocket systemd = new NotifySocket(address);
        ServerProcess server = ServerProcess.run(command, Map.of("NOTIFY_SOCKET", address), 0)) {
      server.awaitOutput(READY);
      Awaitility.await()
          .untilAsserted(() -> assertThat(systemd.received()).containsExactly("READY=1"));
      Awaitility.await().untilAsserted(() -> assertThat(files()).containsOnly("tmp", "data"));
    }
  }

  @Test
  void servesWithoutATemporaryDirectory() {
    List<String> command = member("-Djava.io.tmpdir=/dev/null/tmp");
    try (ServerProcess server = ServerProcess.run(command, Map.of(), 0)) {
      server.awaitOutput(READY);
      Awaitility.await().untilAsserted(() -> assertThat(files()).containsOnly("data"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb"})
  void anEngineThatCannotLoadSaysWhatItNeeds(String engine) {
    List<String> command = member("-Dos.arch=s390x");
    command.add("--storage-engine=" + engine);
    try (ServerProcess server = ServerProcess.run(command, Map.of(), 0)) {
      assertThat(server.awaitEnd()).as(server.output()).isEqualTo(1);
      assertThat(server.output().strip())
          .hasLineCount(1)
          .contains(engine + " cannot load its native library on Linux/s390x", "musl", "memory");
    }
    command.set(command.size() - 1, "--storage-engine=memory");
    try (ServerProcess server = ServerProcess.run(command, Map.of(), 0)) {
      server.awaitOutput(READY);
    }
  }

  @Test
  void everyLineOfAStartIsPrinted() {
    Map<String, String> unknown = new HashMap<>();
    for (int i = 0; i < 50; i++) {
      unknown.put("ETCD_X" + i, "1");
    }
    try (ServerProcess server = ServerProcess.run(member(), unknown, 0)) {
      server.awaitOutput(READY);
      unknown.keySet().forEach(name -> assertThat(server.output()).contains(name + " "));
    }
  }

  private List<String> member(String... jvmFlags) {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(command.indexOf("-jar"), List.of(jvmFlags));
    String client = ServerProcess.url(Tools.freePort());
    command.addAll(
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort())));
    return command;
  }

  private List<String> files() throws IOException {
    try (Stream<Path> files = Files.list(temp)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }
}
