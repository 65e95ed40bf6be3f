package io.mooring.cli.cluster;

import io.mooring.api.os.TemporaryDirectory;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.StartupException;
import io.mooring.cli.command.UsageException;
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
 * The in-process cluster of {@code mooring demo}. Its service registry changes continuously, so
 * there is always something to read and watch. Its data is deleted on exit.
 */
final class Demo implements AutoCloseable {

  private static final long TIMEOUT_SECONDS = 60;
  private static final int PORT_OFFSET_STEP = 100;
  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");

  /** The members' region, followed by the read replicas'. */
  private static final List<String> REGIONS = List.of("eu", "us");

  private final TemporaryDirectory directory;
  private final LocalCluster cluster;
  private final DemoServices services;
  private final List<RunningMember> members = new CopyOnWriteArrayList<>();

  /**
   * The first startup failure. It aborts the startup of the other members, which might otherwise
   * wait for a quorum that never forms.
   */
  private final CompletableFuture<StartupException> firstFailure = new CompletableFuture<>();

  private Demo(TemporaryDirectory directory, LocalCluster cluster, boolean regions) {
    this.directory = directory;
    this.cluster = cluster;
    this.services = new DemoServices(cluster.endpoints(), regions ? REGIONS : List.of());
  }

  /**
   * Starts the demo, which runs until it is closed.
   *
   * @throws StartupException if a member cannot start; all resources are released first
   */
  static Demo start(ClusterOptions options, int readReplicas, boolean regions, PrintStream out) {
    TemporaryDirectory directory = createTemporaryDirectory();
    LocalCluster cluster;
    MemberConfigs configs;
    try {
      cluster = cluster(options, directory.path(), ENGINES);
      if (cluster.engines().size() + readReplicas > LocalCluster.MAX_MEMBERS) {
        throw UsageException.invalid(
            "read-replicas: the demo runs at most %s members and read replicas in total"
                .formatted(LocalCluster.MAX_MEMBERS));
      }
      configs = MemberConfigs.of(cluster, readReplicas, Map.of());
      // Configure logging before Vert.x and the engines are loaded, because they log.
      configs.all().forEach(config -> Logging.install(config.logs()));
      if (!options.specifiesEngines()) {
        List<String> usable = usableEngines(directory.path());
        cluster = cluster(options, directory.path(), usable);
      }
      int maxOffset =
          options.specifiesPortOffset() ? cluster.portOffset() : LocalCluster.MAX_PORT_OFFSET;
      cluster = onFreePorts(cluster, readReplicas, maxOffset);
      configs =
          regions
              ? inTwoRegions(cluster, readReplicas)
              : MemberConfigs.of(cluster, readReplicas, Map.of());
    } catch (RuntimeException e) {
      delete(directory);
      throw e;
    }
    if (!options.specifiesPortOffset() && cluster.portOffset() != 0) {
      out.printf("The default ports are in use; using --port-offset %s.%n", cluster.portOffset());
    }
    Demo demo = new Demo(directory, cluster, regions);
    try {
      demo.run(configs, out);
      return demo;
    } catch (RuntimeException e) {
      demo.exit();
      throw e;
    }
  }

  /** Closes the demo and flushes the log before the process exits. */
  void exit() {
    close();
    LogManager.shutdown();
  }

  private static LocalCluster cluster(
      ClusterOptions options, Path directory, List<String> engines) {
    LocalCluster requested = options.cluster(directory, engines);
    Stream<String> demoFlags =
        Stream.of(
            "--log-level=error",
            "--preset=registry",
            "--auto-compaction-retention=10m",
            DemoDatabases.ALLOW_PROBES_FLAG);
    return requested.withFlags(Stream.concat(demoFlags, requested.flags().stream()).toList());
  }

  private static MemberConfigs inTwoRegions(LocalCluster cluster, int readReplicas) {
    if (!MemberConfigs.of(cluster, Map.of()).all().getFirst().region().isEmpty()) {
      throw UsageException.invalid("regions: the demo names its regions, so omit --region");
    }
    List<NodeConfig> all =
        new ArrayList<>(
            MemberConfigs.of(cluster, Map.of("MOORING_REGION", REGIONS.getFirst())).all());
    MemberConfigs.of(cluster, readReplicas, Map.of("MOORING_REGION", REGIONS.getLast()))
        .all()
        .stream()
        .skip(all.size())
        .forEach(all::add);
    return new MemberConfigs(all);
  }

