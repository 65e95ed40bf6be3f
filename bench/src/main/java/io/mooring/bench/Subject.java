package io.mooring.bench;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.Compaction;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.support.Text;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.DiskUse;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.Production;
import io.mooring.bench.target.Recipients;
import io.mooring.bench.target.RunningServer;
import io.mooring.bench.target.Target;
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

/** A target that is ready for load, with the clients that belong to it. */
final class Subject implements AutoCloseable {

  private static final long READY_SECONDS = 60;
  private static final long WRITE_SECONDS = 300;
  private static final int REFUSED_PAUSE_MS = 10;
  private static final int UNANSWERED_PAUSE_MS = 50;
  private static final int POLL_MS = 50;
  private static final int REST_STEP_MS = 200;
  private static final int MOST_REST_MS = 3_000;
  private static final int MAX_FLUSH_WAITS = 5;

  /** After so long without a write, an engine writes out all that it has held back. */
  private static final int IDLE_MS = 1_000;

  final Target target;
  final String version;
  final KeySpace space;
  final Connector connector;

  /** For what only the user root may do. */
  final Connector admin;

  private final Setup setup;
  private Compaction compaction;
  private List<Endpoint> recipients;
  private Load load;

  boolean filled;

  /** Whether the target takes no further part in the benchmark. */
  boolean lost;

  /**
   * The files as they were when the keys had first been loaded; null for a running server. Later a
   * faster target has more history, so that sizes can no longer be compared.
   */
  @Nullable DiskUse loadedFiles;

  /** Is told of a failure, and puts it into words for the user. */
  UnaryOperator<IOException> diagnosis = UnaryOperator.identity();

  /**
   * Waits until a target serves, and connects the clients.
   *
   * @throws IOException when it does not serve within a minute, with the end of its log if it died
   */
  Subject(Target target, Connector shared, Setup setup) throws IOException {
    this.target = target;
    this.setup = setup;
    this.space = setup.space();
    Production production = production();
    this.connector = production == null ? shared : shared.with(production.user());
    this.admin = production == null ? shared : shared.with(production.root());
    if (target instanceof RunningServer) {
      connector.logIn(target.endpoints().get(0));
    }
    awaitReady(READY_SECONDS, /* isEmpty= */ true);
    this.version = Recipients.status(endpoint(), admin).getVersion();
    this.compaction = newCompaction();
    this.recipients = recipients();
    this.load = setup.connect(connector, recipients);
  }

  private @Nullable Production production() {
    return target instanceof LocalServers servers ? servers.production() : null;
  }

  /** Each new store needs its own, since it remembers revisions. */
  private Compaction newCompaction() {
    return new Compaction(admin, setup.compaction().seconds());
  }

  String name() {
    return target.name();
  }

  /** Returns the address of the first member. */
  Endpoint endpoint() {
    return target.endpoints().get(0);
  }

  /**
   * Starts a further cluster of this target's program, and waits until it serves.
   *
   * @param suffix for its name
   * @param flagsByMember the further flags of each member
   */
  Subject startVariant(String suffix, List<List<String>> flagsByMember) throws IOException {
    LocalServers variant = servers().variant(suffix);
    variant.start(flagsByMember);
    return new Subject(variant, connector, setup);
  }

  /**
   * Puts the keys with their history, and grants the leases.
   *
   * @return the nanoseconds that the keys took
   */
  long fill() throws IOException {
    filled = true;
    load.grantLeases();
    compaction = newCompaction();
    long startNs = System.nanoTime();
    load.putKeys(setup.store().versions(), setup.store().order());
    long tookNs = System.nanoTime() - startNs;

    if (loadedFiles == null && target instanceof LocalServers servers) {
      loadedFiles = settledFiles(servers);
    }
    return tookNs;
  }

  /** Measures the files once they stop changing. An engine flushes only after an idle period. */
  private DiskUse settledFiles(LocalServers servers) throws IOException {
    long dataBytes = setup.store().totalBytes();
    DiskUse files = servers.diskUse(dataBytes);
    for (int i = 0; i < MAX_FLUSH_WAITS; i++) {
      double before = files.engineBytes();
      Waits.pause(IDLE_MS);
      awaitRest(List.of(this));
      files = servers.diskUse(dataBytes);
      if (Double.compare(files.engineBytes(), before) == 0) {
        break;
      }
    }
    return files;
  }

  /** Ends the target's part in the benchmark, and returns the reason for the user. */
  IOException failed(IOException cause) {
    lost = true;
    return diagnosis.apply(cause);
  }

  /** Throws if a member that the benchmark has started has ended by itself. */
  void checkAlive() throws IOException {
    @Nullable String log = target instanceof LocalServers servers ? servers.failure() : null;
    if (log != null) {
      throw new IOException(target.name() + " exited unexpectedly:\n" + log);
    }
  }

  /** Returns the processes of a target that the benchmark has started. */
  LocalServers servers() {
    return (LocalServers) target;
  }

