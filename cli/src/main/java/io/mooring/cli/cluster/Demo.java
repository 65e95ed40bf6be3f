package io.mooring.cli.cluster;

import io.mooring.base.StartException;
import io.mooring.base.TemporaryDirectory;
import io.mooring.cli.process.Logging;
import io.mooring.cli.process.Program;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.console.ConsoleUrl;
import io.mooring.member.Node;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * The cluster of {@code mooring demo}, inside this JVM, with a service registry that changes all
 * the time, so that there is something to read and to watch. Its data is deleted at the end.
 */
final class Demo implements AutoCloseable {

  private static final long LIMIT_SECONDS = 60;

  private final TemporaryDirectory directory;
  private final LocalCluster cluster;
  private final Services services;
  private final List<Node> nodes = new CopyOnWriteArrayList<>();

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
    LocalCluster wanted = options.cluster(Path.of(""));
    Set<String> engines = Program.engineNames();
    TemporaryDirectory directory = temporary();
    LocalCluster cluster =
        new LocalCluster(
            directory.path(),
            wanted.engines(),
            wanted.portOffset(),
            Stream.concat(Stream.of("--log-level=error"), wanted.flags().stream()).toList());
    List<NodeConfig> configs;
    try {
      configs = cluster.members().stream().map(member -> config(cluster, member, engines)).toList();
      // Before Vert.x exists, which logs.
      configs.forEach(config -> Logging.install(config.logs()));
    } catch (RuntimeException e) {
      delete(directory);
      throw e;
    }
    Demo demo = new Demo(directory, cluster);
    try {
      demo.run(configs, out);
      return demo;
    } catch (RuntimeException e) {
      demo.close();
      throw e;
    }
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

  private void run(List<NodeConfig> configs, PrintStream out) {
    List<CompletableFuture<Boolean>> starting =
        configs.stream()
            .map(config -> CompletableFuture.supplyAsync(() -> start(config), Demo::thread))
            .toList();
    get(CompletableFuture.allOf(starting.toArray(new CompletableFuture<?>[0])));
    services.start();
    out.println("A cluster of " + nodes.size() + ", inside this process, with a registry in use:");
    out.println();
    ConsoleUrl.of(configs.get(0)).ifPresent(url -> out.printf("Its console: %s%n%n", url));
    out.println(cluster.command("status"));
    out.println(cluster.command("services"));
    out.println(cluster.command("watch --prefix /services/"));
    out.println();
    out.println("For etcdctl:");
    out.println();
    out.print(cluster.shellLines());
    out.println();
    out.println("Ctrl-C ends it, and nothing is left behind.");
  }

  private static NodeConfig config(LocalCluster cluster, LocalMember member, Set<String> engines) {
    CommandLineParser.Parsed parsed =
        CommandLineParser.parse(cluster.arguments(member).toArray(new String[0]));
    return NodeConfig.read(Settings.resolve(parsed.flags(), Map.of()), engines);
  }

  private boolean start(NodeConfig config) {
    return nodes.add(Node.start(config, Demo::fatal));
  }

  /** Runs a task on a thread of its own: members wait for each other when they start and stop. */
  private static void thread(Runnable task) {
    new Thread(task, "demo").start();
  }

  private static void fatal(String where, Throwable cause) {
    Runtime.getRuntime().halt(2);
  }

  private static TemporaryDirectory temporary() {
    try {
      return TemporaryDirectory.create("mooring-demo");
    } catch (IOException e) {
      throw new StartException("demo: no temporary directory: " + e.getMessage());
    }
  }

  private static void delete(TemporaryDirectory directory) {
    try {
      directory.close();
    } catch (IOException e) {
      throw new StartException("demo: " + directory.path() + " stays behind: " + e.getMessage());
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
      throw new StartException("demo: not done within " + LIMIT_SECONDS + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("demo: interrupted");
    }
  }
}
