package io.mooring.bench;

import io.mooring.api.error.EtcdError;
import io.mooring.api.os.OperatingSystem;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.options.EngineChoice;
import io.mooring.bench.options.HostApplication;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.ExternalServer;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.Target;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Starts the targets of one step, loads their keys, and removes them when closed. If a target
 * fails, the results record the cause and the other targets continue.
 */
final class Targets implements AutoCloseable {

  /** The name of the {@code --against} target. */
  static final String ETCD = "etcd";

  /** Message prefix of the only failure that can be attributed to the engine with certainty. */
  static final String TOO_LARGE = "the store is too large for this engine";

  private static final String EXTERNAL_SERVER = "server";

  /** Mooring has no quota by default, whereas etcd would reject writes at 2 GiB. */
  private static final long ETCD_QUOTA_BYTES = 64L << 30;

  /** The default value of {@code --max-request-bytes}. */
  private static final int DEFAULT_MAX_REQUEST_BYTES = 1_572_864;

  private static final int REQUEST_OVERHEAD_BYTES = 64 << 10;

  /**
   * A member raises NOSPACE before the disk is full. If this much is free in addition to the
   * store's size, the disk was not the cause.
   */
  private static final long DISK_RESERVE_BYTES = 1L << 30;

  @FunctionalInterface
  private interface Starter {
    Target start() throws IOException;
  }

  private final Plan plan;
  private final WorkloadContext context;
  private final HostApplication application;
  private final GrpcConnector connector;
  private final InterruptHandler interruptHandler;
  private final Results results;
  private final Path dataDirectory;
  private final List<ConnectedTarget> connectedTargets = new ArrayList<>();
  private int startedCount;

  Targets(
      Plan plan,
      WorkloadContext context,
      HostApplication application,
      GrpcConnector connector,
      InterruptHandler interruptHandler,
      Results results) {
    this.plan = plan;
    this.context = context;
    this.application = application;
    this.connector = connector;
    this.interruptHandler = interruptHandler;
    this.results = results;
    this.dataDirectory = plan.run.dataDirectory();
  }

  static boolean isEngine(String target) {
    return !target.equals(ETCD) && !target.equals(EXTERNAL_SERVER);
  }

  /** Returns the targets that have started. */
  List<ConnectedTarget> connectedTargets() {
    return connectedTargets;
  }

  /**
   * Starts the targets one at a time. Each is warmed up right after startup, so that the warm-up
   * curve shows its first seconds.
   *
   * @throws IOException if no target starts; the message gives the cause for each
   */
  void start(Workload firstWorkload) throws IOException {
    List<String> failures = new ArrayList<>();
    for (Map.Entry<String, Starter> starter : starters().entrySet()) {
      try {
        prepare(starter.getValue().start(), firstWorkload);
      } catch (IOException e) {
        failures.add(
            reportFailure(starter.getKey(), String.valueOf(e.getMessage()), e).getMessage());
      }
    }
    if (connectedTargets.isEmpty()) {
      throw new IOException(String.join("\n", failures));
    }
  }

  private Map<String, Starter> starters() {
    Map<String, Starter> starters = new LinkedHashMap<>();
    for (EngineChoice choice : plan.engines) {
      List<String> command = new ArrayList<>(application.command());
      command.addAll(List.of("--storage-engine", choice.engine()));
      if (plan.run.isProduction()) {
        command.add("--preset=registry");
      }
      for (String option : choice.options(plan.run.engineOptions())) {
        command.add("--engine-option=" + option);
      }
      if (!plan.run.isProduction()) {
        command.add("--auto-compaction-by-space=false"); // only --compaction compacts, as for etcd
      }
      if (OperatingSystem.EXTENDS_MAPPED_FILES
          && choice.engine().equals("lmdb")
          && !plan.settingsOf(choice).containsKey("map-bytes")) {
        // The default map size is small on such systems, and a minute of puts would fill it.
        command.add("--engine-option=lmdb.map-bytes=4GiB");
      }
      starters.put(choice.name(), () -> startServers(choice.name(), command));
    }
    @Nullable Path etcd = plan.run.etcd();
    if (etcd != null) {
      List<String> command =
          List.of(etcd.toString(), "--quota-backend-bytes", Long.toString(ETCD_QUOTA_BYTES));
      starters.put(ETCD, () -> startServers(ETCD, command));
    }
    if (!plan.run.endpoints().isEmpty()) {
      starters.put(EXTERNAL_SERVER, this::attachExternalServer);
    }
    return starters;
  }

  private Target startServers(String name, List<String> command) throws IOException {
    if (freeBytes() < storeBytes()) {
      throw new IOException(tooLargeForDiskMessage());
    }
    long pid = ProcessHandle.current().pid();
    Path directory = dataDirectory.resolve("mooring-bench-%s-%s".formatted(pid, ++startedCount));
    // Remove any leftovers from a killed benchmark that had the same PID.
    LocalServers.deleteAll(directory);
    LocalServers servers = new LocalServers(name, withRequestLimit(command), directory);
    interruptHandler.addCleanup(() -> {
      servers.close();
      return name + ": stopped and deleted its data";
    });
    context.progress().startStep(name + ": starting");
    try {
      if (plan.run.isProduction()) {
        servers.enableTls(application::makeCertificates);
      }
      servers.setPeerDelay(plan.run.peerDelayNs());
      servers.start(context.cluster().members().count());
    } catch (IOException e) {
      servers.close();
      throw e;
    }
    return servers;
  }

