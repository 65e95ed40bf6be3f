package io.mooring.cli.process;

import io.mooring.base.Check;
import io.mooring.cli.cert.CertCommand;
import io.mooring.cli.training.TrainingLoad;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.VertxLoop;
import io.mooring.loadclient.ProductionSettings;
import io.mooring.member.RunningMember;
import io.mooring.member.datadir.Engines;
import io.mooring.net.tls.TlsProvider;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs a representative workload so that the JVM can record what it needs to start faster. The
 * launcher runs it once after each build, and keeps the AOT cache that the JVM writes on exit. It
 * holds the loaded classes, and profiles of the hot methods that let later JVMs compile them
 * immediately and optimize them well.
 *
 * <p>A few requests to one member per engine load most classes. Three members with mutual TLS then
 * serve normal traffic and full load, which covers leaders, followers, watches, leases and the
 * compatibility APIs. They are restarted to cover store recovery, and a warm-up covers client TLS
 * and authentication.
 *
 * <p>Meanwhile, a second JVM runs client commands and writes a much smaller archive for them.
 */
public final class JvmTraining {

  /** The hidden command that the second JVM runs. */
  public static final String CLIENT_COMMAND = "rehearse-client";

  /**
   * Bounds the training, during which the launcher holds a lock. Long enough for a run at the
   * lowest priority.
   */
  private static final long TIMEOUT_MS = TimeUnit.MINUTES.toMillis(10);

  private static final int MEMBERS = 3;

  private JvmTraining() {}

