package io.mooring.bench;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.KeyWatchers;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.PeriodicCompactor;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.DiskUsage;
import io.mooring.bench.target.ExternalServer;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.Recipients;
import io.mooring.bench.target.Target;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.GrpcConnector.Credentials;
import io.mooring.loadclient.ProductionSettings;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A target that is ready for requests, together with its clients. */
final class ConnectedTarget implements AutoCloseable {

  private static final long READY_TIMEOUT_SECONDS = 60;
  private static final long WRITE_TIMEOUT_SECONDS = 300;
  private static final int REJECTED_PAUSE_MS = 10;
  private static final int PENDING_PAUSE_MS = 50;
  private static final int POLL_MS = 50;
  private static final int IDLE_POLL_MS = 200;
  private static final int MAX_IDLE_WAIT_MS = 3_000;
  private static final int MAX_FLUSH_WAITS = 5;

  /** After this long without a write, an engine flushes everything that it has buffered. */
  private static final int FLUSH_DELAY_MS = 1_000;

  final Target target;
  final String version;
  final KeySpace keySpace;
  final GrpcConnector connector;

  /** Connects as {@code root}, for operations that require it. */
  final GrpcConnector admin;

  private final WorkloadContext context;
  private PeriodicCompactor compactor;
  private List<Endpoint> recipients;
  private final List<Endpoint> replicas = new ArrayList<>();
  private ClientPool clientPool;

  boolean filled;

  /** Whether the target has failed and is excluded from the rest of the run. */
  boolean hasFailed;

  /**
   * Disk usage right after the keys were first loaded; null for an external server. Later sizes are
   * not comparable, because a faster target accumulates more history.
   */
  @Nullable DiskUsage diskUsageAfterLoad;

  /** Records a failure of this target and converts it into an explanation for the user. */
  UnaryOperator<IOException> failureHandler = UnaryOperator.identity();

  /**
   * Waits until the target is ready, and connects the clients.
   *
   * @throws IOException if it is not ready within a minute; if a member exited, the message
   *     includes the end of its log
   */
  ConnectedTarget(Target target, GrpcConnector shared, WorkloadContext context) throws IOException {
    this.target = target;
    this.context = context;
    this.keySpace = context.keySpace();
    ProductionSettings production = production();
    this.connector = production == null ? shared : shared.with(production.user());
    this.admin = production == null ? shared : shared.with(production.root());
    if (target instanceof ExternalServer) {
      connector.logIn(target.endpoints().get(0));
    }
    awaitReady(READY_TIMEOUT_SECONDS, /* isEmpty= */ true);
    this.version = Recipients.status(endpoint(), admin).getVersion();
    this.compactor = newCompactor();
    this.recipients = recipients();
    this.clientPool = context.connect(connector, recipients);
  }

  private @Nullable ProductionSettings production() {
    return target instanceof LocalServers servers ? servers.production() : null;
  }

  /**
   * Each new store needs a new {@link PeriodicCompactor}, because that object remembers revisions.
   */
  private PeriodicCompactor newCompactor() {
    return new PeriodicCompactor(admin, context.compaction().seconds());
  }

  String name() {
    return target.name();
  }

  /** See {@link Target#processes}. */
  List<Long> processes() {
    return target.processes();
  }

  /** Returns the address of the first member. */
  Endpoint endpoint() {
    return target.endpoints().get(0);
  }

  /**
   * Starts an additional cluster with the same command as this target, and waits until it is ready.
   *
   * @param suffix appended to this target's name
   * @param flagsByMember additional flags for each member
   */
  ConnectedTarget startVariant(String suffix, List<List<String>> flagsByMember) throws IOException {
    LocalServers variant = servers().variant(suffix);
    variant.start(flagsByMember);
    return new ConnectedTarget(variant, connector, context);
  }

  /**
   * Starts read replicas, or gRPC proxies for etcd, and moves the clients to them once they are
   * ready. They run until {@link #startEmpty}.
   */
  void startReplicas(int count) throws IOException {
    boolean isProxy = !Targets.isEngine(name());
    for (int i = 0; i < count; i++) {
      Endpoint replica = servers().startReplica(isProxy);
      Waits.until(
          () -> {
            checkAlive();
            // A proxy has no /readyz. The login also gives the clients tokens that a replica knows.
            return (isProxy || passesReadyz(replica)) && isReady(replica);
          },
          IDLE_POLL_MS,
          WRITE_TIMEOUT_SECONDS,
          "a replica of " + name() + " is still not ready");
      replicas.add(replica);
    }
    followLeader();
  }

  private boolean passesReadyz(Endpoint server) {
    try {
      readPage(server, "/readyz");
      return true;
    } catch (IOException notYet) {
      return false;
    }
  }