  /**
   * Raises {@code --max-request-bytes} if needed, since a backup may come from a cluster that
   * allows larger values.
   */
  private List<String> withRequestLimit(List<String> command) {
    List<String> fullCommand = new ArrayList<>(command);
    int requestBytes = context.store().data().largestBytes() + REQUEST_OVERHEAD_BYTES;
    if (requestBytes > DEFAULT_MAX_REQUEST_BYTES) {
      fullCommand.add("--max-request-bytes=" + requestBytes);
    }
    return fullCommand;
  }

  private Target attachExternalServer() {
    ExternalServer server = new ExternalServer(EXTERNAL_SERVER, plan.run.endpoints());
    interruptHandler.addCleanup(() -> {
      // Stop the clients first, so that they don't write after the keys are deleted.
      connector.close();
      Endpoint first = server.endpoints().get(0);
      try (GrpcConnector cleanupConnector = new GrpcConnector(1, plan.credentials)) {
        cleanupConnector.logIn(first);
        ClientPool.deleteKeysAndLeases(cleanupConnector, first, context.keySpace());
        return first + ": deleted the benchmark's keys";
      } catch (IOException e) {
        return cleanupFailureMessage(first, e);
      }
    });
    return server;
  }

  private void prepare(Target target, Workload firstWorkload) throws IOException {
    ConnectedTarget connectedTarget;
    try {
      connectedTarget = new ConnectedTarget(target, connector, context);
    } catch (IOException e) {
      target.close();
      throw e;
    }
    try {
      if (!firstWorkload.loadsKeys) {
        connectedTarget.fill();
      }
      ConnectedTarget.awaitIdle(connectedTargets);
      firstWorkload.warmUp(
          new Turn(firstWorkload, connectedTarget, connectedTargets, Turn.WARM_UP));
    } catch (IOException e) {
      String cause = explain(connectedTarget, e);
      close(connectedTarget);
      throw new IOException(cause, e);
    }
    connectedTarget.failureHandler =
        cause -> reportFailure(target.name(), explain(connectedTarget, cause), cause);
    connectedTargets.add(connectedTarget);
    results.recordTarget(
        new Report.TargetInfo(
            target.name(),
            isEngine(target.name())
                ? "Mooring " + application.version()
                : "version " + connectedTarget.version,
            target.command()));
  }

  /**
   * Records a target's failure. If there are other targets, it is also printed immediately and in
   * full, because the report may have to redact parts of it.
   */
  private IOException reportFailure(String target, String reason, IOException cause) {
    results.recordFailure(target, reason);
    String message = target + " failed: " + reason;
    if (plan.targetCount() > 1) {
      context.progress().printLine("! " + message);
    }
    return new IOException(message, cause);
  }

  /** Explains why a target failed. Must be called before its files and log are deleted. */
  private String explain(ConnectedTarget connectedTarget, IOException failure) {
    String message = String.valueOf(failure.getMessage());
    if (!(connectedTarget.target instanceof LocalServers servers)) {
      return message;
    }
    String evidence = message + "\n" + servers.exitLog();
    boolean rejected = evidence.contains(EtcdError.NO_SPACE.text());
    if (evidence.contains("No space left on device")
        || (rejected && freeBytes() < DISK_RESERVE_BYTES + storeBytes())) {
      return tooLargeForDiskMessage();
    }
    if (rejected || evidence.contains("OutOfMemoryError")) {
      return ("%s: %s. For the memory engine, increase the heap (for example,"
              + " MOORING_JAVA_OPTS=-Xmx8g); for lmdb, increase its map-bytes option.")
          .formatted(TOO_LARGE, describeStore());
    }
    return message;
  }

  private String tooLargeForDiskMessage() {
    return ("the store is too large for the disk: %s, and %s has %s free. Choose another disk with"
            + " --data-dir, or fewer targets with --engines.")
        .formatted(describeStore(), dataDirectory, Unit.BYTES.format((double) freeBytes()));
  }

  private String describeStore() {
    return "each member must hold %s of keys and values"
        .formatted(Unit.BYTES.format((double) context.store().totalBytes()));
  }

  private long storeBytes() {
    return context.store().totalBytes() * context.cluster().members().count();
  }

  private long freeBytes() {
    try {
      return Files.getFileStore(dataDirectory).getUsableSpace();
    } catch (IOException unknown) {
      return Long.MAX_VALUE;
    }
  }

  private static String cleanupFailureMessage(Endpoint server, IOException cause) {
    return server + ": could not delete the benchmark's keys: " + cause.getMessage();
  }

  private void close(ConnectedTarget connectedTarget) {
    try (connectedTarget) {
      if (connectedTarget.target instanceof ExternalServer) {
        ClientPool.deleteKeysAndLeases(
            connector, connectedTarget.endpoint(), connectedTarget.keySpace);
      }
    } catch (IOException e) {
      results.warnings.add(cleanupFailureMessage(connectedTarget.endpoint(), e));
    }
  }

  @Override
  public void close() {
    connectedTargets.forEach(this::close);
  }
}
