package io.mooring.it.damage;

import io.mooring.base.StartupException;
import io.mooring.it.ServerProcess;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/**
 * A member that is started again whenever it has stopped. It runs inside this JVM, which is many
 * times cheaper, unless native code may crash on its files.
 */
final class SupervisedMember {

  final String engine;
  final Path dataDir;
  final String peerUrl = ServerProcess.url(Tools.freePort());
  private final int clientPort = Tools.freePort();
  final RawClient client = new RawClient(clientPort, 3_000);
  private final Map<String, String> flags = new HashMap<>();

  /** Why it has stopped by itself, each time. */
  final List<String> exits = new CopyOnWriteArrayList<>();

  private ControlledMember embedded;
  private CompletableFuture<Void> starting;
  private ServerProcess process;

  SupervisedMember(String engine, Path parent) {
    this.engine = engine;
    this.dataDir = parent.resolve(engine);
    flags.put("name", engine);
    flags.put("storage-engine", engine);
    flags.put("data-dir", dataDir.toString());
    flags.put("listen-client-urls", ServerProcess.url(clientPort));
    flags.put("advertise-client-urls", ServerProcess.url(clientPort));
    flags.put("listen-peer-urls", peerUrl);
    flags.put("initial-advertise-peer-urls", peerUrl);
    flags.put("initial-cluster-state", "auto");
    flags.put("heartbeat-interval", "50");
    flags.put("election-timeout", "250");
    flags.put("unsafe-no-fsync", "true");
  }

  void found(List<SupervisedMember> founders) {
    flags.put(
        "initial-cluster",
        founders.stream().map(it -> it.engine + "=" + it.peerUrl).collect(Collectors.joining(",")));
    start();
  }

  void start() {
    embedded = new ControlledMember(flags, 128 << 20, 1, engine, fault -> {});
    starting = embedded.start();
  }

  void startAsProcess() {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(1, "-XX:ErrorFile=" + dataDir.resolveSibling("crash-%p.log"));
    command.add(1, "-XX:-CreateCoredumpOnCrash");
    flags.forEach((name, value) -> command.add("--" + name + "=" + value));
    process = ServerProcess.run(command, Map.of(), clientPort);
  }

  /** Restarts it if it has stopped by itself. */
  void supervise() {
    if (process != null && !process.isAlive()) {
      exits.add(process.output());
    } else if (embedded != null && starting.isDone() && !embedded.isRunning()) {
      exits.add(
          starting
              .handle((served, refusal) -> refusal == null ? "a fatal fault" : refusal.toString())
              .join());
    } else {
      client.connectSoon();
      return;
    }
    stop();
    start();
  }

  /** Stops it. A process is killed. */
  void stop() {
    if (process != null) {
      process.kill9();
      process.close();
      process = null;
    }
    if (embedded != null) {
      try {
        embedded.close();
      } catch (StartupException metDamageWhileClosing) {
        exits.add(metDamageWhileClosing.getMessage());
      }
      embedded = null;
    }
  }
}
