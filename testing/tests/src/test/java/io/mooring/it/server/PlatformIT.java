package io.mooring.it.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One store through all that depends on the system and on native code. {@code .ci/platforms} also
 * runs this with a Java for another processor in the property {@code platform.java}.
 */
@Tag("gate")
class PlatformIT {

  private static final int COMMAND_LIMIT_SECONDS = 300;

  @TempDir Path temp;

  private final int port = Tools.freePort();
  private final String url = ServerProcess.url(port);
  private final JsonClient client = new JsonClient(port);
  private final List<String> keys = new ArrayList<>();

  @Test
  void eachEngineKeepsTheKeysThroughKillBackupRestoreAndConversion() throws IOException {
    Path data = temp.resolve("new data");
    for (String engine : List.of("lmdb", "rocksdb", "memory")) {
      try (ServerProcess member = start(data, engine)) {
        client.put(engine, valueOf(engine), 0);
        keys.add(engine);
        member.kill9();
      }

      String backup = temp.resolve(engine + ".db").toString();
      try (ServerProcess restarted = start(data, engine)) {
        run("snapshot", "save", backup, "--endpoints=" + url);
      }
      data = temp.resolve("restored " + engine);
      run("snapshot", "restore", backup, "--data-dir=" + data, "--storage-engine=" + engine);
    }
    start(data, "lmdb").close();
  }

  /** Starts a member, which converts the store of another engine, and checks all keys. */
  private ServerProcess start(Path data, String engine) throws IOException {
    ServerProcess member =
        launch(
                "--data-dir=" + data,
                "--storage-engine=" + engine,
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=" + ServerProcess.url(Tools.freePort()))
            .whenReady("ready to serve client requests");
    try (Stream<Path> files = Files.list(data.resolve("member"))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .filteredOn(name -> name.startsWith("engine-"))
          .hasSize(1);
      assertThat(data.resolve("member/FORMAT")).content().contains("engine=" + engine + "\n");
      for (String key : keys) {
        assertThat(client.rpc("kv/range", JsonClient.key(key)).encode())
            .contains(JsonClient.base64(valueOf(key)));
      }
      return member;
    } catch (IOException | RuntimeException | AssertionError e) {
      member.close();
      throw e;
    }
  }

  /** Larger than a page of LMDB on any system. */
  private static String valueOf(String key) {
    return key.repeat(5_000);
  }

  private void run(String... arguments) {
    try (ServerProcess command = launch(arguments)) {
      assertThat(command.awaitEnd(COMMAND_LIMIT_SECONDS)).as(command.output()).isZero();
    }
  }

  private ServerProcess launch(String... arguments) {
    List<String> command = new ArrayList<>(ServerProcess.jvm());
    command.set(0, System.getProperty("platform.java", command.get(0)));
    command.addAll(List.of("-jar", ServerProcess.jar().toString()));
    command.addAll(List.of(arguments));
    return ServerProcess.run(command, Map.of(), port);
  }
}