  /** Reads a page from a member or replica that the benchmark started. */
  String readPage(Endpoint server, String path) throws IOException {
    ProductionSettings production = production();
    return context
        .application()
        .readPage(server, path, production == null ? Credentials.NONE : production.user());
  }

  /**
   * Returns the servers that clients connect to: the replicas, or the members if there are none.
   */
  List<Endpoint> clientEndpoints() {
    return replicas.isEmpty() ? target.endpoints() : List.copyOf(replicas);
  }

  /**
   * Grants the leases and writes all versions of the keys.
   *
   * @return the time taken to write the keys, in nanoseconds
   */
  long fill() throws IOException {
    filled = true;
    clientPool.grantLeases();
    compactor = newCompactor();
    long startNs = System.nanoTime();
    clientPool.putKeys(context.store().versions(), context.store().order());
    long tookNs = System.nanoTime() - startNs;

    if (diskUsageAfterLoad == null && target instanceof LocalServers servers) {
      diskUsageAfterLoad = awaitStableDiskUsage(servers);
    }
    return tookNs;
  }

  /** Measures the files once they stop changing. An engine flushes only after an idle period. */
  private DiskUsage awaitStableDiskUsage(LocalServers servers) throws IOException {
    long dataBytes = context.store().totalBytes();
    DiskUsage files = servers.diskUsage(dataBytes);
    for (int i = 0; i < MAX_FLUSH_WAITS; i++) {
      double before = files.engineBytes();
      Waits.pause(FLUSH_DELAY_MS);
      awaitIdle(List.of(this));
      files = servers.diskUsage(dataBytes);
      if (Double.compare(files.engineBytes(), before) == 0) {
        break;
      }
    }
    return files;
  }

  /** Excludes the target from the rest of the run, and returns the explanation for the user. */
  IOException markFailed(IOException cause) {
    hasFailed = true;
    return failureHandler.apply(cause);
  }

  /** Throws if a member that the benchmark started is no longer running. */
  void checkAlive() throws IOException {
    @Nullable String log = target instanceof LocalServers servers ? servers.exitLog() : null;
    if (log != null) {
      throw new IOException(target.name() + " exited unexpectedly:\n" + log);
    }
  }

  /** Whether the benchmark started this target's members. */
  boolean isLocal() {
    return target instanceof LocalServers;
  }

  /** Returns the target as {@link LocalServers}. The benchmark must have started it. */
  LocalServers servers() {
    return (LocalServers) target;
  }

  /** Returns the index of the leader. */
  int leader() throws IOException {
    return Recipients.leader(target.endpoints(), admin);
  }

  /** Returns the store's current revision. */
  long revision() throws IOException {
    return Recipients.status(recipients().get(0), admin).getHeader().getRevision();
  }

  /** Puts random keys in a closed loop. */
  Recorder put(double seconds, ClientPool.PhaseListener listener) throws IOException {
    return run(Mix.parse("put", keySpace), 0, seconds, listener);
  }

  /** Starts watchers that divide the keys among them; see {@link KeyWatchers}. */
  KeyWatchers watch(int count, long revision) throws IOException {
    return new KeyWatchers(connector, recipients(), keySpace, count, revision);
  }

  /** Runs one phase like {@link ClientPool#run}, with periodic compaction. */
  Recorder run(Mix mix, double perSecond, double seconds, ClientPool.PhaseListener listener)
      throws IOException {
    return clientPool.run(mix, perSecond, seconds, withPeriodicCompaction(seconds, listener));
  }

  /** Wraps a phase's listener so that it also compacts the target periodically. */
  ClientPool.PhaseListener withPeriodicCompaction(
      double seconds, ClientPool.PhaseListener listener) {
    return compactor.wrapListener(seconds, recipients, listener);
  }

  /** Compacts all history, unless compaction is off. */
  void compactAll() {
    compactor.compactAll(recipients.get(0));
  }

  /** Makes the target finish its deferred work: compaction and flushing of buffered writes. */
  void finishDeferredWork(boolean hasWritten) throws IOException {
    if (hasWritten) {
      compactAll();
      Waits.pause(FLUSH_DELAY_MS);
    }
    awaitIdle(List.of(this));
  }

  /** Waits for any running compaction, then returns and clears the compaction warnings. */
  List<String> takeCompactionWarnings() {
    return compactor.takeWarnings().stream().map(text -> target.name() + ": " + text).toList();
  }

  /**
   * Returns the compaction warnings, plus one warning for each cause of failed requests in a phase.
   */
  List<String> failureWarnings(Recorder phase) {
    List<String> all = new ArrayList<>(takeCompactionWarnings());
    String format = "%s: %,d requests failed: %s";
    phase.failures().forEach((why, count) -> all.add(Text.format(format, name(), count, why)));
    return all;
  }