  /** Returns the index of the member that leads. */
  int leader() throws IOException {
    return Recipients.leader(target.endpoints(), admin);
  }

  /** Returns the revision of the store. */
  long revision() throws IOException {
    return Recipients.status(recipients().get(0), admin).getHeader().getRevision();
  }

  /** Puts random keys as fast as the target answers. */
  Recorder put(double seconds, Load.Progress watcher) throws IOException {
    return run(Mix.parse("put", space), 0, seconds, watcher);
  }

  /** Runs one phase, as {@link Load#run} does, with compaction. */
  Recorder run(Mix mix, double perSecond, double seconds, Load.Progress watcher)
      throws IOException {
    return load.run(mix, perSecond, seconds, compacting(seconds, watcher));
  }

  /** Returns a watcher for a phase, which also compacts the target. */
  Load.Progress compacting(double seconds, Load.Progress watcher) {
    return compaction.during(seconds, recipients, watcher);
  }

  /** Removes the history of the phases so far, unless compaction is off. */
  void compactAll() {
    compaction.compactAll(recipients.get(0));
  }

  /** Makes the target do all work that it has put off: its compaction and its write-behind. */
  void settle(boolean hasWritten) throws IOException {
    if (hasWritten) {
      compactAll();
      Waits.pause(IDLE_MS);
    }
    awaitRest(List.of(this));
  }

  /** Waits for the compaction, and returns warnings about it since the last call. */
  List<String> compactionWarnings() {
    return compaction.takeProblems().stream().map(text -> target.name() + ": " + text).toList();
  }

  /** Returns a warning for each reason for which requests of a phase have failed. */
  List<String> failures(Recorder phase) {
    List<String> all = new ArrayList<>(compactionWarnings());
    String format = "%s: %,d requests failed: %s";
    phase.failures().forEach((why, count) -> all.add(Text.format(format, name(), count, why)));
    return all;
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
    throw new IOException(target.name() + " accepted no writes within " + WRITE_SECONDS + " s");
  }

  /** Connects the clients anew, as if the cluster had only these members. */
  void connectAmong(List<Endpoint> members) throws IOException {
    reconnect(setup.cluster().recipients().among(members, admin));
  }

  /** Returns the clients that send requests. */
  Load load() {
    return load;
  }

  /** Returns the members to which the clients are to send now. */
  List<Endpoint> recipients() throws IOException {
    return setup.cluster().recipients().among(target.endpoints(), admin);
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
    filled = false;
    compaction = newCompaction();
    awaitReady(WRITE_SECONDS, /* isEmpty= */ true);
    reconnect(recipients());
  }

  /** Waits until all members serve again after some were stopped, and connects the clients anew. */
  void awaitReturn() throws IOException {
    awaitReady(WRITE_SECONDS, /* isEmpty= */ false); // it may have much to replay or receive
    reconnect(recipients());
  }

  private void reconnect(List<Endpoint> members) throws IOException {
    load.close();
    recipients = members;
    load = setup.connect(connector, recipients);
  }

  /** Waits until all members serve. */
  void awaitReady(long seconds, boolean isEmpty) throws IOException {
    Set<Endpoint> serving = new HashSet<>(); // not asked again, since a login is costly
    Waits.until(() -> allServe(serving, isEmpty), POLL_MS, seconds, name() + " is still not ready");
  }

  private boolean allServe(Set<Endpoint> serving, boolean isEmpty) throws IOException {
    try {
      checkAlive();
    } catch (IOException ended) {
      if (!servers().retryTakenPort(isEmpty)) {
        throw ended;
      }
      serving.clear();
    }
    for (Endpoint member : target.endpoints()) {
      if (!serving.contains(member) && !serves(member)) {
        return false;
      }
      serving.add(member);
    }
    return true;
  }

  private boolean serves(Endpoint member) throws IOException {
    try {
      if (production() != null) {
        Production.logIn(member, admin, connector); // a member that has restarted knows no token
      }
      return Recipients.status(member, admin).getLeader() != 0;
    } catch (IOException notYet) {
      if (target instanceof RunningServer) {
        throw new IOException(member + ": " + notYet.getMessage(), notYet);
      }
      return false;
    }
  }

  static List<Long> processes(List<Subject> subjects) {
    return subjects.stream().flatMap(subject -> subject.target.processes().stream()).toList();
  }

  /**
   * Waits until the targets have ended what they do behind their turn, such as compiling and
   * writing behind, since it would slow down the next. Gives up after some seconds.
   */
  static void awaitRest(List<Subject> subjects) throws IOException {
    List<Long> processes = processes(subjects);
    for (int i = 0; i < MOST_REST_MS / REST_STEP_MS; i++) {
      double beforeMs = ProcessUsage.of(processes).cpuMs();
      Waits.pause(REST_STEP_MS);
      if (ProcessUsage.of(processes).cpuMs() - beforeMs <= REST_STEP_MS / 10) {
        return;
      }
    }
  }

  @Override
  public void close() {
    load.close();
    target.close();
  }
}
