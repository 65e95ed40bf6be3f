package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.Check;
import io.mooring.base.StartupException;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.datadir.Engines;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts that fail or are aborted must leave nothing open. */
class MemberStartupTest {

  @TempDir private Path directory;
  private final AtomicReference<Throwable> fault = new AtomicReference<>();

  /** The second start in the same directory shows that the first one has closed everything. */
  @Test
  @Timeout(120)
  void aStartThatWaitsForAQuorumCanBeAborted() throws Exception {
    NodeConfig config = oneOfThree();
    for (int i = 0; i < 2; i++) {
      AtomicReference<Throwable> outcome = new AtomicReference<>();
      AtomicReference<Runnable> abort = new AtomicReference<>();
      CountDownLatch checked = new CountDownLatch(1);
      Thread start =
          new Thread(() -> {
            try {
              RunningMember.start(
                  config,
                  (where, cause) -> fault.set(cause),
                  how -> {
                    abort.set(how);
                    checked.countDown();
                  },
                  () -> {});
            } catch (RuntimeException e) {
              outcome.set(e);
            }
          });
      start.start();
      checked.await();
      Check.present(abort.get(), "no way to end the start").run();
      start.join();
      assertThat(outcome.get())
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("startup aborted");
    }
    assertThat(fault.get()).isNull();
  }

  @Test
  @Timeout(120)
  void aStartThatFailsAfterOpeningTheStorageClosesIt() throws Exception {
    NodeConfig config = oneOfThree();
    String host = "127.0.0.1";
    int peerPort = config.urls().listenPeer().get(0).getPort();
    for (int i = 0; i < 2; i++) {
      List<ServerSocket> taken = new ArrayList<>();
      assertThatThrownBy(() ->
              RunningMember.start(
                  config,
                  (where, cause) -> fault.set(cause),
                  abort -> taken.add(bound(host, peerPort)),
                  () -> {}))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("cannot listen");
      for (ServerSocket socket : taken) {
        socket.close();
      }
    }
    assertThat(fault.get()).isNull();
  }

  @Test
  @Timeout(120)
  void aHostThatThrowsDuringTheStartLeavesTheDirectoryUnlocked() {
    NodeConfig config = oneOfThree();
    Consumer<Runnable> refuses =
        abort -> {
          throw new StartupException("the host refuses");
        };
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> RunningMember.start(config, (where, cause) -> {}, refuses, () -> {}))
          .hasMessage("the host refuses");
    }
  }

  @Test
  void oneAddressForTwoPurposesIsRefusedWithTheReason() {
    String address = url();
    assertThatThrownBy(
            () -> RunningMember.start(oneOfThree(address, address), (where, cause) -> {}))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("listen-peer-urls: " + address)
        .hasMessageContaining("another URL uses the same address");
  }

  private NodeConfig oneOfThree() {
    return oneOfThree(url(), url());
  }

  private NodeConfig oneOfThree(String client, String peer) {
    List<String> args =
        List.of(
            "--name=one",
            "--data-dir=" + directory.resolve("data"),
            "--storage-engine=memory",
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=one=" + peer + ",two=" + url() + ",three=" + url());
    Settings settings =
        Settings.resolve(CommandLineParser.parse(args.toArray(String[]::new)).flags(), Map.of());
    return NodeConfig.read(settings, Engines.find().names());
  }

  private static String url() {
    return "http://127.0.0.1:" + Tools.freePort();
  }

  private static ServerSocket bound(String host, int port) {
    try {
      return new ServerSocket(port, 1, InetAddress.getByName(host));
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
