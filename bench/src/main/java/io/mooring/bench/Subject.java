package io.mooring.bench;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.target.DiskUse;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.Recipients;
import io.mooring.bench.target.RunningServer;
import io.mooring.bench.target.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A target that is ready for load, with the clients that belong to it. */
final class Subject implements AutoCloseable {

  private static final long READY_SECONDS = 60;
  private static final long WRITE_SECONDS = 300;
  private static final int REFUSED_PAUSE_MS = 10;
  private static final int UNANSWERED_PAUSE_MS = 50;
  private static final int REST_STEP_MS = 200;
  private static final int MOST_REST_MS = 3_000;

  final Target target;
  final String version;
  final KeySpace space;
  final Connector connector;
  private final Setup setup;
  private List<Endpoint> recipients;
  private Load load;
  private boolean filled;
  private @Nullable DiskUse loadedFiles;
  private UnaryOperator<IOException> diagnosis = UnaryOperator.identity();
  private @Nullable IOException failure;
  private @Nullable IOException cleanupFailure;

  private Subject(Target target, String version, Connector connector, Setup setup)
      throws IOException {
    this.target = target;
    this.version = version;
    this.connector = connector;
    this.space = setup.space();
    this.setup = setup;
    this.recipients = recipients();
    this.load = connect();
  }

  /**
   * Waits until a target serves, and connects the clients.
   *
   * @throws IOException when it does not serve within a minute, with the end of its log if it died
   */
  static Subject prepare(Target target, Connector connector, Setup setup) throws IOException {
    if (target instanceof RunningServer) {
      // Servers that the benchmark starts have no users.
      connector.logIn(target.endpoints().get(0));
    }
    String version = awaitReady(target, connector, READY_SECONDS);
    return new Subject(target, version, connector, setup);
  }

  /**
   * Starts a further cluster of this target's program, and waits until it serves.
   *
   * @param suffix for its name
   * @param flagsByMember the further flags of each member
   */
  Subject startVariant(String suffix, List<List<String>> flagsByMember) throws IOException {
    return prepare(servers().startCluster(suffix, flagsByMember), connector, setup);
  }

  /**
   * Puts the keys with their history, and grants the leases.
   *
   * @return the nanoseconds that the keys took
   */
  long fill() throws IOException {
    filled = true;
    long startNs = System.nanoTime();
    load.putKeys(setup.store().versions(), setup.store().order());
    long tookNs = System.nanoTime() - startNs;
    load.grantLeases();
    if (loadedFiles == null && target instanceof LocalServers servers) {
      awaitRest(List.of(this));
      loadedFiles = servers.diskUse();
    }
    return tookNs;
  }

  /**
   * Returns the files as they were when the keys had first been loaded; null for a running server.
   * Later a faster target has more history, so that sizes can no longer be compared.
   */
  @Nullable DiskUse loadedFiles() {
    return loadedFiles;
  }

  boolean isFilled() {
    return filled;
  }

  /** Returns why the target takes no further part in the benchmark, or null. */
  @Nullable IOException failure() {
    return failure;
  }

  /** Sets who is told of a failure, and puts it into words for the user. */
  void onFailure(UnaryOperator<IOException> listener) {
    diagnosis = listener;
  }

  /** Ends the target's part in the benchmark, and returns the reason for the user. */
  IOException failed(IOException cause) {
    failure = diagnosis.apply(cause);
    return failure;
  }

  /** Throws if a member that the benchmark has started has ended by itself. */
  void checkAlive() throws IOException {
    checkAlive(target);
  }

  private static void checkAlive(Target target) throws IOException {
    @Nullable String log = target instanceof LocalServers servers ? servers.failure() : null;
    if (log != null) {
      throw new IOException(target.name() + " has ended by itself:\n" + log);
    }
  }

  /** Returns the processes of a target that the benchmark has started. */
  LocalServers servers() {
    return (LocalServers) target;
  }

  /** Returns the index of the member that leads. */
  int leader() throws IOException {
    return Recipients.leader(target.endpoints(), connector);
  }

  /** Returns the revision of the store. */
  long revision() throws IOException {
    return Recipients.status(recipients().get(0), connector).getHeader().getRevision();
  }

  /** Puts random keys as fast as the target answers. */
  Recorder put(int seconds, Load.Progress watcher) throws IOException {
    return load.run(Mix.parse("put", space), 0, seconds, watcher);
  }

