package io.mooring.cli.cluster;

import io.mooring.api.os.TemporaryDirectory;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.StartException;
import io.mooring.cli.process.Logging;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.console.ConsoleUrl;
import io.mooring.member.FatalReason;
import io.mooring.member.RunningMember;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.Engines;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.logging.log4j.LogManager;
import org.slf4j.LoggerFactory;

/**
 * The cluster of {@code mooring demo}, inside this JVM, with a service registry that changes all
 * the time, so that there is something to read and to watch. Its data is deleted at the end.
 */
final class Demo implements AutoCloseable {

  private static final long LIMIT_SECONDS = 60;
  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");

  private final TemporaryDirectory directory;
  private final LocalCluster cluster;
  private final Services services;
  private final List<RunningMember> nodes = new CopyOnWriteArrayList<>();

  /** Aborts the starts of the other members, which might wait for a majority in vain. */
  private final CompletableFuture<StartException> firstFailure = new CompletableFuture<>();

  private Demo(TemporaryDirectory directory, LocalCluster cluster) {
    this.directory = directory;
    this.cluster = cluster;
    this.services = new Services(cluster.endpoints());
  }

  /**
   * Starts the demo, which runs until it is closed.
   *
   * @throws StartException when a member cannot start; nothing is left open
   */
  static Demo start(ClusterOptions options, PrintStream out) {
    TemporaryDirectory directory = temporary();
    LocalCluster cluster;
    MemberConfigs configs;
    try {
      cluster = cluster(options, directory.path(), ENGINES);
      configs = MemberConfigs.of(cluster, Map.of());
      // Before Vert.x and the engines exist, which log.
      configs.all().forEach(config -> Logging.install(config.logs()));
      if (!options.namesEngines()) {
        List<String> usable = usableEngines(directory.path());
        cluster = cluster(options, directory.path(), usable);
        configs = MemberConfigs.of(cluster, Map.of());
      }
      cluster.members().forEach(configs::checkPorts);
    } catch (RuntimeException e) {
      delete(directory);
      throw e;
    }
    Demo demo = new Demo(directory, cluster);
    try {
      demo.run(configs, out);
      return demo;
    } catch (RuntimeException e) {
      demo.exit();
      throw e;
    }
  }

  /** Closes the demo, and writes the queued lines of the log, before the process ends. */
  void exit() {
    close();
    LogManager.shutdown();
  }

  private static LocalCluster cluster(
      ClusterOptions options, Path directory, List<String> engines) {
    LocalCluster wanted = options.cluster(directory, engines);
    Stream<String> own =
        Stream.of(
            "--log-level=error",
            "--preset=registry",
            "--auto-compaction-retention=10m",
            Databases.FLAG);
    return wanted.withFlags(Stream.concat(own, wanted.flags().stream()).toList());
  }

  /** Returns the engines that can open a store here. Two of them need native code. */
  private static List<String> usableEngines(Path directory) {
    List<String> usable = new ArrayList<>();
    for (String name : ENGINES) {
      try (TemporaryDirectory store = TemporaryDirectory.create(directory, name)) {
        new ConfiguredEngine(Engines.find().provider(name), Map.of(), false)
            .open(EngineConfig.of(store.path(), failure -> {}, new PinRegistry()))
            .close();
        usable.add(name);
      } catch (EngineException e) {
        LoggerFactory.getLogger(Demo.class)
            .info("continuing without the {} engine: {}", name, e.getMessage());
      } catch (IOException e) {
        throw new StartException("demo: " + directory + ": " + e.getMessage());
      }
    }
    return usable;
  }

  /** Stops the cluster and deletes its data. Blocks. */
  @Override
  public void close() {
    services.close();
    List<CompletableFuture<Void>> closing =
        nodes.stream().map(node -> CompletableFuture.runAsync(node::close, Demo::thread)).toList();
    nodes.clear();
    closing.forEach(Demo::get);
    delete(directory);
  }

  private void run(MemberConfigs configs, PrintStream out) {
    get(
        CompletableFuture.allOf(
            configs.all().stream()
                .map(config -> CompletableFuture.runAsync(() -> start(config), Demo::thread))
                .toArray(CompletableFuture<?>[]::new)));
    if (firstFailure.isDone()) {
      throw firstFailure.join();
    }
    services.start();
    out.printf(
        "Started a %s-member demo cluster (%s) with sample services.%n",
        nodes.size(), String.join(", ", cluster.engines()));
    out.println();
    ConsoleUrl.of(configs.all().get(0)).ifPresent(url -> out.printf("Console: %s%n%n", url));
    configs.dnsAddresses().ifPresent(addresses -> out.printf("DNS: %s%n%n", addresses));
    out.println(command("status"));
    out.println(command("services"));
    out.println(command("services --namespace test"));
    out.println(command("watch --prefix /services/"));
    out.println();
    out.println("To use etcdctl in this shell:");
    out.println();
    out.print(cluster.shellLines());
    out.println();
    out.println("Press Ctrl-C to stop the cluster and delete its data.");
  }

  /** The members end together, so a command needs only the first. */
  private String command(String words) {
    return "mooring "
        + words
        + (cluster.portOffset() == 0 ? "" : " --endpoints " + cluster.member(1).clientUrl());
  }

  private void start(NodeConfig config) {
    try {
      nodes.add(RunningMember.start(config, Demo::fatal, this::abortAtFailure, () -> {}));
    } catch (RuntimeException e) {
      Object cause =
          e instanceof StartException || e instanceof ConfigException ? e.getMessage() : e;
      firstFailure.complete(new StartException("demo: " + config.name() + ": " + cause));
    }
  }

  private void abortAtFailure(Runnable abort) {
    CompletableFuture<Void> unused = firstFailure.thenRun(abort);
  }

  /** Runs a task on a thread of its own: members wait for each other when they start and stop. */
  private static void thread(Runnable task) {
    new Thread(task, "demo").start();
  }

  private static void fatal(String where, Throwable cause) {
    try {
      LoggerFactory.getLogger(Demo.class)
          .error("stopping member after a fatal error: {}", FatalReason.of(where, cause).text());
      LogManager.shutdown(); // writes what is queued
    } finally {
      Runtime.getRuntime().halt(2);
    }
  }

  private static TemporaryDirectory temporary() {
    try {
      return TemporaryDirectory.create("mooring-demo");
    } catch (IOException e) {
      throw new StartException("demo: cannot create a temporary directory: " + e.getMessage());
    }
  }

  private static void delete(TemporaryDirectory directory) {
    try {
      directory.close();
    } catch (IOException e) {
      throw new StartException(
          "demo: " + directory.path() + " could not be deleted: " + e.getMessage());
    }
  }

  private static void get(CompletableFuture<?> future) {
    try {
      future.get(LIMIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof StartException known
          ? known
          : new StartException("demo: " + e.getCause());
    } catch (TimeoutException e) {
      throw new StartException("demo: timed out after " + LIMIT_SECONDS + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("demo: interrupted");
    }
  }
}
