package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.RawClient;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members on machines with few or many cores, few file descriptors, and little direct memory. */
@Tag("capacity")
class MachinesIT {

  private static final int FILE_LIMIT = 1_024;
  private static final int MEBIBYTES = 40;
  private static final int LISTS_AT_ONCE = 200;
  private static final int TIMEOUT_MS = 120_000;

  private static final RangeRequest ALL =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFrom(new byte[1]))
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  @TempDir Path temp;

  @ParameterizedTest
  @CsvSource({
    "lmdb, 1", "lmdb, 64", "lmdb, 192",
    "rocksdb, 1", "rocksdb, 64", "rocksdb, 192",
    "memory, 1", "memory, 64", "memory, 192"
  })
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void aMemberWritesAndListsWhileClientsTakeAllConnections(String engine, int cores)
      throws IOException {
    Program program = withFileLimit(member(engine, "-XX:ActiveProcessorCount=" + cores));
    List<Socket> flood = new ArrayList<>();
    try (ServerCluster cluster = ServerCluster.start(temp, program, 1);
        RawClient client = new RawClient(cluster.clientPorts().get(0), TIMEOUT_MS)) {
      put(client, 1);
      connectUntilRefused(cluster.clientPorts().get(0), flood);
      assertThat(flood).as(cluster.output(0)).hasSizeGreaterThan(FILE_LIMIT / 4);
      int twoStores = engine.equals("rocksdb") ? FILE_LIMIT / 4 : 0;
      assertThat(new File("/proc/" + cluster.process(0).pid() + "/fd").list())
          .hasSizeLessThan(FILE_LIMIT - twoStores - 50);

      put(client, MEBIBYTES); // the log needs further segments
      for (int burst = 0; burst < 3; burst++) {
        List<CompletableFuture<Void>> lists =
            IntStream.range(0, LISTS_AT_ONCE)
                .mapToObj(i -> CompletableFuture.runAsync(() -> listKeys(client), MachinesIT::run))
                .toList();
        lists.forEach(CompletableFuture::join);
      }
      put(client, 1);
      assertThat(cluster.output(0)).doesNotContain("ERROR", "Too many open files");
    } finally {
      for (Socket socket : flood) {
        socket.close();
      }
    }
  }

  /** The young generation is so large that no collection frees direct memory by chance. */
  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  void noDirectMemoryWaitsForTheCollector(String engine) {
    Program program = member(engine, "-Xms1g", "-Xmx1g", "-Xmn768m", "-XX:ActiveProcessorCount=2");
    try (ServerCluster cluster = ServerCluster.start(temp, program, 1)) {
      try (RawClient client = new RawClient(cluster.clientPorts().get(0), TIMEOUT_MS)) {
        put(client, MEBIBYTES);
      }
      cluster.sigterm(0); // from now on the values come from the store, not from the heap
      cluster.restart(0);
      cluster.awaitLeader();
      try (RawClient client = new RawClient(cluster.clientPorts().get(0), TIMEOUT_MS);
          RawClient impatient = new RawClient(cluster.clientPorts().get(0), 20)) {
        for (int i = 0; i < 100; i++) {
          listKeys(client);
          // Its deadline passes while the reply is built or sent.
          impatient.call("etcdserverpb.KV/Range", ALL, RangeResponse.getDefaultInstance());
        }
        put(client, 1);
      }
      assertThat(cluster.output(0)).doesNotContain("ERROR", "OutOfMemoryError");
    }
  }

  private static Program member(String engine, String... jvmFlags) {
    return Program.mooring(engine)
        .withJvmFlags("-XX:+DisableExplicitGC", "-XX:MaxDirectMemorySize=128m")
        .withJvmFlags(jvmFlags);
  }

  private static Program withFileLimit(Program program) {
    List<String> command =
        new ArrayList<>(List.of("sh", "-c", "ulimit -n " + FILE_LIMIT + " && exec \"$@\"", "sh"));
    command.addAll(program.command());
    return new Program(program.name(), command);
  }

  private static void connectUntilRefused(int port, List<Socket> open) throws IOException {
    byte[] request = "GET /version HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.UTF_8);
    boolean answered = true;
    while (answered) {
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      open.add(socket);
      socket.setSoTimeout(TIMEOUT_MS);
      try {
        socket.getOutputStream().write(request);
        answered = socket.getInputStream().read() >= 0;
      } catch (SocketException reset) {
        answered = false;
      }
    }
  }

  private static void put(RawClient client, int mebibytes) {
    for (int i = 0; i < mebibytes; i++) {
      assertThat(SmallDisk.putMebibyte(client, i).getCode()).isEqualTo(Status.Code.OK);
    }
  }

  private static void listKeys(RawClient client) {
    RangeRequest keys = ALL.toBuilder().setKeysOnly(true).build();
    RangeResponse listed =
        client.call("etcdserverpb.KV/Range", keys, RangeResponse.getDefaultInstance()).value();
    assertThat(listed.getKvsCount()).isEqualTo(MEBIBYTES);
  }

  private static void run(Runnable task) {
    new Thread(task).start();
  }
}