  /**
   * Raises a cluster's port offset until all of its ports are free.
   *
   * @throws StartupException if a port is still in use at {@code maxOffset}
   */
  static LocalCluster onFreePorts(LocalCluster requested, int readReplicas, int maxOffset) {
    for (int offset = requested.portOffset(); ; offset += PORT_OFFSET_STEP) {
      LocalCluster cluster =
          new LocalCluster(requested.directory(), requested.engines(), offset, requested.flags());
      try {
        MemberConfigs configs = MemberConfigs.of(cluster, readReplicas, Map.of());
        cluster.members().forEach(configs::checkPorts);
        cluster.readReplicas(readReplicas).forEach(configs::checkPorts);
        return cluster;
      } catch (StartupException e) {
        if (offset + PORT_OFFSET_STEP > maxOffset) {
          throw e;
        }
      }
    }
  }

  /** Returns the engines that can open a store on this machine. Two of them require native code. */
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
        throw new StartupException("demo: " + directory + ": " + e.getMessage());
      }
    }
    return usable;
  }

  /** Stops the cluster and deletes its data. Blocks. */
  @Override
  public void close() {
    services.close();
    List<CompletableFuture<Void>> closing =
        members.stream()
            .map(node -> CompletableFuture.runAsync(node::close, Demo::runOnNewThread))
            .toList();
    members.clear();
    closing.forEach(Demo::await);
    delete(directory);
  }

  private void startAll(List<NodeConfig> configs) {
    await(
        CompletableFuture.allOf(
            configs.stream()
                .map(
                    config -> CompletableFuture.runAsync(() -> start(config), Demo::runOnNewThread))
                .toArray(CompletableFuture<?>[]::new)));
    if (firstFailure.isDone()) {
      throw firstFailure.join();
    }
  }

  private void run(MemberConfigs configs, PrintStream out) {
    int memberCount = cluster.engines().size();
    List<NodeConfig> replicas = configs.all().subList(memberCount, configs.all().size());
    startAll(configs.all().subList(0, memberCount));
    startAll(replicas);
    services.start();
    out.printf(
        "Started a %s-member demo cluster (%s) with sample services.%n",
        memberCount, String.join(", ", cluster.engines()));
    replicas.forEach(
        it -> out.printf("Read replica %s: %s%n", it.name(), it.urls().advertiseClient().get(0)));
    if (!services.regions().isEmpty()) {
      out.printf(
          "Regions: %s (members), %s (read replicas)%n", REGIONS.getFirst(), REGIONS.getLast());
    }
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
    out.print(cluster.etcdctlShellSetup());
    out.println();
    out.println("Press Ctrl-C to stop the cluster and delete its data.");
  }

  /** Returns an example command line. One endpoint is enough, because all members stop together. */
  private String command(String words) {
    return "mooring "
        + words
        + (cluster.portOffset() == 0 ? "" : " --endpoints " + cluster.member(1).clientUrl());
  }

  private void start(NodeConfig config) {
    try {
      members.add(RunningMember.start(config, Demo::onFatalError, this::abortOnFailure, () -> {}));
    } catch (RuntimeException e) {
      Object cause =
          e instanceof StartupException || e instanceof ConfigException ? e.getMessage() : e;
      firstFailure.complete(new StartupException("demo: " + config.name() + ": " + cause));
    }
  }

  private void abortOnFailure(Runnable abort) {
    CompletableFuture<Void> _ = firstFailure.thenRun(abort);
  }

  /**
   * Runs a task on a new thread, because members wait for each other during startup and shutdown.
   */
  private static void runOnNewThread(Runnable task) {
    new Thread(task, "demo").start();
  }

  private static void onFatalError(String where, Throwable cause) {
    try {
      LoggerFactory.getLogger(Demo.class)
          .error("stopping member after a fatal error: {}", FatalReason.of(where, cause).text());
      LogManager.shutdown(); // flushes queued log messages
    } finally {
      Runtime.getRuntime().halt(2);
    }
  }

  private static TemporaryDirectory createTemporaryDirectory() {
    try {
      return TemporaryDirectory.create("mooring-demo");
    } catch (IOException e) {
      throw new StartupException("demo: cannot create a temporary directory: " + e.getMessage());
    }
  }

  private static void delete(TemporaryDirectory directory) {
    try {
      directory.close();
    } catch (IOException e) {
      throw new StartupException(
          "demo: " + directory.path() + " could not be deleted: " + e.getMessage());
    }
  }

  private static void await(CompletableFuture<?> future) {
    try {
      future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof StartupException startupError
          ? startupError
          : new StartupException("demo: " + e.getCause());
    } catch (TimeoutException e) {
      throw new StartupException("demo: timed out after " + TIMEOUT_SECONDS + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("demo: interrupted");
    }
  }
}
