package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Seed;
import io.mooring.check.Report;
import io.mooring.it.cluster.KeptState;
import io.mooring.it.cluster.MemberReads;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.it.cluster.SystemCallFaults;
import io.mooring.it.cluster.SystemCallFaults.WriteFault;
import io.mooring.it.cluster.Workload;
import io.mooring.sim.WorkloadRequests;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base of tests that give faults to three members with three engines, under a recorded load.
 * Each fault proves that it took effect, is counted, and leaves a healthy cluster. A test ends with
 * {@link #judge}: the history must keep all guarantees, and all engines must hold the same state.
 */
abstract class ProcessFaults {

  static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");
  static final int LMDB = 0;
  static final int ROCKSDB = 1;
  static final int MEMORY = 2;
  static final int MEMBERS = 3;

  static final String SEGMENTS = "log/*.seg";

  /** The files that hold the data of each engine while it writes them. */
  static final List<String> ENGINE_FILES =
      List.of("engine-*/data.mdb", "engine-*/*.sst", "engine-*/*");

  private static final Pattern NATIVE_CRASH = Pattern.compile("mdb\\.c|SIGBUS|SIGSEGV");

  // Exit codes.
  private static final int FAILED = 2;
  private static final int TERMINATED = 143;

  private static final int CLIENTS = 4;
  static final int ANSWERS = 200;
  private static final long CALL_TIMEOUT_MS = 5_000;
  private static final Duration LIMIT = Duration.ofSeconds(120);

  @TempDir Path temp;

  private final long seed = Seed.of("history.seed");
  final Random random = new Random(seed);
  final Map<String, Long> counts = new TreeMap<>();
  private List<SystemCallFaults> calls;
  ServerCluster cluster;
  Workload load;

  @BeforeEach
  void start() throws Exception {
    calls = SystemCallFaults.of(temp, MEMBERS);
    cluster =
        ServerCluster.start(temp, IntStream.range(0, MEMBERS).mapToObj(this::program).toList());
    load = Workload.start(cluster.clientPorts(), seed, CLIENTS);
    load.awaitAnswers(ANSWERS);
  }

  @AfterEach
  @SuppressWarnings("try") // the statement only closes the resources, which are null after a skip
  void stop(TestReporter reporter) {
    try (ServerCluster members = cluster;
        Workload clients = load) {
      reporter.publishEntry("-Dhistory.seed=" + seed, counts.toString());
    }
  }

  // Disks that fail.

  void failSync(int member, String files) {
    calls.get(member).failSync(files);
    awaitHit(member, files);
    assertStops(member, files.startsWith("log") ? ".seg" : "engine-");
    count("failed syncs", calls.get(member).hits());
    restart(member);
  }

  void failWrites(int member, String files, WriteFault fault) {
    calls.get(member).failWrites(files, fault, areBusy(files) ? 5 : 1);
    awaitHit(member, files);
    // LMDB takes a short write for an error of the disk.
    if (fault != WriteFault.SHORT || files.equals(ENGINE_FILES.get(LMDB))) {
      assertStops(member, files.equals(SEGMENTS) ? ".seg" : "engine-");
    } else {
      load.awaitAnswers(ANSWERS);
      stopCleanly(member);
    }
    count("writes " + fault, calls.get(member).hits());
    calls.get(member).heal();
    restart(member);
  }

  /** Returns whether the load alone makes a member write these files. */
  private static boolean areBusy(String files) {
    return files.equals(SEGMENTS) || files.equals(ENGINE_FILES.get(LMDB));
  }

  /** Waits for a planned fault. A request to stop makes a member write its other files, too. */
  private void awaitHit(int member, String files) {
    if (!areBusy(files)) {
      cluster.process(member).sigterm();
    }
    await("a fault in " + files, () -> calls.get(member).hits() > 0);
  }

  // Files that are damaged at rest.

  /**
   * Damages a file, and reads everything from its member. Right answers are possible, since an
   * engine's file also has unused parts, and the memory engine keeps an older file.
   */
  void damage(int member, boolean ofLog, FileDamage damage) throws IOException {
    long id = cluster.memberId(member);
    int healthy = (member + 1) % MEMBERS;
    stopCleanly(member);
    Path root = cluster.dataDir(member).resolve("member");
    Path directory =
        root.resolve(ofLog ? "log" : Files.readString(root.resolve("CURRENT")).strip());
    Path file = damage.applyIn(directory, random);
    String what = damage + " in " + file;
    long revision = write(healthy, "");
    List<Object> expected = awaitContent(healthy, revision);

    cluster.restart(member);
    await(
        "the answers or the end after " + what,
        () -> {
          List<Object> served = content(member, revision);
          assertThat(served.isEmpty() || served.equals(expected))
              .as("right answers after %s", what)
              .isTrue();
          return !served.isEmpty() || !cluster.isAlive(member);
        });
    if (cluster.isAlive(member)) {
      count("damage without effect", 1);
    } else if (member == LMDB && !ofLog && NATIVE_CRASH.matcher(cluster.output(member)).find()) {
      // LMDB trusts the structure of its pages, so its native code may fail before any check runs.
      count("damage that crashed LMDB", 1);
    } else {
      assertThat(cluster.awaitEnd(member)).as(what).isNotZero();
      assertThat(cluster.output(member))
          .as(what)
          .contains((ofLog ? file : directory).getFileName().toString());
      count("damage reported", 1);
    }

    cluster.kill9(member);
    write(healthy, "");
    cluster.remove(healthy, id);
    cluster.wipe(member);
    cluster.announce(healthy, member);
    restart(member);
  }

  private List<Object> awaitContent(int member, long revision) {
    return Awaitility.await()
        .atMost(LIMIT)
        .until(() -> content(member, revision), all -> !all.isEmpty());
  }

  /** Returns a member's keys and the hash of their history, or nothing if it does not answer. */
  private List<Object> content(int member, long revision) {
    try (RawClient client = client(member)) {
      Reply<RangeResponse> keys =
          client.call(
              "etcdserverpb.KV/Range",
              MemberReads.all().setRevision(revision).build(),
              RangeResponse.getDefaultInstance());
      Reply<HashKVResponse> history =
          client.call(
              "etcdserverpb.Maintenance/HashKV",
              HashKVRequest.newBuilder().setRevision(revision).build(),
              HashKVResponse.getDefaultInstance());
      return keys.ok() && history.ok()
          ? List.of(keys.value().getKvsList(), history.value().getHash())
          : List.of();
    }
  }

  // Clocks and processors.

  /** After each jump, a lease from before it must expire neither early nor hours late. */
  void jumpClock(int member) {
    SystemCallFaults clock = calls.get(member);
    try (RawClient client = client(member)) {
      for (int hours : new int[] {1, -1, 24, -24}) {
        long reads = clock.wrongClockReads();
        long beganNs = System.nanoTime();
        LeaseGrantResponse lease =
            client
                .call(
                    "etcdserverpb.Lease/LeaseGrant",
                    LeaseGrantRequest.newBuilder().setTTL(2).build(),
                    LeaseGrantResponse.getDefaultInstance())
                .value();
        clock.shiftClock(Duration.ofHours(hours));
        // A member hardly reads the wall clock by itself, but does so for its metrics.
        MetricsPage.of(cluster.clientPorts().get(member));
        await("the end of a lease", () -> hasEnded(client, lease.getID()));
        assertThat(since(beganNs)).isGreaterThanOrEqualTo(Duration.ofSeconds(lease.getTTL()));
        await("a read of the wall clock", () -> clock.wrongClockReads() > reads);
        count("clock jumps", 1);
      }
    }
    clock.shiftClock(Duration.ZERO);
  }

  private static boolean hasEnded(RawClient client, long leaseId) {
    Reply<LeaseTimeToLiveResponse> reply =
        client.call(
            "etcdserverpb.Lease/LeaseTimeToLive",
            LeaseTimeToLiveRequest.newBuilder().setID(leaseId).build(),
            LeaseTimeToLiveResponse.getDefaultInstance());
    return reply.ok() && reply.value().getGrantedTTL() == 0;
  }

  /** Stops all threads of a member for two seconds, as a long garbage collection does. */
  void pause(int member) {
    cluster.pause(member);
    Awaitility.await()
        .during(Duration.ofSeconds(2))
        .atMost(LIMIT)
        .until(() -> cluster.status(member) == null);
    cluster.resume(member);
    count("pauses", 1);
  }

  /** Runs an action while four busy threads compete for each processor. */
  void starve(Runnable action) throws InterruptedException {
    AtomicBoolean done = new AtomicBoolean();
    AtomicLong busyNs = new AtomicLong();
    Runnable spin =
        () -> {
          while (!done.get()) {
            Thread.onSpinWait();
          }
          busyNs.addAndGet(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
        };
    List<Thread> threads =
        Stream.generate(() -> new Thread(spin, "busy"))
            .limit(4L * Runtime.getRuntime().availableProcessors())
            .toList();
    threads.forEach(Thread::start);
    try {
      action.run();
    } finally {
      done.set(true);
      for (Thread thread : threads) {
        thread.join();
      }
    }
    count("processor time taken in ms", TimeUnit.NANOSECONDS.toMillis(busyNs.get()));
  }

  // Steps that all faults share.

  Program program(int member, String... jvmFlags) {
    Program plain =
        Program.mooring(ENGINES.get(member), Program.MANUAL_COMPACTION) // judge() reads all history
            .withJvmFlags(
                "-Xmx1g",
                "-XX:-CreateCoredumpOnCrash",
                "-XX:ErrorFile=" + temp.resolve("crash-%p.txt"));
    return calls.get(member).over(plain.withJvmFlags(jvmFlags));
  }

  /** Starts a member that has ended, and waits until it has caught up. */
  void restart(int member, String... jvmFlags) {
    cluster.becomes(member, program(member, jvmFlags));
    cluster.restart(member);
    cluster.process(member).awaitOutput("ready to serve client requests");
    write(member, "");
    load.awaitAnswers(ANSWERS);
  }

  void stopCleanly(int member) {
    cluster.process(member).sigterm();
    assertThat(cluster.awaitEnd(member)).as(cluster.output(member)).isIn(0, TERMINATED);
    assertThat(cluster.output(member)).contains("stopped").doesNotContain("ERROR");
  }

  /** Asserts that a member ends with the exit code of a failure, and names a reason. */
  void assertStops(int member, String reason) {
    assertThat(cluster.awaitEnd(member)).as(cluster.output(member)).isEqualTo(FAILED);
    assertThat(cluster.output(member))
        .containsPattern("stopping member after a fatal error: .*" + Pattern.quote(reason));
  }

  /** Repeats a write through a member until it succeeds, and returns its revision. */
  long write(int member, String filling) {
    try (RawClient client = client(member)) {
      return Awaitility.await("a write")
          .atMost(LIMIT)
          .pollDelay(Duration.ZERO)
          .until(
              () -> {
                String value = System.nanoTime() + filling;
                client.connectSoon();
                return client.call(
                    "etcdserverpb.KV/Put",
                    WorkloadRequests.put("probe", value, false),
                    PutResponse.getDefaultInstance());
              },
              Reply::ok)
          .value()
          .getHeader()
          .getRevision();
    }
  }

  void writeMebibytes(int member, int mebibytes) {
    byte[] noise = new byte[192 << 10]; // a quarter of a mebibyte in Base64
    for (int i = 0; i < 4 * mebibytes; i++) {
      random.nextBytes(noise);
      write(member, Base64.getEncoder().encodeToString(noise));
    }
  }

  RawClient client(int member) {
    return new RawClient(cluster.clientPorts().get(member), CALL_TIMEOUT_MS);
  }

  void count(String what, long times) {
    assertThat(times).as(what).isPositive();
    counts.merge(what, times, Long::sum);
  }

  void judge() {
    load.awaitAnswers(ANSWERS);
    Report report = load.judge();
    assertThat(report.problems()).as("%s", report).isEmpty();
    count("operations", report.count("operations"));
    long revision = write(MEMORY, "");
    assertThat(awaitContent(MEMORY, revision)).isEqualTo(awaitContent(LMDB, revision));
    // The file of the memory engine may be older: with much data it writes none when it stops.
    List<KeptState> kept = KeptState.ofAll(cluster);
    assertThat(kept.get(ROCKSDB)).isEqualTo(kept.get(LMDB));
  }

  static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what).atMost(LIMIT).until(condition);
  }

  static Duration since(long beganNs) {
    return Duration.ofNanos(System.nanoTime() - beganNs);
  }
}