  /**
   * Runs the training.
   *
   * @param directory a missing or empty directory, which the caller deletes afterward
   * @param loadSeconds how long to run the cluster under load, or 0 to skip the cluster
   * @param clientJvm the command line of the second JVM, without program arguments, or an empty
   *     list to skip it
   * @param commands runs client commands against the member at the given URL
   * @param terminal see {@link MemberProcess#run}
   */
  public static void run(
      Path directory,
      int loadSeconds,
      List<String> clientJvm,
      Consumer<String> commands,
      PrintStream terminal) {
    CompletableFuture<Void> watchdog =
        CompletableFuture.runAsync(
            () -> Runtime.getRuntime().halt(1),
            CompletableFuture.delayedExecutor(TIMEOUT_MS, TimeUnit.MILLISECONDS));
    // Otherwise the members' threads would keep a failed training alive until the time limit.
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          terminal.println("JVM training failed: " + failure);
          Runtime.getRuntime().halt(1);
        });
    Engines engines = Engines.find();
    // Start a member process first, or Log4j would configure itself to log nothing. That member
    // then stays idle.
    NodeConfig first = config(engines, "--data-dir=" + directory.resolve("process"));
    MemberProcess.run(first, List.of(), terminal);
    CompletableFuture<Void> clientTraining =
        clientJvm.isEmpty()
            ? CompletableFuture.completedFuture(null)
            : CompletableFuture.runAsync(
                () -> trainClient(engines, directory.resolve("client"), clientJvm),
                JvmTraining::run);
    Vertx vertx = Vertx.vertx(VertxLoop.options());
    for (String engine : engines.names()) {
      NodeConfig config =
          config(engines, "--storage-engine=" + engine, "--data-dir=" + directory.resolve(engine));
      // The second startup finds existing data, so it loads different classes.
      for (int i = 0; i < 2; i++) {
        try (RunningMember node = start(config)) {
          sendRequests(vertx, node.clientPorts().get(0));
          commands.accept("http://127.0.0.1:" + node.clientPorts().get(0));
        }
      }
    }
    clientTraining.join();
    if (loadSeconds > 0) {
      runClusterUnderLoad(engines, directory, loadSeconds);
      RequestWarmUp.run("lmdb", TlsProvider.AUTO, RequestWarmUp.Length.TRAINING, () -> true);
    }
    BlockingFutures.await(vertx.close(), "closing");
    watchdog.cancel(false);
  }

  /** Runs the second JVM against a member that accepts both plaintext and TLS. */
  private static void trainClient(Engines engines, Path directory, List<String> clientJvm) {
    Path certificates = CertCommand.createForLoopback(directory.resolve("certs"));
    NodeConfig config =
        config(
            engines,
            "--storage-engine=memory",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:0,https://127.0.0.1:0",
            "--cert-file=" + certificates.resolve("server.crt"),
            "--key-file=" + certificates.resolve("server.key"),
            "--bcrypt-cost=4");
    try (RunningMember node = start(config)) {
      List<String> command = new ArrayList<>(clientJvm);
      command.add(CLIENT_COMMAND);
      command.add("http://127.0.0.1:" + node.clientPorts().get(0));
      command.add("https://127.0.0.1:" + node.clientPorts().get(1));
      command.add(certificates.toString());
      runProcess(command);
    }
  }

  private static RunningMember start(NodeConfig config) {
    return RunningMember.start(config, (where, cause) -> Runtime.getRuntime().halt(2));
  }

  private static NodeConfig config(Engines engines, String... flags) {
    return config(engines, List.of(), flags);
  }

  private static NodeConfig config(Engines engines, List<String> shared, String... flags) {
    String url = "http://127.0.0.1:0";
    List<String> all =
        new ArrayList<>(List.of("--listen-client-urls=" + url, "--advertise-client-urls=" + url));
    all.addAll(shared);
    all.addAll(List.of(flags));
    if (all.stream().noneMatch(flag -> flag.startsWith("--listen-peer-urls"))) {
      all.add("--listen-peer-urls=" + url);
    }
    CommandLineParser.Parsed parsed = CommandLineParser.parse(all.toArray(new String[0]));
    return NodeConfig.read(Settings.resolve(parsed.flags(), Map.of()), engines.names());
  }

  /** Runs three members under load, then restarts them with the resulting data. */
  private static void runClusterUnderLoad(Engines engines, Path directory, int seconds) {
    // Pick the client ports too: a listener on port 0 could take another listener's port.
    List<String> urls = freeLocalUrls(4 * MEMBERS);
    List<String> clients = urls.subList(3 * MEMBERS, 4 * MEMBERS);
    List<String> peers =
        urls.subList(0, MEMBERS).stream().map(url -> url.replace("http:", "https:")).toList();
    List<String> tls =
        new ProductionSettings(CertCommand.createForLoopback(directory.resolve("certs")))
            .peerFlags();
    List<String> eureka = urls.subList(MEMBERS, 2 * MEMBERS);
    List<String> consul = urls.subList(2 * MEMBERS, 3 * MEMBERS);
    String cluster =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> "m" + i + "=" + peers.get(i))
            .collect(Collectors.joining(","));
    List<NodeConfig> members =
        IntStream.range(0, MEMBERS)
            .mapToObj(i ->
                config(
                    engines,
                    tls,
                    "--name=m" + i,
                    "--storage-engine=" + (i == 0 ? "rocksdb" : "lmdb"),
                    "--engine-option=value-layout=" + (i < 2 ? "separate" : "auto"),
                    "--auto-compaction-retention=3s",
                    "--data-dir=" + directory.resolve("m" + i),
                    "--listen-client-urls=" + clients.get(i),
                    "--listen-peer-urls=" + peers.get(i),
                    "--initial-advertise-peer-urls=" + peers.get(i),
                    "--listen-eureka=" + eureka.get(i),
                    "--listen-consul=" + consul.get(i),
                    "--initial-cluster=" + cluster))
            .toList();
    runCluster(members, nodes -> runClients(nodes, seconds, eureka, consul));
    runCluster(members, nodes -> {});
  }

  private static void runCluster(List<NodeConfig> members, Consumer<List<RunningMember>> work) {
    List<CompletableFuture<RunningMember>> starting =
        members.stream()
            .map(config -> CompletableFuture.supplyAsync(() -> start(config), JvmTraining::run))
            .toList();
    List<RunningMember> nodes = starting.stream().map(CompletableFuture::join).toList();
    work.accept(nodes);
    List<CompletableFuture<Void>> closing =
        nodes.stream()
            .map(node -> CompletableFuture.runAsync(node::close, JvmTraining::run))
            .toList();
    closing.forEach(CompletableFuture::join);
  }

  private static void runClients(
      List<RunningMember> nodes, int seconds, List<String> eurekaUrls, List<String> consulUrls) {
    List<String> clientUrls =
        nodes.stream().map(node -> "http://127.0.0.1:" + node.clientPorts().get(0)).toList();
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1", // leave the CPUs to the members
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-cp",
            System.getProperty("java.class.path"),
            TrainingLoad.class.getName(),
            Integer.toString(seconds),
            String.join(",", clientUrls),
            String.join(",", eurekaUrls),
            String.join(",", consulUrls));
    runProcess(command);
  }

  private static void runProcess(List<String> command) {
    try {
      int status = new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue();
      Check.that(status == 0, "the JVM training clients failed", status);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start the JVM training clients", e);
    }
  }

  /**
   * Runs a task on a new thread, because members wait for each other during startup and shutdown.
   */
  private static void run(Runnable task) {
    new Thread(task, "training").start();
  }

  private static List<String> freeLocalUrls(int count) {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      List<String> urls =
          sockets.stream().map(socket -> "http://127.0.0.1:" + socket.getLocalPort()).toList();
      for (ServerSocket socket : sockets) {
        socket.close();
      }
      return urls;
    } catch (IOException e) {
      throw new UncheckedIOException("no free port", e);
    }
  }

  private static void sendRequests(Vertx vertx, int port) {
    try {
      TrainingLoad.loadClasses("http://127.0.0.1:" + port);
    } catch (IOException e) {
      throw new UncheckedIOException("a JVM training request failed", e);
    }
    HttpClient http = vertx.createHttpClient();
    for (String path : new String[] {"/health", "/metrics", "/version"}) {
      BlockingFutures.await(
          http.request(HttpMethod.GET, port, "127.0.0.1", path)
              .compose(HttpClientRequest::send)
              .compose(HttpClientResponse::body),
          path);
    }
    BlockingFutures.await(http.close(), "closing");
  }
}
