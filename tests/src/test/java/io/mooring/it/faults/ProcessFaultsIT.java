package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.check.Report;
import io.mooring.it.cluster.KeptState;
import io.mooring.it.cluster.MemberReads;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.it.cluster.SystemCallFaults;
import io.mooring.it.cluster.SystemCallFaults.WriteFault;
import io.mooring.it.cluster.Workload;
import io.mooring.sim.Calls;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.Tools;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Faults of disks, clocks, memory, processors and threads, on three members with three engines
 * under a recorded load. Each fault proves that it took effect, is counted, and leaves a healthy
 * cluster. After each test the history must keep all promises, and all engines must hold the same
 * state.
 *
 * <p>{@code -Dfaults.minutes=…} sets the length of the random mix, and {@code -Dhistory.seed=…}
 * repeats its choices.
 */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class ProcessFaultsIT {

  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");
  private static final int LMDB = 0;
  private static final int ROCKSDB = 1;
  private static final int MEMORY = 2;
  private static final int MEMBERS = 3;

  private static final String SEGMENTS = "log/*.seg";

  /** The files that hold the data of each engine while it writes them. */
  private static final List<String> ENGINE_FILES =
      List.of("engine-*/data.mdb", "engine-*/*.sst", "engine-*/*");

  private static final Pattern NATIVE_CRASH = Pattern.compile("mdb\\.c|SIGBUS|SIGSEGV");

  // Exit codes.
  private static final int FAILED = 2;
  private static final int TERMINATED = 143;

  private static final int CLIENTS = 4;
  private static final int ANSWERS = 200;
  private static final int SMALL_HEAP_MIB = 48;
  private static final long CALL_TIMEOUT_MS = 5_000;
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(500);
  private static final Duration LIMIT = Duration.ofSeconds(120);

  @TempDir Path temp;

  private final long seed = Seed.of("history.seed");
  private final Random random = new Random(seed);
  private final Map<String, Long> counts = new TreeMap<>();
  private List<SystemCallFaults> calls;
  private ServerCluster cluster;
  private Workload load;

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

  @Test
  @Covers({"F15", "S2", "S12"})
  void aFailedSyncEndsTheMember() {
    for (int member = 0; member < MEMBERS; member++) {
      failSync(member, SEGMENTS);
      failSync(member, ENGINE_FILES.get(member));
    }
    failSync(LMDB, "log");
    failSync(ROCKSDB, "engine-?");
    failSync(MEMORY, "engine-?");
    judge();
  }

  private void failSync(int member, String files) {
    calls.get(member).failSync(files);
    awaitHit(member, files);
    assertStops(member, files.startsWith("log") ? ".seg" : "engine-");
    count("failed syncs", calls.get(member).hits());
    restart(member);
  }

  @Test
  @Covers({"F16", "S3"})
  void aBadWriteIsCompletedOrEndsTheMember() {
    for (int member = 0; member < MEMBERS; member++) {
      for (WriteFault fault : WriteFault.values()) {
        failWrites(member, SEGMENTS, fault);
        failWrites(member, ENGINE_FILES.get(member), fault);
      }
    }
    judge();
  }

  private void failWrites(int member, String files, WriteFault fault) {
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

  @Test
  @Covers("F18")
  void damagedDataIsNeverServed() throws IOException {
    for (FileDamage damage : FileDamage.values()) {
      damage(random.nextInt(MEMBERS), true, damage);
      for (int member = 0; member < MEMBERS; member++) {
        damage(member, false, damage);
      }
    }
    assertThat(counts).containsKey("damage reported");
    judge();
  }

  @Test
  @Covers("F20")
  void aMemberThatHasLostADirectoryDoesNotStart() throws IOException {
    for (int member = 0; member < MEMBERS; member++) {
      stopCleanly(member);
      Path root = cluster.dataDir(member).resolve("member");
      for (String name : List.of("log", Files.readString(root.resolve("CURRENT")).strip())) {
        Path away = Files.move(root.resolve(name), temp.resolve("away"));
        cluster.restart(member);
        assertThat(cluster.awaitEnd(member)).isNotZero();
        assertThat(cluster.output(member)).contains("member/" + name + " is missing");
        Files.move(away, root.resolve(name));
        count("missing directories", 1);
      }
      restart(member);
    }
    judge();
  }

  /**
   * Damages a file, and reads everything from its member. Right answers are possible, since an
   * engine's file also has unused parts, and the memory engine keeps an older file.
   */
  private void damage(int member, boolean ofLog, FileDamage damage) throws IOException {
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

  // Clocks, memory and processors.

  @Test
  @Covers({"F22", "J7", "L8"})
  void theWallClockDoesNotMatter() {
    int leader = cluster.awaitLeader();
    long term = cluster.term(leader);
    for (int member = 0; member < MEMBERS; member++) {
      jumpClock(member);
    }
    assertThat(cluster.term(leader)).as("the term").isEqualTo(term);
    judge();
  }

  /** After each jump, a lease from before it must expire neither early nor hours late. */
  private void jumpClock(int member) {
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

  /**
   * The disk engines get twice as much data as they have heap; the memory engine cannot hold it.
   */
  @Test
  @Covers({"F25", "J3"})
  void scarceMemorySlowsAMemberOrEndsIt() {
    String smallHeap = "-Xmx" + SMALL_HEAP_MIB + "m";
    for (int member : List.of(LMDB, ROCKSDB)) {
      stopCleanly(member);
      restart(member, smallHeap, "-Xlog:gc");
      writeMebibytes(MEMORY, SMALL_HEAP_MIB * 2);
      if (cluster.isAlive(member)) {
        pause(member);
      }
      count(
          "collections",
          cluster.output(member).lines().filter(line -> line.contains(" Pause ")).count());
      if (!cluster.isAlive(member)) {
        assertOutOfMemory(member);
      }
      cluster.kill9(member);
      restart(member);
    }
    stopCleanly(MEMORY);
    cluster.becomes(MEMORY, program(MEMORY, smallHeap));
    cluster.restart(MEMORY);
    assertOutOfMemory(MEMORY);
    restart(MEMORY);
    judge();
  }

  private void assertOutOfMemory(int member) {
    assertThat(cluster.awaitEnd(member)).isNotZero();
    assertThat(cluster.output(member)).containsAnyOf("OutOfMemoryError", "heap");
    count("out of memory with " + ENGINES.get(member), 1);
  }

  /** Stops all threads of a member for two seconds, as a long garbage collection does. */
  private void pause(int member) {
    cluster.pause(member);
    Awaitility.await()
        .during(Duration.ofSeconds(2))
        .atMost(LIMIT)
        .until(() -> cluster.status(member) == null);
    cluster.resume(member);
    count("pauses", 1);
  }

  @Test
  @Covers("F26")
  void aLeaderIsReplacedWhileOtherWorkTakesTheProcessors() throws InterruptedException {
    for (int round = 0; round < MEMBERS; round++) {
      int leader = cluster.awaitLeader();
      starve(
          () -> {
            load.awaitAnswers(5 * ANSWERS);
            cluster.kill9(leader);
            long killedNs = System.nanoTime();
            write(cluster.awaitLeader(), "");
            assertThat(since(killedNs))
                .as("three times the limit of P23")
                .isLessThan(ELECTION_TIMEOUT.multipliedBy(9));
            counts.merge("longest failover in ms", since(killedNs).toMillis(), Math::max);
          });
      restart(leader);
    }
    judge();
  }

  /** Runs an action while four busy threads compete for each processor. */
  private void starve(Runnable action) throws InterruptedException {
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

  // Threads that fail, and members that stop.

  @Test
  @Covers({"F27", "J8"})
  void aThreadThatFailsEndsTheMember() throws Exception {
    throwIn(LMDB, "log.SegmentLog.append");
    throwIn(MEMORY, "machine.Machine.apply");
    throwIn(ROCKSDB, "raft.core.Raft.tick");
    throwIn(LMDB, "api.storage.ordered.StoreWriter.transaction");
    throwIn(MEMORY, "lease.LeaseExpiry.followLeadership");
    throwIn(ROCKSDB, "storage.rocksdb.Flusher.failOnBackgroundError");
    judge();
  }

  private void throwIn(int member, String method) throws Exception {
    try (Debugger debugger = debug(member)) {
      debugger.throwIn(method);
    }
    assertStops(member, Debugger.MESSAGE);
    count("errors in threads", 1);
    restart(member);
  }

  @Test
  @Covers("F27")
  void anInterruptEndsTheMemberOrIsIgnored() throws Exception {
    for (String thread :
        List.of("log", "log-files", "apply", "transfer", "mooring-memory-snapshot")) {
      interrupt(MEMORY, thread);
      assertStops(MEMORY, "");
      assertThat(cluster.output(MEMORY)).contains("Interrupt");
      restart(MEMORY);
    }
    // These threads use no file channel that an interrupt could close.
    interrupt(LMDB, "lmdb-writer", "reader-0");
    interrupt(ROCKSDB, "rocksdb-writer", "rocksdb-flush");
    judge();
  }

  private void interrupt(int member, String... threads) throws Exception {
    try (Debugger debugger = debug(member)) {
      List.of(threads).forEach(debugger::interrupt);
    }
    count("interrupts", threads.length);
  }

  private Debugger debug(int member) throws Exception {
    int port = Tools.freePort();
    cluster.kill9(member);
    restart(member, Debugger.flag(port));
    return new Debugger(port);
  }

  @Test
  @Covers("F28")
  void aMemberStopsUnderLoadWhileItSendsABackup() {
    writeMebibytes(MEMORY, 24); // more than the buffers of a connection take
    for (int round = 0; round <= MEMBERS; round++) {
      int member = round < MEMBERS ? round : cluster.awaitLeader();
      try (RawClient client = client(member)) {
        UnreadBackup backup = new UnreadBackup();
        StreamObserver<SnapshotRequest> request =
            client.stream(
                "etcdserverpb.Maintenance/Snapshot",
                SnapshotRequest.getDefaultInstance(),
                SnapshotResponse.getDefaultInstance(),
                backup);
        request.onNext(SnapshotRequest.getDefaultInstance());
        request.onCompleted();
        await("the first part of a backup", () -> backup.open);
        long beganNs = System.nanoTime();
        stopCleanly(member);
        assertThat(since(beganNs)).isLessThan(Duration.ofSeconds(10));
        counts.merge("longest stop in ms", since(beganNs).toMillis(), Math::max);
      }
      count("stops", 1);
      restart(member);
    }
    judge();
  }

  /** Reads the first part of a backup and no further one. */
  private static final class UnreadBackup
      implements ClientResponseObserver<SnapshotRequest, SnapshotResponse> {
    volatile boolean open;

    @Override
    public void beforeStart(ClientCallStreamObserver<SnapshotRequest> call) {
      call.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(SnapshotResponse part) {
      open = true;
    }

    @Override
    public void onError(Throwable cause) {
      open = false;
    }

    @Override
    public void onCompleted() {
      open = false;
    }
  }

  // The faults at random.

  /** One member is never restarted, so that it would collect leaked threads and descriptors. */
  @Test
  @Covers("F30")
  void aRandomMixOfFaultsLeaksNothing() throws Exception {
    int survivor = random.nextInt(MEMBERS);
    long threads = resources(survivor, "task");
    long descriptors = resources(survivor, "fd");
    long beganNs = System.nanoTime();
    while (since(beganNs).toMinutes() < Integer.getInteger("faults.minutes", 3)) {
      int any = random.nextInt(MEMBERS);
      int victim = (survivor + 1 + random.nextInt(MEMBERS - 1)) % MEMBERS;
      String files = random.nextBoolean() ? SEGMENTS : ENGINE_FILES.get(victim);
      switch (random.nextInt(8)) {
        case 0 -> failSync(victim, files);
        case 1 -> failWrites(victim, files, oneOf(WriteFault.values()));
        case 2 -> damage(victim, random.nextBoolean(), oneOf(FileDamage.values()));
        case 3 -> jumpClock(any);
        case 4 -> pause(any);
        case 5 -> starve(() -> load.awaitAnswers(ANSWERS));
        case 6 -> isolate(any);
        default -> {
          cluster.kill9(victim);
          count("kills", 1);
          restart(victim);
        }
      }
      write(cluster.awaitLeader(), "");
    }
    // Pools start their threads at the first use, and clients move between members.
    assertThat(resources(survivor, "task")).as("threads").isLessThan(threads + 16);
    assertThat(resources(survivor, "fd")).as("descriptors").isLessThan(descriptors + 32);
    counts.put("more threads", resources(survivor, "task") - threads);
    counts.put("more descriptors", resources(survivor, "fd") - descriptors);
    judge();
  }

  private void isolate(int member) {
    cluster.net().isolate(member);
    await(
        "a member without a leader",
        () -> {
          StatusResponse status = cluster.status(member);
          return status != null && status.getLeader() == 0;
        });
    load.awaitAnswers(ANSWERS);
    cluster.net().heal(random.nextBoolean());
    count("partitions", 1);
  }

  private long resources(int member, String kind) throws IOException {
    try (Stream<Path> all = Files.list(Path.of("/proc/" + cluster.process(member).pid(), kind))) {
      return all.count();
    }
  }

  private <T> T oneOf(T[] choices) {
    return choices[random.nextInt(choices.length)];
  }

  // Steps that all faults share.

  private Program program(int member, String... jvmFlags) {
    Program plain =
        Program.mooring(ENGINES.get(member))
            .withJvmFlags(
                "-Xmx1g",
                "-XX:-CreateCoredumpOnCrash",
                "-XX:ErrorFile=" + temp.resolve("crash-%p.txt"));
    return calls.get(member).over(plain.withJvmFlags(jvmFlags));
  }

  /** Starts a member that has ended, and waits until it has caught up. */
  private void restart(int member, String... jvmFlags) {
    cluster.becomes(member, program(member, jvmFlags));
    cluster.restart(member);
    cluster.process(member).awaitOutput("ready to serve client requests");
    write(member, "");
    load.awaitAnswers(ANSWERS);
  }

  private void stopCleanly(int member) {
    cluster.process(member).sigterm();
    assertThat(cluster.awaitEnd(member)).as(cluster.output(member)).isIn(0, TERMINATED);
    assertThat(cluster.output(member)).contains("stopped").doesNotContain("ERROR");
  }

  /** Asserts that a member ends with the exit code of a failure, and names a reason. */
  private void assertStops(int member, String reason) {
    assertThat(cluster.awaitEnd(member)).as(cluster.output(member)).isEqualTo(FAILED);
    assertThat(cluster.output(member))
        .containsPattern("the member stops: .*" + Pattern.quote(reason));
  }

  /** Repeats a write through a member until it succeeds, and returns its revision. */
  private long write(int member, String filling) {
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
                    Calls.put("probe", value, false),
                    PutResponse.getDefaultInstance());
              },
              Reply::ok)
          .value()
          .getHeader()
          .getRevision();
    }
  }

  private void writeMebibytes(int member, int mebibytes) {
    byte[] noise = new byte[192 << 10]; // a quarter of a mebibyte in Base64
    for (int i = 0; i < 4 * mebibytes; i++) {
      random.nextBytes(noise);
      write(member, Base64.getEncoder().encodeToString(noise));
    }
  }

  private RawClient client(int member) {
    return new RawClient(cluster.clientPorts().get(member), CALL_TIMEOUT_MS);
  }

  private void count(String what, long times) {
    assertThat(times).as(what).isPositive();
    counts.merge(what, times, Long::sum);
  }

  private void judge() {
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

  private static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what).atMost(LIMIT).until(condition);
  }

  private static Duration since(long beganNs) {
    return Duration.ofNanos(System.nanoTime() - beganNs);
  }
}