  /**
   * Waits until a put to this member succeeds. Attempts may overlap, because the member may have
   * forwarded an earlier one to a dead leader.
   */
  void awaitWrite(Endpoint member) throws IOException {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("bench-probe")).build();
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(WRITE_TIMEOUT_SECONDS);
    CountDownLatch responded = new CountDownLatch(1);
    try {
      while (System.nanoTime() - deadlineNs < 0) {
        CompletableFuture<?> attempt =
            connector
                .send(member, "/etcdserverpb.KV/Put", put)
                .orTimeout(5, TimeUnit.SECONDS)
                .thenRun(responded::countDown);
        if (responded.await(REJECTED_PAUSE_MS, TimeUnit.MILLISECONDS)
            || responded.await(attempt.isDone() ? 0 : PENDING_PAUSE_MS, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
    throw new IOException(
        target.name() + " accepted no writes within " + WRITE_TIMEOUT_SECONDS + " s");
  }

  /** Reconnects the clients as if the cluster had only these members. */
  void reconnectTo(List<Endpoint> members) throws IOException {
    reconnect(context.cluster().recipients().select(members, admin));
  }

  /** Returns the simulated clients. */
  ClientPool clientPool() {
    return clientPool;
  }

  /** Returns the members that the clients should currently send requests to. */
  List<Endpoint> recipients() throws IOException {
    return replicas.isEmpty()
        ? context.cluster().recipients().select(target.endpoints(), admin)
        : clientEndpoints();
  }

  /**
   * Reconnects the clients if an election has changed the {@link #recipients()}, and returns
   * whether it did.
   */
  boolean followLeader() throws IOException {
    List<Endpoint> currentRecipients = recipients();
    if (currentRecipients.equals(recipients)) {
      return false;
    }
    reconnect(currentRecipients);
    return true;
  }

  /** Restarts the members with empty data directories, and waits until they are ready. */
  void startEmpty() throws IOException {
    servers().startEmpty();
    replicas.clear();
    filled = false;
    compactor = newCompactor();
    awaitReady(WRITE_TIMEOUT_SECONDS, /* isEmpty= */ true);
    reconnect(recipients());
  }

  /** Waits until all members are ready after a restart, and reconnects the clients. */
  void awaitRestart() throws IOException {
    awaitReady(WRITE_TIMEOUT_SECONDS, /* isEmpty= */ false); // replay or catch-up can be slow
    reconnect(recipients());
  }

  private void reconnect(List<Endpoint> members) throws IOException {
    clientPool.close();
    recipients = members;
    clientPool = context.connect(connector, recipients);
  }

  /** Waits until every member responds and knows a leader. */
  void awaitReady(long seconds, boolean isEmpty) throws IOException {
    Set<Endpoint> serving = new HashSet<>(); // not polled again, since logins are expensive
    Waits.until(() -> allReady(serving, isEmpty), POLL_MS, seconds, name() + " is still not ready");
  }

  private boolean allReady(Set<Endpoint> serving, boolean isEmpty) throws IOException {
    try {
      checkAlive();
    } catch (IOException exited) {
      if (!servers().restartIfPortTaken(isEmpty)) {
        throw exited;
      }
      serving.clear();
    }
    for (Endpoint member : target.endpoints()) {
      if (!serving.contains(member) && !isReady(member)) {
        return false;
      }
      serving.add(member);
    }
    return true;
  }

  private boolean isReady(Endpoint member) throws IOException {
    try {
      if (production() != null) {
        ProductionSettings.logIn(member, admin, connector); // a restart invalidates tokens
      }
      return Recipients.status(member, admin).getLeader() != 0;
    } catch (IOException notYet) {
      if (target instanceof ExternalServer) {
        throw new IOException(member + ": " + notYet.getMessage(), notYet);
      }
      return false;
    }
  }

  static List<Long> processes(List<ConnectedTarget> targets) {
    return targets.stream()
        .flatMap(connectedTarget -> connectedTarget.target.processes().stream())
        .toList();
  }

  /**
   * Waits until the targets are idle, so that background work such as JIT compilation and flushing
   * does not slow down the next measurement. Gives up after a few seconds.
   */
  static void awaitIdle(List<ConnectedTarget> targets) throws IOException {
    List<Long> processes = processes(targets);
    for (int i = 0; i < MAX_IDLE_WAIT_MS / IDLE_POLL_MS; i++) {
      double beforeMs = ProcessUsage.of(processes).cpuMs();
      Waits.pause(IDLE_POLL_MS);
      if (ProcessUsage.of(processes).cpuMs() - beforeMs <= IDLE_POLL_MS / 10) {
        return;
      }
    }
  }

  @Override
  public void close() {
    clientPool.close();
    target.close();
  }
}