  /** Returns a warning for each reason for which requests of a phase have failed. */
  List<String> failures(Recorder phase) {
    return phase.failures().entrySet().stream()
        .map(
            one ->
                String.format(
                    Locale.ROOT,
                    "%s: %,d requests failed: %s",
                    target.name(),
                    one.getValue(),
                    one.getKey()))
        .toList();
  }

  /**
   * Waits until a member answers a put. New attempts do not wait for earlier ones, which a member
   * may have passed to a dead leader.
   */
  void awaitWrite(Endpoint member) throws IOException {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("bench-probe")).build();
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(WRITE_SECONDS);
    CountDownLatch answered = new CountDownLatch(1);
    try {
      while (System.nanoTime() - deadlineNs < 0) {
        CompletableFuture<?> attempt =
            connector
                .send(member, "/etcdserverpb.KV/Put", put)
                .orTimeout(5, TimeUnit.SECONDS)
                .thenRun(answered::countDown);
        if (answered.await(REFUSED_PAUSE_MS, TimeUnit.MILLISECONDS)
            || answered.await(attempt.isDone() ? 0 : UNANSWERED_PAUSE_MS, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
    throw new IOException(target.name() + " takes no writes after " + WRITE_SECONDS + " s");
  }

  /** Connects the clients anew, as if the cluster had only these members. */
  void connectAmong(List<Endpoint> members) throws IOException {
    reconnect(setup.cluster().recipients().among(members, connector));
  }

  private Load connect() throws IOException {
    return Load.connect(
        connector, recipients, space, setup.clients().count(), setup.run().threads());
  }

  /** Returns the clients that send requests. */
  Load load() {
    return load;
  }

  /** Returns the members to which the clients are to send now. */
  List<Endpoint> recipients() throws IOException {
    return setup.cluster().recipients().among(target.endpoints(), connector);
  }

  /**
   * Connects the clients to other members if an election has changed those to which they are to
   * send. Returns whether that was so.
   */
  boolean followLeader() throws IOException {
    List<Endpoint> now = recipients();
    if (now.equals(recipients)) {
      return false;
    }
    reconnect(now);
    return true;
  }

  /** Replaces the members with new ones that have no data, and waits until they serve. */
  void startEmpty() throws IOException {
    servers().startEmpty();
    awaitReturn();
  }

  /** Waits until all members serve again after some were stopped, and connects the clients anew. */
  void awaitReturn() throws IOException {
    awaitReady(target, connector, WRITE_SECONDS); // a member may have much to replay or receive
    reconnect(recipients());
  }

  private void reconnect(List<Endpoint> members) throws IOException {
    load.close();
    recipients = members;
    load = connect();
  }

  /** Waits until all members serve, and returns the version that the first one reports. */
  private static String awaitReady(Target target, Connector connector, long seconds)
      throws IOException {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    List<String> versions = new ArrayList<>();
    while (versions.size() < target.endpoints().size()) {
      Endpoint next = target.endpoints().get(versions.size());
      try {
        StatusResponse status = Recipients.status(next, connector);
        if (status.getLeader() != 0) {
          versions.add(status.getVersion());
          continue;
        }
      } catch (IOException notYet) {
        if (target instanceof RunningServer) {
          throw new IOException(next + ": " + notYet.getMessage(), notYet);
        }
      }
      checkAlive(target);
      if (System.nanoTime() - deadlineNs >= 0) {
        throw new IOException(
            "%s does not serve at %s after %s s".formatted(target.name(), next, seconds));
      }
      pause(50);
    }
    return versions.get(0);
  }

  /**
   * Waits until the targets have ended what they do behind their turn, such as compiling and
   * writing behind, since it would slow down the next. Gives up after some seconds.
   */
  static void awaitRest(List<Subject> subjects) throws IOException {
    List<Long> processes = new ArrayList<>();
    subjects.forEach(subject -> processes.addAll(subject.target.processes()));
    for (int i = 0; i < MOST_REST_MS / REST_STEP_MS; i++) {
      double beforeMs = ProcessUsage.of(processes).cpuMs();
      pause(REST_STEP_MS);
      if (ProcessUsage.of(processes).cpuMs() - beforeMs <= REST_STEP_MS / 10) {
        return;
      }
    }
  }

  static void pause(long ms) throws IOException {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  /** Returns why {@link #close} could not remove the keys and leases, or null. */
  @Nullable IOException cleanupFailure() {
    return cleanupFailure;
  }

  @Override
  public void close() {
    if (target instanceof RunningServer) {
      try {
        Load.clean(connector, target.endpoints().get(0), space);
      } catch (IOException e) {
        cleanupFailure = e;
      }
    }
    load.close();
    target.close();
  }
}
